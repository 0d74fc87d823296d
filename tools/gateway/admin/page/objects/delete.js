// Deletes objects and folders, after saying whether they can be restored. It never names a version.
import * as s3 from '../client/s3.js';
import {ask, typedConfirmation} from '../ui/dialog.js';
import {h} from '../ui/dom.js';
import {count, visible} from '../ui/format.js';
import {name, note, notify} from '../ui/widgets.js';

const NAMES_SHOWN = 6;
const BATCH_KEYS = 1000;
const CONSEQUENCES = {
  Enabled: 'This bucket keeps versions. You can restore deleted objects under "Show deleted".',
  Suspended: 'Versioning is suspended. Whatever was stored while it was not enabled is deleted permanently.',
  Off: 'This bucket keeps no versions. The deletion is permanent.',
  Unknown: 'The deletion is permanent unless this bucket keeps versions.',
};

export const nameList = (names) => h('ul',
  names.slice(0, NAMES_SHOWN).map((text) => h('li', name(text))),
  names.length > NAMES_SHOWN && h('li', `and ${names.length - NAMES_SHOWN} more`));

async function* batches(bucket, items) {
  yield items.filter((item) => !item.isFolder);
  for (const folder of items.filter((item) => item.isFolder)) {
    let page;
    do {
      page = await s3.listObjects(bucket, folder.key, page?.next, {'max-keys': BATCH_KEYS});
      yield page.items;
    } while (page.next);
  }
}

async function deleteAll(bucket, items, signal, progress) {
  let deletedCount = 0;
  const summary = () => `${count(deletedCount, 'object')} deleted.`;
  for await (const batch of batches(bucket, items)) {
    if (signal.aborted) throw new Error(`Cancelled. ${summary()}`);
    const refused = await s3.deleteKeys(bucket, batch.map((item) => item.key));
    deletedCount += batch.length - refused.length;
    progress.textContent = summary();
    if (refused.length > 0) {
      const [{key, message}] = refused;
      throw new Error(`Stopped: ${count(refused.length, 'object')} could not be deleted. ${visible(key)}: ${message}`);
    }
  }
  notify(summary());
}

/** `items` is [{key, isFolder}]. `refresh` also runs after a failure, since some objects may be gone by then. */
export async function askToDelete(bucket, items, refresh, after = refresh) {
  const versioning = await s3.versioningOf(bucket).catch(() => 'Unknown');
  const progress = h('p', {role: 'status'});
  ask({
    title: `Delete from ${bucket}?`,
    content: [
      nameList(items.map(({key, isFolder}) => (isFolder ? `${key} and everything in it` : key))),
      note(CONSEQUENCES[versioning], versioning === 'Enabled' ? '' : 'warn'),
      items.some((item) => item.isFolder) && typedConfirmation('delete'),
      progress,
    ],
    action: 'Delete',
    isDangerous: true,
    run: (signal) => deleteAll(bucket, items, signal, progress).catch((error) => {
      refresh?.();
      throw error;
    }),
    after,
  });
}
