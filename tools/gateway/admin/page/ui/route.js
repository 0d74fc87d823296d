// Addresses of views: #/NAME?PARAMETERS. Opening an address never changes anything in the cluster.
import {decode, encodeQuery} from '../client/encoding.js';

export const link = (name, parameters = {}) => [`#/${name}`, encodeQuery(parameters)].filter(Boolean).join('?');

export function currentRoute() {
  const [name, query = ''] = location.hash.slice(2).split('?');
  const pairs = query.split('&').map((pair) => pair.split('=').map(decode));
  return {name, parameters: Object.fromEntries(pairs.filter(([, value]) => value))};
}

/** Shows a view, or loads it again if it is the current one. */
export function go(name, parameters) {
  if (location.hash === link(name, parameters)) dispatchEvent(new Event('hashchange'));
  else location.hash = link(name, parameters);
}

/** Runs `task` now, and again `intervalMs` after each run until the signal aborts. */
export async function poll(intervalMs, task, signal) {
  while (!signal?.aborted) {
    await task();
    await new Promise((resolve) => setTimeout(resolve, intervalMs));
  }
}
