// The view of all access keys.
import {admin} from '../client/admin.js';
import {ask} from '../ui/dialog.js';
import {h} from '../ui/dom.js';
import {field, input, searchBox} from '../ui/fields.js';
import {pageOf, pager} from '../ui/pager.js';
import {go, link} from '../ui/route.js';
import {button, heading, table} from '../ui/widgets.js';
import {expiry, lastUse, rights, rightsEditor, showSecret} from './rights.js';

function askToCreate() {
  const id = input({required: true});
  const editor = rightsEditor();
  ask({
    title: 'Create an access key',
    content: [field('Name', id, 'Programs use it as the access key ID.'), editor.content],
    action: 'Create',
    run: () => admin('POST', ['keys'], {access_key: id.value, ...editor.changes()}),
    after: (created) => showSecret(created).then(() => go('key', {id: created.access_key})),
  });
}

const row = (key) =>
  [h('a', {href: link('key', {id: key.access_key})}, key.access_key), rights(key), lastUse(key), expiry(key)];

export function keysView() {
  let keys = null;
  const filter = searchBox('Filter by name', {oninput: () => pages.restart()});
  const load = async (cursor) => {
    keys ??= (await admin('GET', ['keys'])).access_keys;
    return pageOf(keys.filter((key) => key.access_key.toLowerCase().includes(filter.value.toLowerCase())), cursor);
  };
  const columns = ['Access key', 'Rights', 'Last use.time', 'Expires.time'];
  const pages = pager(load, (items) => table(columns, items.map(row), 'No access keys.'));
  pages.restart();
  return [
    heading('Access keys', {buttons: button('Create key', askToCreate, {kind: 'primary'})}),
    h('div.card', h('div.toolbar', filter), pages.element),
  ];
}
