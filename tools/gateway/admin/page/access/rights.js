// What the views of access keys share: the display and the editor of a key's rights, and its new secret.
import {inform} from '../ui/dialog.js';
import {h} from '../ui/dom.js';
import {checkbox, copyField, field, input, rowEditor, select} from '../ui/fields.js';
import {localTime, time} from '../ui/format.js';
import {actions, badge, hint, note} from '../ui/widgets.js';

export function rights(key) {
  const badges = [
    key.is_admin && badge('admin', 'warn'),
    ...key.grants.map(({bucket, right}) => badge(`${bucket}: ${right}`)),
    key.has_policy && badge('policy'),
  ].filter(Boolean);
  return badges.length > 0 ? actions(badges) : 'None';
}

/** Older gateways record no use, so a key without a time may still be needed. */
export const lastUse = ({last_used_ms: ms}) => (ms ? time(ms) : 'None recorded');

export const expiry = ({expires_ms: ms}) => (ms && ms <= Date.now() ? badge(`Expired ${time(ms)}`, 'bad') : time(ms));

/** Returns {content, changes()}. The changes have only what was edited, so they undo nobody else's edits. */
export function rightsEditor(key = {grants: [], is_admin: false}) {
  const before = new Map(key.grants.map(({bucket, right}) => [bucket, right]));
  const editor = rowEditor('grant', [...before], (bucket, right) => [
    input({value: bucket, required: true, placeholder: 'Bucket', 'aria-label': 'Bucket'}),
    select(['read', 'write', 'owner'], right, {'aria-label': 'Right'}),
  ]);
  const isAdmin = checkbox(key.is_admin);
  const expires = input({type: 'datetime-local', value: localTime(key.expires_ms)});
  const content = [
    h('fieldset.body', h('legend', 'Grants'), hint('A bucket name may be * or end in *.'), editor.element),
    field('Expires', expires, 'Leave it empty for a key that never expires.'),
    field('Administrator', isAdmin, 'Can manage all keys, quotas and nodes, and so can reach all data.'),
  ];
  function changes() {
    const wanted = new Map([...key.grants.map(({bucket}) => [bucket, 'none']), ...editor.values()]);
    const edited = [...wanted].filter(([bucket, right]) => before.get(bucket) !== right);
    return {
      ...edited.length > 0 && {grants: edited.map(([bucket, right]) => ({bucket, right}))},
      ...isAdmin.checked !== key.is_admin && {is_admin: isAdmin.checked},
      ...expires.value !== expires.defaultValue && {expires_ms: Date.parse(expires.value) || 0},
    };
  }
  return {content, changes};
}

export const showSecret = ({access_key: id, secret}) => inform(`Secret of ${id}`,
  note('Store the secret now. It is not shown again.'),
  copyField('Secret', input({readonly: true, value: secret, class: 'code'})));
