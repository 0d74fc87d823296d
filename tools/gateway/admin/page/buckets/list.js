// The view of all buckets. It needs no sign-in.
import {getPublicJson, ignore} from '../client/http.js';
import * as s3 from '../client/s3.js';
import {session} from '../client/session.js';
import {ask} from '../ui/dialog.js';
import {h} from '../ui/dom.js';
import {checkbox, field, input, searchBox} from '../ui/fields.js';
import {bytes, time} from '../ui/format.js';
import {pageOf, pager} from '../ui/pager.js';
import {go, link, poll} from '../ui/route.js';
import {actions, button, heading, iconLink, table} from '../ui/widgets.js';

const REFRESH_MS = 15000; // counting a bucket asks every chain
const deleted = new Set();

/** Hides a bucket from the next list, which may come from the gateway's cache. */
export const forgetBucket = (bucket) => deleted.add(bucket);

function askToCreate() {
  const name = input({required: true, pattern: '[a-z0-9][a-z0-9.\\-]{1,61}[a-z0-9]'});
  const versioning = checkbox();
  const lock = checkbox(false, {onchange: () => (versioning.checked = versioning.disabled = lock.checked)});
  ask({
    title: 'Create a bucket',
    content: [
      field('Name', name, '3 to 63 lower-case letters, digits, dots and hyphens.'),
      field('Versioning', versioning, 'Keeps objects that are overwritten or deleted.'),
      field('Object lock', lock, 'Allows retention and legal holds. It can never be disabled.'),
    ],
    action: 'Create',
    async run() {
      const target = {bucket: name.value};
      // CreateBucket succeeds for the owner of an existing bucket, whose settings must not change here.
      if (await s3.request('HEAD', target).catch(ignore(403, 404))) throw new Error('This bucket already exists.');
      await s3.request('PUT', target, {headers: lock.checked ? {'x-amz-bucket-object-lock-enabled': 'true'} : {}});
      if (versioning.checked) await s3.putSetting(target, 'versioning', {VersioningConfiguration: {Status: 'Enabled'}});
    },
    done: 'Bucket created.',
    after: () => go('objects', {bucket: name.value}),
  });
}

function row({name: bucket, objects, bytes: size, created_ms: created}) {
  const settings = h('a.button', {href: link('settings', {bucket}), 'aria-label': `Settings of ${bucket}`}, 'Settings');
  const usage = objects === undefined ? ['–', '–'] : [objects.toLocaleString(), bytes(size)];
  const entry = iconLink('bucket', link('objects', {bucket}), bucket);
  return [entry, ...usage, time(created), session.key && actions(settings)];
}

async function loadBuckets() {
  const buckets = (await getPublicJson('buckets')).buckets.filter(({name}) => !deleted.has(name));
  deleted.clear();
  return buckets.sort((a, b) => a.name.localeCompare(b.name));
}

export function bucketsView(_, signal) {
  let buckets = null; // kept between refreshes, so that filtering and paging ask nobody
  const filter = searchBox('Filter by name', {oninput: () => pages.restart()});
  const load = async (cursor) => {
    buckets ??= await loadBuckets();
    return pageOf(buckets.filter(({name}) => name.includes(filter.value)), cursor);
  };
  const columns = ['Bucket', 'Objects.number', 'Size.number', 'Created.time', 'Actions.buttons'];
  const pages = pager(load, (items) => table(columns, items.map(row), filter.value ? 'No match.' : 'No buckets yet.'));
  poll(REFRESH_MS, () => {
    buckets = null;
    return pages.reload();
  }, signal);
  return [
    heading('Buckets', {buttons: session.key && button('Create bucket', askToCreate, {kind: 'primary'})}),
    h('div.card', h('div.toolbar', filter), pages.element),
  ];
}
