// Buckets from the inside, for who has an access key: look, upload, download, share a link. page.js has the helpers.
'use strict';

const PUT_BYTES_MAX = 5 * 1024 ** 3; // of one request, as S3 has it
const KEPT = 'catena-access-key';

let service = null; // where the S3 service is
let s3 = null; // NULL: nobody has signed in
let place = null; // {bucket, prefix}, or null: the list of buckets

function tell(text, isBad) {
  byId('told').textContent = text;
  byId('told').className = isBad ? 'bad' : '';
}

function explain(error, client = s3) {
  if (error instanceof S3Error) return `${error.message}${error.code ? ` (${error.code})` : ''}`;
  if (error instanceof TypeError) return `The gateway does not answer at ${client.origin}: is that port open, or part of the tunnel?`;
  return error.message;
}

/* ---- signing in ---- */

function showKey() {
  byId('key').hidden = s3 !== null;
  byId('signed').hidden = s3 === null;
  byId('signed-as').textContent = s3 === null ? '' : s3.id;
}

async function signIn(id, secret) {
  if (!window.crypto || !crypto.subtle) {
    tell('Browsers sign only on pages from this machine: open this one through a tunnel, ssh -L 8334:127.0.0.1:8334 -L 8333:127.0.0.1:8333 HOST, ' +
      'at http://localhost:8334/', true);
    return false;
  }
  service = service || JSON.parse(await ask('service'));
  const client = new S3(service, id, secret);
  try {
    await client.verify();
  } catch (error) {
    if (error.status === 403) sessionStorage.removeItem(KEPT);
    const isWrong = error.code === 'SignatureDoesNotMatch' || error.code === 'InvalidAccessKeyId';
    tell(`Not signed in: ${isWrong ? `the access key or its secret is wrong (${error.code}).` : explain(error, client)}`, true);
    return false;
  }
  s3 = client;
  showKey();
  return true;
}

function signOut() {
  sessionStorage.removeItem(KEPT);
  s3 = null;
  leave();
  showKey();
  tell('', false);
}

/* ---- one level of a bucket ---- */

function leave() {
  place = null;
  byId('objects').hidden = true;
  byId('buckets').hidden = false;
}

function showTrail() {
  const trail = byId('trail');
  trail.replaceChildren(button('Buckets', leave));
  const parts = place.prefix.split('/').slice(0, -1);
  const step = (text, prefix) => trail.append(' / ', button(text || '(no name)', () => look(place.bucket, prefix)));
  step(place.bucket, '');
  parts.forEach((part, at) => step(part, `${parts.slice(0, at + 1).join('/')}/`));
}

async function share(key) {
  byId('share-name').textContent = key;
  const renew = async () => {
    byId('share-link').value = await s3.url('GET', place.bucket, key, {}, Number(byId('share-time').value));
  };
  try {
    await renew();
  } catch (error) {
    tell(explain(error), true);
    return;
  }
  byId('share-time').onchange = renew;
  byId('share').showModal();
  byId('share-link').select();
}

async function download(key) {
  try {
    const link = element('a');
    link.href = await s3.download(place.bucket, key, ASK_SECONDS);
    link.rel = 'noreferrer';
    link.click();
  } catch (error) {
    tell(explain(error), true);
  }
}

function addPage(page) {
  const prefix = place.prefix;
  const body = byId('objects-table').tBodies[0];
  for (const folder of page.folders) {
    const cell = element('td');
    cell.append(button(folder.slice(prefix.length), () => look(place.bucket, folder)));
    body.append(row(cell, element('td', '', 'number'), '', ''));
  }
  for (const object of page.objects) {
    const actions = element('td');
    actions.append(button('Download', () => download(object.name)), ' ', button('Share', () => share(object.name)));
    body.append(row(object.name.slice(prefix.length) || '(the folder itself)', element('td', bytes(object.size), 'number'), time(object.time), actions));
  }
}

/* The first level, or with a token what follows on it. */
async function look(bucket, prefix, token) {
  if (s3 === null) {
    tell(`Sign in with an access key to look into ${bucket}.`, false);
    byId('key-id').focus();
    return;
  }
  try {
    const page = await s3.list(bucket, prefix, token);
    place = {bucket, prefix};
    if (!token) byId('objects-table').tBodies[0].replaceChildren();
    addPage(page);
    byId('objects-more').hidden = page.next === '';
    byId('objects-more').onclick = () => look(bucket, prefix, page.next);
    byId('objects-none').hidden = byId('objects-table').tBodies[0].rows.length > 0;
    byId('buckets').hidden = true;
    byId('objects').hidden = false;
    showTrail();
    tell('', false);
  } catch (error) {
    tell(explain(error), true);
  }
}

/* ---- upload ---- */

async function uploadOne(file, target) {
  const key = target.prefix + file.name;
  if (file.size > PUT_BYTES_MAX) throw new S3Error('', `${file.name} is larger than 5 GiB: use catena put, or an S3 client.`);
  const progress = (part) => tell(`${file.name}: ${Math.floor(100 * part)} %`, false);
  progress(0);
  try {
    await s3.put(target.bucket, key, file, false, progress);
  } catch (error) {
    if (error.status !== 412) throw error;
    if (!window.confirm(`${key} is there already. Replace it?`)) return false;
    await s3.put(target.bucket, key, file, true, progress);
  }
  return true;
}

async function upload(files) {
  const target = place;
  let count = 0;
  try {
    for (const file of files) count += await uploadOne(file, target);
    if (place === target) await look(target.bucket, target.prefix);
    tell(`${many(count, 'object')} stored.`, false);
  } catch (error) {
    tell(`${many(count, 'object')} stored, then: ${explain(error)}`, true);
  }
}

/* ---- the page's parts ---- */

byId('key').addEventListener('submit', async (event) => {
  event.preventDefault();
  const id = byId('key-id').value.trim();
  const secret = byId('key-secret').value.trim();
  try {
    if (!await signIn(id, secret)) return;
    sessionStorage.setItem(KEPT, JSON.stringify([id, secret]));
    byId('key-secret').value = '';
    tell('Choose a bucket.', false);
  } catch (error) {
    tell(error.message, true);
  }
});
byId('sign-out').addEventListener('click', signOut);
byId('upload').addEventListener('click', () => byId('files').click());
byId('files').addEventListener('change', async () => {
  await upload([...byId('files').files]);
  byId('files').value = '';
});
byId('objects').addEventListener('dragover', (event) => event.preventDefault());
byId('objects').addEventListener('drop', (event) => {
  event.preventDefault();
  upload([...event.dataTransfer.files]);
});
byId('share-copy').addEventListener('click', async () => {
  await navigator.clipboard.writeText(byId('share-link').value);
  byId('share-copy').textContent = 'Copied';
  setTimeout(() => (byId('share-copy').textContent = 'Copy'), 2000);
});
byId('share-close').addEventListener('click', () => byId('share').close());

const kept = sessionStorage.getItem(KEPT);
if (kept !== null) signIn(...JSON.parse(kept)).catch((error) => tell(error.message, true));
