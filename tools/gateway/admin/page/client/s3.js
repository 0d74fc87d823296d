// Calls S3. A target is {bucket}, {bucket, key} or {bucket, key, version}.
import {decode, encode} from './encoding.js';
import {ignore, RequestError, sendSigned} from './http.js';
import {session} from './session.js';
import {presignedUrl} from './sigv4.js';
import * as xml from './xml.js';

const PAGE_ENTRIES = 100;
const LINK_SECONDS = 3600;

function pathOf({bucket, key}) {
  if (key === undefined) return `/${encode(bucket)}`;
  // Browsers resolve the segments . and .. even if they are encoded, which would address another object.
  if (key === '.' || key === '..') throw new Error(`A browser cannot address the key "${key}". Use catena get.`);
  const segments = key.split('/').map(encode);
  return `/${encode(bucket)}/${segments.join(segments.includes('.') || segments.includes('..') ? '%2F' : '/')}`;
}

/** Options are those of sendSigned. */
export async function request(method, target, options = {}) {
  const query = {versionId: target.version, ...options.query};
  return sendSigned(session.key, {...options, method, origin: session.endpoint, path: pathOf(target), query});
}

/** Resolves to the root of the response. Slow operations report their errors inside a 200. */
export async function requestXml(method, target, options) {
  const root = xml.parse((await request(method, target, options)).text);
  if (root === null) throw new RequestError(0, '', 'The response was cut off. Check the result and try again.');
  if (root.localName === 'Error') {
    const code = xml.text(root, 'Code');
    throw new RequestError(code === 'PreconditionFailed' ? 412 : 500, code, xml.text(root, 'Message'));
  }
  return root;
}

/** Reads a subresource such as "tagging". Resolves to null if it is not set. */
export async function getSetting(target, name) {
  return requestXml('GET', target, {query: {[name]: ''}}).catch((error) => {
    if (['NoSuchBucket', 'NoSuchKey', 'NoSuchVersion'].includes(error.code)) throw error;
    return ignore(404)(error);
  });
}

/** Writes a subresource, or deletes it if the document is null. */
export function putSetting(target, name, document, headers) {
  const query = {[name]: ''};
  if (document === null) return request('DELETE', target, {query});
  return request('PUT', target, {query, headers, body: xml.build(document)});
}

/** Resolves to Enabled, Suspended or Off. */
export const versioningOf = async (bucket) => xml.text(await getSetting({bucket}, 'versioning'), 'Status') ?? 'Off';

export function presign(target, {query, origin = session.endpoint, seconds = LINK_SECONDS}) {
  const parameters = {versionId: target.version, ...query};
  return presignedUrl(session.key, {origin, path: pathOf(target), query: parameters}, seconds);
}

export const baseName = (key) => /[^/]*\/?$/.exec(key)[0];
export const folderOf = (prefix) => prefix.slice(0, prefix.lastIndexOf('/') + 1);

/** The query with which a browser saves an object instead of showing it. */
export const asAttachment = ({key}) =>
  ({'response-content-disposition': `attachment; filename*=UTF-8''${encode(baseName(key))}`});

async function list(bucket, query) {
  const defaults = {'encoding-type': 'url', 'max-keys': PAGE_ENTRIES};
  const root = await requestXml('GET', {bucket}, {query: {...defaults, ...query}});
  const folders = xml.texts(root, 'CommonPrefixes > Prefix').map((key) => ({bucket, key: decode(key), isFolder: true}));
  const objects = xml.all(root, 'Contents, Version, DeleteMarker').map((node) => ({
    bucket,
    key: decode(xml.text(node, 'Key')),
    size: Number(xml.text(node, 'Size')),
    time: Date.parse(xml.text(node, 'LastModified')),
    version: xml.text(node, 'VersionId'),
    isLatest: xml.text(node, 'IsLatest') !== 'false',
    isDeleted: node.localName === 'DeleteMarker',
  }));
  const nextKey = xml.text(root, 'IsTruncated') === 'true' ? decode(xml.text(root, 'NextKeyMarker') ?? '') : undefined;
  return {root, folders, objects, nextKey};
}

// Each listing resolves to one page, {items, next}. `next` is the cursor of the following page, if there is one.

export async function listObjects(bucket, prefix, cursor, query = {delimiter: '/'}) {
  const {root, folders, objects} = await list(bucket, {'list-type': 2, prefix, 'continuation-token': cursor, ...query});
  return {items: [...folders, ...objects], next: xml.text(root, 'NextContinuationToken')};
}

