// SHA-256 (FIPS 180-4) and HMAC (RFC 2104). Browsers withhold their own from pages served over plain HTTP (D102).
const BLOCK_BYTES = 64;
const SLICE_BYTES = 1 << 20;
const NATIVE_BYTES_MAX = 64 << 20; // the browser's digest needs its whole input in memory

const PRIMES = [];
for (let n = 2; PRIMES.length < 64; n++) if (PRIMES.every((prime) => n % prime !== 0)) PRIMES.push(n);
const fractionBits = (root) => (root % 1) * 2 ** 32;
const INITIAL = Int32Array.from(PRIMES.slice(0, 8), (prime) => fractionBits(Math.sqrt(prime)));
const ROUND = Int32Array.from(PRIMES, (prime) => fractionBits(Math.cbrt(prime)));

const rotate = (word, bits) => (word >>> bits) | (word << (32 - bits));
const toBytes = (data) => (typeof data === 'string' ? new TextEncoder().encode(data) : data);

/** Adds the whole blocks of `bytes` to `state`. */
function compress(state, bytes) {
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
  const w = new Int32Array(64);
  for (let offset = 0; offset + BLOCK_BYTES <= bytes.length; offset += BLOCK_BYTES) {
    for (let i = 0; i < 16; i++) w[i] = view.getInt32(offset + 4 * i);
    for (let i = 16; i < 64; i++) {
      const s0 = rotate(w[i - 15], 7) ^ rotate(w[i - 15], 18) ^ (w[i - 15] >>> 3);
      const s1 = rotate(w[i - 2], 17) ^ rotate(w[i - 2], 19) ^ (w[i - 2] >>> 10);
      w[i] = w[i - 16] + s0 + w[i - 7] + s1;
    }
    let a = state[0], b = state[1], c = state[2], d = state[3], e = state[4], f = state[5], g = state[6], h = state[7];
    for (let i = 0; i < 64; i++) {
      const t1 = (h + (rotate(e, 6) ^ rotate(e, 11) ^ rotate(e, 25)) + ((e & f) ^ (~e & g)) + ROUND[i] + w[i]) | 0;
      const t2 = ((rotate(a, 2) ^ rotate(a, 13) ^ rotate(a, 22)) + ((a & b) ^ (a & c) ^ (b & c))) | 0;
      h = g; g = f; f = e; e = (d + t1) | 0;
      d = c; c = b; b = a; a = (t1 + t2) | 0;
    }
    state[0] += a; state[1] += b; state[2] += c; state[3] += d;
    state[4] += e; state[5] += f; state[6] += g; state[7] += h;
  }
}

/** Adds the last bytes of a message and its padding, and returns the digest. */
function finish(state, last, totalBytes) {
  const padded = new Uint8Array(Math.ceil((last.length + 9) / BLOCK_BYTES) * BLOCK_BYTES);
  padded.set(last);
  padded[last.length] = 0x80;
  new DataView(padded.buffer).setBigUint64(padded.length - 8, BigInt(totalBytes) * 8n);
  compress(state, padded);
  return Uint8Array.from({length: 32}, (_, i) => state[i >> 2] >>> (24 - 8 * (i % 4)));
}

export function sha256(data) {
  const bytes = toBytes(data);
  return finish(INITIAL.slice(), bytes, bytes.length);
}

export async function sha256OfBlob(blob) {
  if (crypto.subtle && blob.size <= NATIVE_BYTES_MAX)
    return new Uint8Array(await crypto.subtle.digest('SHA-256', await blob.arrayBuffer()));
  const state = INITIAL.slice();
  for (let offset = 0; ; offset += SLICE_BYTES) {
    const bytes = new Uint8Array(await blob.slice(offset, offset + SLICE_BYTES).arrayBuffer());
    if (offset + SLICE_BYTES >= blob.size) return finish(state, bytes, blob.size);
    compress(state, bytes);
  }
}

export function hmac(key, message) {
  const block = new Uint8Array(BLOCK_BYTES);
  block.set(toBytes(key).length > BLOCK_BYTES ? sha256(key) : toBytes(key));
  const pass = (pad, bytes) => sha256(Uint8Array.of(...block.map((byte) => byte ^ pad), ...bytes));
  return pass(0x5c, pass(0x36, toBytes(message)));
}

export const hex = (bytes) => Array.from(bytes, (byte) => byte.toString(16).padStart(2, '0')).join('');
