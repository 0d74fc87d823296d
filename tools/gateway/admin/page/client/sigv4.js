// AWS Signature Version 4. A key is {id, secret, region, clockOffsetMs}; a path is already percent-encoded.
import {encodeQuery} from './encoding.js';
import {hex, hmac, sha256} from './sha256.js';

const ALGORITHM = 'AWS4-HMAC-SHA256';

const timestamp = (key) => new Date(Date.now() + key.clockOffsetMs).toISOString().replace(/[-:]|\.\d+/g, '');
const scope = (key, time) => `${time.slice(0, 8)}/${key.region}/s3/aws4_request`;

function signature(key, time, {method, path, query = {}}, headers, payloadHash) {
  const names = Object.keys(headers).sort();
  const lines = names.map((name) => `${name}:${headers[name].trim().replace(/ +/g, ' ')}`);
  const canonical = [method, path, encodeQuery(query), ...lines, '', names.join(';'), payloadHash].join('\n');
  const signingKey = scope(key, time).split('/').reduce(hmac, `AWS4${key.secret}`);
  return hex(hmac(signingKey, [ALGORITHM, time, scope(key, time), hex(sha256(canonical))].join('\n')));
}

/** The headers to send for {method, origin, path, query, headers}. Header names must be in lower case. */
export function signedHeaders(key, request, payloadHash) {
  const time = timestamp(key);
  const headers = {...request.headers, 'x-amz-date': time, 'x-amz-content-sha256': payloadHash};
  const signed = {...headers, host: new URL(request.origin).host};
  headers.authorization = `${ALGORITHM} Credential=${key.id}/${scope(key, time)}, ` +
    `SignedHeaders=${Object.keys(signed).sort().join(';')}, ` +
    `Signature=${signature(key, time, request, signed, payloadHash)}`;
  return headers;
}

export function presignedUrl(key, {origin, path, query: parameters}, seconds) {
  const time = timestamp(key);
  const query = {
    ...parameters,
    'X-Amz-Algorithm': ALGORITHM,
    'X-Amz-Credential': `${key.id}/${scope(key, time)}`,
    'X-Amz-Date': time,
    'X-Amz-Expires': seconds,
    'X-Amz-SignedHeaders': 'host',
  };
  const proof = signature(key, time, {method: 'GET', path, query}, {host: new URL(origin).host}, 'UNSIGNED-PAYLOAD');
  return `${origin}${path}?${encodeQuery(query)}&X-Amz-Signature=${proof}`;
}
