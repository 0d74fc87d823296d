// The view of a bucket's settings.
import {bucketPolicyCard} from '../access/policy.js';
import {quotaCard} from '../access/quotas.js';
import {admin} from '../client/admin.js';
import * as s3 from '../client/s3.js';
import {session} from '../client/session.js';
import {trailTo} from '../objects/list.js';
import {tagsCard} from '../objects/tags.js';
import {ask, typedConfirmation} from '../ui/dialog.js';
import {h} from '../ui/dom.js';
import {field, input} from '../ui/fields.js';
import {time} from '../ui/format.js';
import {pager} from '../ui/pager.js';
import {go} from '../ui/route.js';
import {actions, badge, button, card, facts, heading, hint, loadedCard, name, note, table} from '../ui/widgets.js';
import {bucketCodingCard} from './coding.js';
import {corsCard} from './cors.js';
import {lifecycleCard} from './lifecycle.js';
import {forgetBucket} from './list.js';
import {encryptionCard, lockCard, versioningCard} from './protection.js';

const accessCard = (bucket) => loadedCard('Access', async (reload) => {
  const settings = await admin('GET', ['buckets', bucket]);
  const {owner, is_public: isPublic} = settings;
  const openings = [
    isPublic && 'Anyone can read',
    settings.is_public_by_policy && 'Public by policy',
    settings.is_public_by_acl && 'Public by ACL',
  ].filter(Boolean).map((text) => [badge(text, 'warn'), ' ']);
  const update = (change) => admin('PATCH', ['buckets', bucket], change);
  const action = isPublic ? 'Make private' : 'Make public';
  const toggle = () => ask({
    title: `${action}?`,
    content: isPublic
      ? h('p', 'Anonymous requests then get only what the bucket policy or ACLs allow.')
      : [note('Anyone who can reach a gateway can then list and read all current objects.'), typedConfirmation(bucket)],
    action,
    isDangerous: !isPublic,
    run: () => update({is_public: !isPublic}),
    after: reload,
  });
  const changeOwner = () => {
    const key = input({required: true, value: owner});
    const content = field('Access key', key, 'The bucket counts towards the quota of its owner.');
    ask({title: 'Owner', content, run: () => update({owner: key.value}), after: reload});
  };
  return [
    facts([['Owner', owner ?? 'None'], ['Public', openings.length > 0 ? openings.flat() : 'Off']]),
    openings.length === 0 && hint('The ACL of an object can still make that object public.'),
    actions(button('Set owner', changeOwner), button(action, toggle)),
  ];
});

function uploadsCard(bucket) {
  const abort = (upload) => ask({
    title: 'Abort this upload?',
    content: h('p', 'The uploaded parts of ', name(upload.key), ' are deleted. If it is still running, it fails.'),
    action: 'Abort',
    isDangerous: true,
    run: () => s3.request('DELETE', upload, {query: {uploadId: upload.uploadId}}),
    after: pages.reload,
  });
  const row = (upload) =>
    [name(upload.key), time(upload.time), actions(button('Abort', () => abort(upload), {subject: upload.key}))];
  const pages = pager((cursor) => s3.listUploads(bucket, cursor),
    (items) => table(['Key', 'Started.time', 'Actions.buttons'], items.map(row), 'None.'));
  pages.restart();
  return card('Unfinished uploads', pages.element);
}

function askToDelete(bucket) {
  ask({
    title: `Delete ${bucket}?`,
    content: [
      h('p', 'The bucket must have no objects or versions. Its settings and unfinished uploads are deleted with it.'),
      typedConfirmation(bucket),
    ],
    action: 'Delete',
    isDangerous: true,
    run: () => s3.request('DELETE', {bucket}),
    done: 'Bucket deleted.',
    after() {
      forgetBucket(bucket);
      go('buckets');
    },
  });
}

export function settingsView({bucket}) {
  const buttons = button('Delete bucket', () => askToDelete(bucket), {kind: 'danger'});
  const access = session.isAdmin && accessCard(bucket);
  return [
    heading('Settings', {trail: trailTo(bucket, ''), buttons}),
    h('div.columns', versioningCard(bucket), lockCard(bucket), encryptionCard(bucket)),
    h('div.columns', access && [access, quotaCard('buckets', bucket)], tagsCard({bucket})),
    session.isAdmin && bucketCodingCard(bucket),
    bucketPolicyCard(bucket, () => access && access.reload()),
    lifecycleCard(bucket),
    corsCard(bucket),
    uploadsCard(bucket),
  ];
}
