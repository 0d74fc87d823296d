// The view of one access key.
import {admin} from '../client/admin.js';
import {session, signOut} from '../client/session.js';
import {ask, typedConfirmation} from '../ui/dialog.js';
import {h, patch} from '../ui/dom.js';
import {checkbox, field, input} from '../ui/fields.js';
import {time} from '../ui/format.js';
import {go, link} from '../ui/route.js';
import {actions, button, card, facts, heading, hint, loadedCard, note} from '../ui/widgets.js';
import {keyPolicyCard} from './policy.js';
import {quotaCard} from './quotas.js';
import {expiry, lastUse, rights, rightsEditor, showSecret} from './rights.js';

const COMMON_ACTIONS = ['s3:GetObject', 's3:PutObject', 's3:DeleteObject', 's3:DeleteObjectVersion', 's3:ListBucket'];

const isOwn = (id) => id === session.key.id;
const ownKeyWarning = (id) => isOwn(id) && note('You are signed in with this key.');

const rightsCard = (id) => loadedCard('Rights', async (reload) => {
  const key = await admin('GET', ['keys', id]);
  const edit = () => {
    const {content, changes} = rightsEditor(key);
    const run = () => Object.keys(changes()).length > 0 && admin('PATCH', ['keys', id], changes());
    ask({title: `Rights of ${id}`, content: [ownKeyWarning(id), content], run, done: 'Rights saved.', after: reload});
  };
  return [
    facts([
      ['Grants', rights({...key, has_policy: false})],
      ['Created', time(key.created_ms)],
      ['Last use', lastUse(key)],
      ['Expires', expiry(key)],
    ]),
    actions(button('Edit', edit, {subject: 'rights'})),
  ];
});

function decision({is_allowed: isAllowed, reason, statement, has_conditions: hasConditions}) {
  return [
    note([h('b', isAllowed ? 'Allowed: ' : 'Denied: '), reason], isAllowed ? 'good' : 'warn'),
    statement && h('pre', {tabindex: 0}, statement),
    hasConditions && hint('A policy has conditions, so the decision can differ from one request to another.'),
  ];
}

function explainCard(id) {
  const action = input({required: true, list: 'actions', placeholder: COMMON_ACTIONS[0]});
  const bucket = input({required: true});
  const key = input();
  const result = h('div.body', {role: 'status'});
  const onsubmit = async (event) => {
    event.preventDefault();
    const question = {action: action.value, bucket: bucket.value, key: key.value || undefined};
    const answer = admin('POST', ['keys', id, 'explain'], question);
    patch(result, await answer.then(decision, (error) => note(error.message, 'bad')));
  };
  return card('Check access',
    h('form.row', {onsubmit},
      field('Action', action), field('Bucket', bucket), field('Object key', key), h('button', 'Check')),
    h('datalist', {id: 'actions'}, COMMON_ACTIONS.map((value) => h('option', {value}))),
    result);
}

function askToRotate(id) {
  const keepOld = checkbox();
  ask({
    title: `Rotate the secret of ${id}?`,
    content: [
      ownKeyWarning(id),
      h('p', 'Programs and share links that use the old secret stop working, unless you keep it.'),
      field('Keep the old secret until the next rotation', keepOld),
    ],
    action: 'Rotate',
    isDangerous: true,
    run: () => admin('POST', ['keys', id, 'rotate'], {keep_old: keepOld.checked}),
    after: (rotated) => showSecret(rotated).then(() => isOwn(id) && signOut()),
  });
}

function askToRevoke(id) {
  ask({
    title: `Revoke ${id}?`,
    content: [
      h('p', 'Its programs, share links and temporary credentials stop working. Its buckets and objects are kept.'),
      typedConfirmation(id),
    ],
    action: 'Revoke',
    isDangerous: true,
    run: () => admin('DELETE', ['keys', id]),
    done: 'Access key revoked.',
    after: () => go('keys'),
  });
}

export function keyView({id}) {
  const buttons = [
    button('Rotate secret', () => askToRotate(id)),
    !isOwn(id) && button('Revoke', () => askToRevoke(id), {kind: 'danger'}),
  ];
  return [
    heading(id, {trail: [['Access keys', link('keys')]], buttons}),
    h('div.columns', rightsCard(id), quotaCard('keys', id)),
    keyPolicyCard(id),
    explainCard(id),
  ];
}
