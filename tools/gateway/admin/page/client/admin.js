// Calls the admin API (docs/reference/admin-api.md).
import {encode} from './encoding.js';
import {sendSigned} from './http.js';
import {session} from './session.js';

/** admin('PUT', ['nodes', 3, 'drain']). A body that is not a string is sent as JSON. */
export async function admin(method, segments, body) {
  const {text} = await sendSigned(session.key, {
    method,
    origin: location.origin,
    path: `/v1/${segments.map(encode).join('/')}`,
    headers: body === undefined ? {} : {'content-type': 'application/json'},
    body: typeof body === 'object' ? JSON.stringify(body) : body,
  });
  return JSON.parse(text);
}
