// Who is signed in, and where the S3 endpoint is. The secret stays in this tab and is never sent.
import {getPublic, ignore, sendSigned} from './http.js';

const STORAGE_NAME = 'catena-access-key';
const PROBE_TIMEOUT_MS = 5000;

export const session = {
  key: null, // as sigv4.js takes it; null if nobody is signed in
  isAdmin: false,
  service: null, // the document /service
  endpoint: null, // the origin under which this browser reaches S3
};

export const originOf = (service, host) => new URL(`${service.scheme}://${host}:${service.port}`).origin;

export const isLoopback = (host) => /^(127(\.\d+){3}|0\.0\.0\.0|\[::1?\]|(.*\.)?localhost)$/.test(host);

/** Verifies the key with ListBuckets. AccessDenied means that the signature is right and a policy denies the list. */
const probe = (key, origin, signal) =>
  sendSigned(key, {method: 'GET', origin, path: '/', query: {'max-buckets': 1}, signal}).catch(ignore('AccessDenied'));

async function findEndpoint(key, service) {
  const direct = originOf(service, location.hostname);
  const answers = (origin) =>
    probe(key, origin, AbortSignal.timeout(PROBE_TIMEOUT_MS)).then(() => true, (error) => error.status !== 0);
  if (!service.public_url || await answers(direct)) return direct;
  const {origin} = new URL(service.public_url);
  return await answers(origin) ? origin : direct;
}

export async function signIn(id, secret) {
  const {text, headers} = await getPublic('service');
  const service = JSON.parse(text);
  if (service.public_url && new URL(service.public_url).origin === location.origin)
    throw new Error('Stored pages could read your secret here. Give the console another host name or port than S3.');
  const key = {id, secret, region: service.region, clockOffsetMs: Date.parse(headers.date) - Date.now() || 0};
  const endpoint = await findEndpoint(key, service);
  let isAdmin = false;
  if (service.admin_api) {
    const identity = await sendSigned(key, {method: 'GET', origin: location.origin, path: '/v1/whoami'});
    isAdmin = JSON.parse(identity.text).is_admin;
  } else {
    await probe(key, endpoint);
  }
  Object.assign(session, {key, isAdmin, service, endpoint});
  sessionStorage.setItem(STORAGE_NAME, JSON.stringify([id, secret]));
}

/** Signs in again after a reload. */
export async function resumeSession() {
  const stored = sessionStorage.getItem(STORAGE_NAME);
  // If this fails the page looks signed out, so it must not keep the secret.
  sessionStorage.removeItem(STORAGE_NAME);
  if (stored !== null) await signIn(...JSON.parse(stored));
}

/** The reload drops everything that was read with the key. */
export function signOut() {
  sessionStorage.removeItem(STORAGE_NAME);
  location.reload();
}

// The Back button can revive a page from before a sign-out, with the key still in its memory.
addEventListener('pageshow', (event) => {
  if (event.persisted && session.key) location.reload();
});
