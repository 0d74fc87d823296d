// Numbers, times and names as people read them.
export const BYTE_UNITS = ['B', 'KiB', 'MiB', 'GiB', 'TiB', 'PiB'];

export const count = (number, noun) => `${number.toLocaleString()} ${noun}${number === 1 ? '' : 's'}`;

export function bytes(total) {
  const power = Math.max(0, BYTE_UNITS.findLastIndex((_, index) => total >= 1024 ** index));
  const value = total / 1024 ** power;
  return `${value.toFixed(value >= 100 || power === 0 ? 0 : 1)} ${BYTE_UNITS[power]}`;
}

export function duration(seconds) {
  if (seconds >= 2 * 86400) return count(Math.round(seconds / 86400), 'day');
  if (seconds >= 3600) return `${Math.floor(seconds / 3600)} h ${Math.floor(seconds / 60) % 60} min`;
  return seconds >= 60 ? `${Math.floor(seconds / 60)} min` : `${Math.round(seconds)} s`;
}

const TIME_FORMAT = new Intl.DateTimeFormat([], {dateStyle: 'medium', timeStyle: 'short'});
const EXACT_TIME_FORMAT = new Intl.DateTimeFormat([], {dateStyle: 'medium', timeStyle: 'medium'});

export const time = (ms) => (ms ? TIME_FORMAT.format(ms) : 'Never');
export const exactTime = (ms) => EXACT_TIME_FORMAT.format(ms);

/** The value of a datetime-local field. */
export const localTime = (ms) =>
  (ms ? new Date(ms - new Date(ms).getTimezoneOffset() * 60000).toISOString().slice(0, 16) : '');

/** Spells out stray bytes, and characters that are invisible or reverse the text: one name must not pose as another. */
export function visible(name) {
  return name.replace(/[\p{Cc}\p{Cs}\u200b\u200e\u200f\u202a-\u202e\u2066-\u2069\ufeff]/gu, (character) => {
    const digits = character.charCodeAt(0).toString(16).padStart(4, '0');
    return /^(00[0-7]|dc)/.test(digits) ? `\\x${digits.slice(2)}` : `\\u${digits}`;
  });
}
