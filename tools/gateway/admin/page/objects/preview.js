// Shows an object without running it (D102). Media elements run no scripts, not even those of an SVG, and load from
// the S3 origin. Everything else, HTML included, is shown as text. Never make a blob: URL of stored content: it would
// have the console's origin.
import * as s3 from '../client/s3.js';
import {h} from '../ui/dom.js';
import {bytes} from '../ui/format.js';
import {actions, button, hint} from '../ui/widgets.js';
import {openInTab} from './share.js';

const TEXT_BYTES_MAX = 64 << 10;
const IMAGE_BYTES_MAX = 32 << 20;
const MEDIA_TAGS = new Map([['image', 'img'], ['video', 'video'], ['audio', 'audio']]);
const TYPES = new Map(Object.entries({
  avif: 'image/avif', gif: 'image/gif', jpeg: 'image/jpeg', jpg: 'image/jpeg', png: 'image/png', svg: 'image/svg+xml',
  webp: 'image/webp', mp4: 'video/mp4', webm: 'video/webm', flac: 'audio/flac', mp3: 'audio/mpeg', ogg: 'audio/ogg',
  wav: 'audio/wav', pdf: 'application/pdf',
}));

const unavailable = (reason) => h('p.empty', `No preview: ${reason}.`);

function typeOf(key, headers) {
  const stored = (headers['content-type'] ?? '').split(';')[0].trim().toLowerCase();
  if (stored && !stored.endsWith('/octet-stream')) return stored;
  return TYPES.get(key.split('.').at(-1).toLowerCase()) ?? '';
}

function media(tag, target, type) {
  // As an attachment, so that "Open image in new tab" saves it.
  const src = s3.presign(target, {query: {...s3.asAttachment(target), 'response-content-type': type}});
  const onerror = (event) => event.target.replaceWith(unavailable('the browser could not load or decode it'));
  const attributes = tag === 'img' ? {alt: s3.baseName(target.key)} : {controls: true, preload: 'metadata'};
  return h(`${tag}.preview`, {src, onerror, ...attributes});
}

/** `headers` are those of the object's HEAD. */
export async function preview(target, headers) {
  const size = Number(headers['content-length']);
  const type = typeOf(target.key, headers);
  const tag = MEDIA_TAGS.get(type.split('/')[0]);
  if (size === 0) return unavailable('the object is empty');
  if (tag === 'img' && size > IMAGE_BYTES_MAX) return unavailable(`the image exceeds ${bytes(IMAGE_BYTES_MAX)}`);
  if (tag) return media(tag, target, type);
  if (type === 'application/pdf') {
    const query = {'response-content-type': type, 'response-content-disposition': 'inline'};
    return actions(button('Open the PDF in a new tab', () => openInTab(target, query)));
  }
  if (headers['content-encoding']) return unavailable('the object is compressed');
  const {text} = await s3.request('GET', target, {headers: {range: `bytes=0-${TEXT_BYTES_MAX - 1}`}});
  if (/[\0-\x06]/.test(text)) return unavailable('the object is not text');
  return [h('pre', {tabindex: 0}, text), size > TEXT_BYTES_MAX && hint(`Showing the first ${bytes(TEXT_BYTES_MAX)}.`)];
}
