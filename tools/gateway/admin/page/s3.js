// Requests to the S3 service, signed by their URL (AWS signature 4, as presigned URLs are): so a link to share is the
// same thing. Keys stay in this tab.
'use strict';

const ASK_SECONDS = 900;

class S3Error extends Error {
  constructor(code, message, status) {
    super(message);
    this.code = code;
    this.status = status;
  }
}

function strictlyEncoded(text) {
  return encodeURIComponent(text).replace(/[!'()*]/g, (c) => `%${c.charCodeAt(0).toString(16).toUpperCase()}`);
}

async function hmac(key, text) {
  const raw = typeof key === 'string' ? new TextEncoder().encode(key) : key;
  const made = await crypto.subtle.importKey('raw', raw, {name: 'HMAC', hash: 'SHA-256'}, false, ['sign']);
  return crypto.subtle.sign('HMAC', made, new TextEncoder().encode(text));
}

function hex(buffer) {
  return [...new Uint8Array(buffer)].map((byte) => byte.toString(16).padStart(2, '0')).join('');
}

class S3 {
  /* service: as /service tells */
  constructor(service, id, secret) {
    const usual = service.scheme === 'https' ? 443 : 80;
    this.host = location.hostname + (service.port === usual ? '' : `:${service.port}`);
    this.origin = `${service.scheme}://${this.host}`;
    this.region = service.region;
    this.id = id;
    this.secret = secret;
  }

  async url(method, bucket, key, query = {}, seconds = ASK_SECONDS, now = new Date()) {
    // Browsers take such parts out of every address, encoded or not: it would mean another object.
    if (key.split('/').some((part) => part === '.' || part === '..'))
      throw new S3Error('Name', 'A browser cannot ask for a name with "." or ".." between slashes: use catena get.');
    const time = now.toISOString().replace(/[-:]|\.\d+/g, '');
    const scope = `${time.slice(0, 8)}/${this.region}/s3/aws4_request`;
    const path = bucket === '' ? '/' : `/${bucket}/${key.split('/').map(strictlyEncoded).join('/')}`;
    const all = {...query, 'X-Amz-Algorithm': 'AWS4-HMAC-SHA256', 'X-Amz-Credential': `${this.id}/${scope}`, 'X-Amz-Date': time,
      'X-Amz-Expires': `${seconds}`, 'X-Amz-SignedHeaders': 'host'};
    const written = Object.keys(all).map((name) => `${strictlyEncoded(name)}=${strictlyEncoded(all[name])}`).sort().join('&');
    const request = [method, path, written, `host:${this.host}`, '', 'host', 'UNSIGNED-PAYLOAD'].join('\n');
    const digest = hex(await crypto.subtle.digest('SHA-256', new TextEncoder().encode(request)));
    let signing = `AWS4${this.secret}`;
    for (const part of scope.split('/')) signing = await hmac(signing, part);
    const signature = hex(await hmac(signing, ['AWS4-HMAC-SHA256', time, scope, digest].join('\n')));
    return `${this.origin}${path}?${written}&X-Amz-Signature=${signature}`;
  }

  static error(status, text) {
    const answer = new DOMParser().parseFromString(text, 'application/xml');
    const field = (name) => answer.getElementsByTagName(name)[0]?.textContent;
    return new S3Error(field('Code') || `${status}`, field('Message') || `The gateway answered ${status}.`, status);
  }

  /* Throws unless the gateway accepts the key. Every key may list buckets, whatever its grants are. */
  async verify() {
    const answer = await fetch(await this.url('GET', '', ''));
    if (!answer.ok) throw S3.error(answer.status, await answer.text());
  }

  /* One level: {folders: [name], objects: [{name, size, time}], next: token or ''}. */
  async list(bucket, prefix, token) {
    const query = {'list-type': '2', delimiter: '/', prefix, 'encoding-type': 'url', 'max-keys': '500'};
    if (token) query['continuation-token'] = token;
    const answer = await fetch(await this.url('GET', bucket, '', query));
    const text = await answer.text();
    if (!answer.ok) throw S3.error(answer.status, text);
    const page = new DOMParser().parseFromString(text, 'application/xml');
    const name = (node, tag) => decodeURIComponent(node.getElementsByTagName(tag)[0].textContent.replace(/\+/g, ' '));
    const plain = (node, tag) => node.getElementsByTagName(tag)[0]?.textContent || '';
    return {
      folders: [...page.getElementsByTagName('CommonPrefixes')].map((one) => name(one, 'Prefix')),
      objects: [...page.getElementsByTagName('Contents')].map((one) => (
        {name: name(one, 'Key'), size: Number(plain(one, 'Size')), time: Date.parse(plain(one, 'LastModified'))})),
      next: plain(page, 'NextContinuationToken'),
    };
  }

  /* 412 if there is such an object and it must not be replaced. onProgress: gets the part that is sent, 0 to 1. */
  async put(bucket, key, file, mayReplace, onProgress) {
    const address = await this.url('PUT', bucket, key, {}, 12 * 3600);
    return new Promise((resolve, reject) => {
      const request = new XMLHttpRequest();
      request.open('PUT', address);
      if (file.type) request.setRequestHeader('Content-Type', file.type);
      if (!mayReplace) request.setRequestHeader('If-None-Match', '*');
      request.upload.onprogress = (event) => onProgress(event.total > 0 ? event.loaded / event.total : 1);
      request.onload = () => (request.status === 200 ? resolve() : reject(S3.error(request.status, request.responseText)));
      request.onerror = () => reject(new S3Error('Network', 'The connection to the gateway broke.'));
      request.send(file);
    });
  }

  /* An address that saves the object under its own name. */
  download(bucket, key, seconds) {
    const file = key.slice(key.lastIndexOf('/') + 1) || 'object';
    return this.url('GET', bucket, key, {'response-content-disposition': `attachment; filename*=UTF-8''${strictlyEncoded(file)}`}, seconds);
  }
}
