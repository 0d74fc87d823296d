// Percent-encoding without loss. Keys need not be UTF-8: a stray byte is kept as the lone surrogate U+DC00 + byte, so
// that two keys never become the same string.
const SEQUENCE = /%[cd][\da-f]%[89ab][\da-f]|%e[\da-f](%[89ab][\da-f]){2}|%f[0-7](%[89ab][\da-f]){3}|%[\da-f]{2}/gi;

export function encode(text) {
  return String(text).replace(/[^\w.~-]/gu, (character) => (/[!'()*\p{Cs}]/u.test(character)
    ? `%${(character.charCodeAt(0) & 0xff).toString(16).toUpperCase().padStart(2, '0')}`
    : encodeURIComponent(character)));
}

export function decode(text) {
  return text.replaceAll('+', ' ').replace(SEQUENCE, (sequence) => {
    try {
      return decodeURIComponent(sequence);
    } catch {
      return sequence.replace(/%(..)/g, (_, digits) => String.fromCharCode(0xdc00 + parseInt(digits, 16)));
    }
  });
}

/** Sorted by name, as signatures require. Undefined values are left out. */
export function encodeQuery(query) {
  return Object.keys(query).filter((name) => query[name] !== undefined).sort()
    .map((name) => `${encode(name)}=${encode(query[name])}`).join('&');
}
