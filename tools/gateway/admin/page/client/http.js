// Sends requests, and turns every kind of failure into a RequestError.
import {encodeQuery} from './encoding.js';
import {hex, sha256, sha256OfBlob} from './sha256.js';
import {signedHeaders} from './sigv4.js';
import * as xml from './xml.js';

const PUBLIC_TIMEOUT_MS = 40000;

export class RequestError extends Error {
  /** The status is 0 if no response came. */
  constructor(status, code, message) {
    super(code ? `${message} (${code})` : message);
    this.status = status;
    this.code = code;
  }
}

/** For Promise.catch: the given error codes or statuses give null, and others are thrown again. */
export const ignore = (...expected) => (error) => {
  if (expected.includes(error.code) || expected.includes(error.status)) return null;
  throw error;
};

function responseError({status, text}) {
  if (text.startsWith('{')) {
    const {code, message} = JSON.parse(text);
    return new RequestError(status, code, message);
  }
  const root = text.startsWith('<?xml') ? xml.parse(text) : null;
  const message = text.startsWith('<') ? xml.text(root, 'Message') : text.trim();
  const fallback = status === 403 ? 'Access denied.' : `The gateway answered with status ${status}.`;
  return new RequestError(status, xml.text(root, 'Code'), message || fallback);
}

async function sendByFetch(url, {method, headers, body, signal}) {
  // no-store adds a Cache-Control header, which a write would store with the object.
  const cache = method === 'GET' || method === 'HEAD' ? 'no-store' : 'default';
  const response = await fetch(url, {method, headers, body, signal, cache});
  return {status: response.status, text: await response.text(), headers: Object.fromEntries(response.headers)};
}

/** fetch() cannot report the progress of an upload. */
function sendWithProgress(url, {method, headers, body, signal, onProgress}) {
  return new Promise((resolve, reject) => {
    signal.throwIfAborted();
    const request = new XMLHttpRequest();
    const abort = () => request.abort();
    signal.addEventListener('abort', abort);
    request.open(method, url);
    for (const [name, value] of Object.entries(headers)) request.setRequestHeader(name, value);
    request.upload.onprogress = (event) => onProgress(event.loaded);
    request.onloadend = () => {
      const {status, responseText: text} = request;
      signal.removeEventListener('abort', abort);
      if (status === 0) reject(new Error('The connection broke.'));
      else resolve({status, text, headers: {etag: request.getResponseHeader('etag')}});
    };
    request.send(body);
  });
}

async function send(url, request) {
  const response = await (request.onProgress ? sendWithProgress : sendByFetch)(url, request).catch(() => {
    throw new RequestError(0, '', `No answer from ${new URL(url, location.href).origin}. ` +
      'Check that the gateway is running and that this browser can reach that port.');
  });
  if (response.status >= 300) throw responseError(response);
  return response;
}

/** Gets a document of the admin port that needs no signature. Resolves to {status, text, headers}. */
export const getPublic = (path) => send(path, {method: 'GET', signal: AbortSignal.timeout(PUBLIC_TIMEOUT_MS)});

export const getPublicJson = async (path) => JSON.parse((await getPublic(path)).text);

/** Sends {method, origin, path, query, headers, body, signal, onProgress}. The signature covers the body. */
export async function sendSigned(key, request) {
  const {origin, path, query = {}, body = ''} = request;
  const hash = body instanceof Blob ? await sha256OfBlob(body) : sha256(body);
  const url = [origin + path, encodeQuery(query)].filter(Boolean).join('?');
  const headers = signedHeaders(key, request, hex(hash));
  // Otherwise the browser adds a Cache-Control of its own, which S3 would store with the object.
  if (headers['if-none-match']) headers['cache-control'] = '';
  return send(url, {...request, headers});
}
