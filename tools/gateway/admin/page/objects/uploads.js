// The upload queue and its panel. Uploads continue while other views are shown.
import {Upload} from '../client/upload.js';
import {ask} from '../ui/dialog.js';
import {h, patch} from '../ui/dom.js';
import {bytes, count} from '../ui/format.js';
import {actions, button, hint, name, note, notify} from '../ui/widgets.js';
import {nameList} from './delete.js';

const FILES_IN_FLIGHT = 2; // with two parts each, which leaves two of a browser's six connections for browsing
const FAILURES_SHOWN = 3;
const REDRAW_MS = 100;

// An unfinished upload is in exactly one of these.
const waiting = new Set();
const running = new Set();
const conflicts = new Set(); // the key exists
const failed = new Map(); // to the error's message
const unfinished = () => waiting.size + running.size + conflicts.size + failed.size;

const events = new EventTarget();
let storedCount = 0;
let redrawTimer = null;

/** Calls `listener` whenever the queue runs empty. */
export const watchUploads = (listener, signal) => events.addEventListener('idle', listener, {signal});

export function enqueue(target, file) {
  waiting.add(new Upload(target, file, redrawSoon));
  advance();
}

function advance() {
  for (const upload of waiting) {
    if (running.size >= FILES_IN_FLIGHT) break;
    waiting.delete(upload);
    run(upload);
  }
  if (running.size === 0) events.dispatchEvent(new Event('idle'));
  if (unfinished() === 0) {
    notify(`${count(storedCount, 'file')} uploaded.`);
    storedCount = 0;
  }
  redrawSoon();
}

async function run(upload) {
  running.add(upload);
  const error = await upload.run().catch((reason) => reason);
  if (!running.delete(upload)) return; // cancelled
  if (!error) storedCount++;
  else if (error.status === 412) conflicts.add(upload);
  else failed.set(upload, error.message);
  advance();
}

function retry(uploads) {
  for (const upload of uploads) if (conflicts.delete(upload) || failed.delete(upload)) waiting.add(upload);
  advance();
}

async function cancel(...groups) {
  const uploads = groups.flatMap((group) => [...group.keys()]);
  for (const group of groups) group.clear();
  advance();
  await Promise.all(uploads.map((upload) => upload.cancel()));
}

function askToReplace() {
  const uploads = [...conflicts];
  ask({
    title: `Replace ${count(uploads.length, 'object')}?`,
    content: [
      nameList(uploads.map(({target}) => `${target.bucket}/${target.key}`)),
      h('p', 'The current content is lost unless the bucket has versioning enabled.'),
    ],
    action: 'Replace',
    isDangerous: true,
    run() {
      for (const upload of uploads) upload.mayReplace = true;
      retry(uploads);
    },
  });
}

function panel() {
  const progress = ({target, file, sentBytes}) => h('div',
    name(target.key),
    h('progress', {max: file.size || 1, value: sentBytes, 'aria-label': 'Sent'}),
    hint(`${bytes(sentBytes)} of ${bytes(file.size)}`));
  return h('div.card',
    h('div.heading',
      h('h2', `Uploaded ${storedCount} of ${count(storedCount + unfinished(), 'file')}`),
      button('Cancel', () => cancel(waiting, running, conflicts, failed), {subject: 'uploads'})),
    h('div.body', [...running].map(progress)),
    h('div.body', {role: 'status'}, conflicts.size > 0 && [
      note(`Already in the bucket: ${count(conflicts.size, 'file')}.`),
      actions(button('Skip', () => cancel(conflicts)), button('Replace', askToReplace, {kind: 'danger'})),
    ]),
    h('div.body', failed.size > 0 && [
      [...failed].slice(0, FAILURES_SHOWN).map(([{target}, message]) => note([name(target.key), ': ', message], 'bad')),
      actions(button(`Retry ${count(failed.size, 'file')}`, () => retry([...failed.keys()]))),
    ]));
}

function redrawSoon() {
  redrawTimer ??= setTimeout(() => {
    redrawTimer = null;
    patch(document.getElementById('uploads'), unfinished() > 0 && panel());
  }, REDRAW_MS);
}

addEventListener('beforeunload', (event) => {
  if (unfinished() > 0) event.preventDefault();
});