/** Like listObjects, but includes keys that a delete marker hides. The items name no version. */
export async function listWithDeleted(bucket, prefix, cursor) {
  const {folders, objects, nextKey} = await list(bucket, {versions: '', delimiter: '/', prefix, 'key-marker': cursor});
  const latest = objects.filter((item) => item.isLatest).map((item) => ({...item, version: undefined}));
  return {items: [...folders, ...latest], next: nextKey};
}

/** The versions and delete markers of one key, newest first. */
export async function listVersions({bucket, key}, cursor) {
  const {root, objects, nextKey} =
    await list(bucket, {versions: '', prefix: key, 'key-marker': cursor && key, 'version-id-marker': cursor});
  const next = nextKey === key ? xml.text(root, 'NextVersionIdMarker') : undefined;
  return {items: objects.filter((item) => item.key === key), next};
}

/** Fails unless an item of listVersions is still what it was. */
export async function checkUnchanged(item) {
  const isSame = (other) => ['version', 'time', 'isDeleted'].every((member) => other[member] === item[member]);
  let page;
  do {
    page = await listVersions(item, page?.next);
    if (page.items.some(isSame)) return;
  } while (page.next);
  throw new Error('This version has been replaced or deleted in the meantime. Reload the page.');
}

export async function listUploads(bucket, cursor) {
  const query = {uploads: '', 'encoding-type': 'url', 'max-uploads': PAGE_ENTRIES, ...cursor};
  const root = await requestXml('GET', {bucket}, {query});
  const items = xml.all(root, 'Upload').map((node) => ({
    bucket,
    key: decode(xml.text(node, 'Key')),
    uploadId: xml.text(node, 'UploadId'),
    time: Date.parse(xml.text(node, 'Initiated')),
  }));
  if (xml.text(root, 'IsTruncated') !== 'true') return {items};
  return {items, next: {'key-marker': items.at(-1).key, 'upload-id-marker': items.at(-1).uploadId}};
}

/** Deletes up to 1,000 keys, and resolves to those that were refused: [{key, message}]. */
export async function deleteKeys(bucket, keys) {
  const refused = [];
  for (const key of keys.filter((name) => !xml.canHold(name)))
    await request('DELETE', {bucket, key}).catch(({message}) => refused.push({key, message}));
  const batch = keys.filter(xml.canHold).map((key) => ({Key: key}));
  if (batch.length > 0) {
    const body = xml.build({Delete: {Quiet: true, Object: batch}});
    for (const node of xml.all(await requestXml('POST', {bucket}, {query: {delete: ''}, body}), 'Error'))
      refused.push({key: xml.text(node, 'Key'), message: xml.text(node, 'Message')});
  }
  return refused;
}

export const requestSnapshot = (method, bucket, snapshotName) =>
  request(method, {bucket}, {query: {'catena-snapshots': '', snapshotName}});

/** Oldest first. `alias` is the bucket name under which a snapshot is read. */
export async function listSnapshots(bucket) {
  return xml.all(await requestXml('GET', {bucket}, {query: {'catena-snapshots': ''}}), 'Snapshot').map((node) => ({
    name: xml.text(node, 'Name'),
    alias: xml.text(node, 'Alias'),
    time: Date.parse(xml.text(node, 'CreationDate')),
    lockedUntil: xml.text(node, 'LockedUntil'),
    isScheduled: xml.text(node, 'Scheduled') === 'true',
  }));
}

export async function findSnapshot(bucket, name) {
  const found = (await listSnapshots(bucket)).find((snapshot) => snapshot.name === name);
  if (!found) throw new Error('This snapshot is deleted, or never existed.');
  return found;
}

/** Copies an old version, or an object of a snapshot, to the same key in the bucket `into`. */
export async function restore({bucket, key, version}, into = bucket) {
  const source = await request('HEAD', {bucket, key, version});
  const headers = {'x-amz-copy-source': pathOf({bucket, key}) + (version ? `?versionId=${encode(version)}` : '')};
  // A copy does not inherit these.
  for (const name of ['x-amz-server-side-encryption', 'x-amz-storage-class', 'x-amz-website-redirect-location'])
    if (source.headers[name]) headers[name] = source.headers[name];
  await requestXml('PUT', {bucket: into, key}, {headers});
}
