// Presigned links: for this browser's downloads, and for other people.
import * as s3 from '../client/s3.js';
import {isLoopback, originOf, session} from '../client/session.js';
import {inform} from '../ui/dialog.js';
import {h, patch} from '../ui/dom.js';
import {checkbox, copyField, field, input, select, textarea} from '../ui/fields.js';
import {hint, name, note} from '../ui/widgets.js';

const LIFETIMES = [[3600, '1 hour'], [86400, '1 day'], [604800, '7 days']];

/** The new tab gets no reference to the console, and an error page does not replace it. */
export const openInTab = (target, query) => window.open(s3.presign(target, {query}), '_blank', 'noopener,noreferrer');

export const download = (target) => openInTab(target, s3.asAttachment(target));

/** The known addresses of S3, starting with the one that is most likely to work for others. */
function addresses() {
  const {service, endpoint} = session;
  const own = service.addresses.map((host) => originOf(service, /^[^[].*:/.test(host) ? `[${host}]` : host));
  const ranked = isLoopback(new URL(endpoint).hostname) ? [...own, endpoint] : [endpoint, ...own];
  return [...new Set([service.public_url, ...ranked].filter(Boolean))];
}

function parseAddress(text) {
  if (!/^https?:\/\/[^/?#\s]+\/?$/.test(text)) throw new Error('Enter an address such as https://s3.example.com.');
  return new URL(text);
}

export function share(target) {
  const lifetime = select(LIFETIMES, 86400, {onchange: update});
  const address = input({type: 'url', value: addresses()[0], list: 'addresses', oninput: update});
  const isDownload = checkbox(false, {onchange: update});
  const result = textarea('', {readonly: true, rows: 5});
  const problem = h('div');

  function update() {
    try {
      const {origin, hostname} = parseAddress(address.value.trim());
      const query = isDownload.checked ? s3.asAttachment(target) : {};
      result.value = s3.presign(target, {origin, query, seconds: lifetime.value});
      patch(problem, isLoopback(hostname) && note('This link works only on this machine. Enter the address ' +
        'under which others reach S3, or start the gateway with --public-url.'));
    } catch (error) {
      result.value = '';
      patch(problem, note(error.message, 'bad'));
    }
  }

  update();
  return inform('Share',
    h('p', 'Anyone with this link can read ', h('b', name(target.key)), '.'),
    h('div.row', field('Valid for', lifetime), field('Address', address)),
    h('datalist', {id: 'addresses'}, addresses().map((value) => h('option', {value}))),
    field('Download instead of opening', isDownload),
    problem,
    copyField('Link', result),
    hint(`To end the link early, rotate or revoke the access key ${session.key.id}.`));
}
