// Uploads one file: a small one with a single PUT, a large one in parts.
import {ignore, RequestError} from './http.js';
import {request, requestXml} from './s3.js';
import * as xml from './xml.js';

const PART_BYTES_MIN = 8 << 20;
const PARTS_MAX = 10000;
const PARTS_IN_FLIGHT = 2;
const RETRY_DELAYS_MS = [500, 1000, 2000];

async function withRetries(signal, send) {
  for (const delay of RETRY_DELAYS_MS) {
    try {
      return await send();
    } catch (error) {
      if (signal.aborted || ![0, 500, 502, 503, 504].includes(error.status)) throw error;
    }
    await new Promise((resolve) => setTimeout(resolve, delay));
  }
  return send();
}

export class Upload {
  mayReplace = false;
  #uploadId;
  #etags = []; // of the stored parts, by index
  #sent = []; // bytes, by index of the part
  #cancellation = new AbortController();

  constructor(target, file, onProgress) {
    Object.assign(this, {target, file, onProgress});
    this.partBytes = Math.max(PART_BYTES_MIN, Math.ceil(file.size / PARTS_MAX));
  }

  get sentBytes() {
    return this.#sent.reduce((sum, bytes) => sum + bytes, 0);
  }

  /** Fails with status 412 if the key exists and mayReplace is false. Running it again sends only the missing parts. */
  async run() {
    const {signal} = this.#cancellation;
    const type = {'content-type': this.file.type || 'application/octet-stream'};
    const condition = this.mayReplace ? {} : {'if-none-match': '*'};
    if (this.file.size <= this.partBytes) {
      await this.#put(0, {headers: {...type, ...condition}});
      return;
    }
    try {
      this.#uploadId ??= await this.#create(type);
      await this.#putParts();
      const parts = this.#etags.map((etag, index) => ({PartNumber: index + 1, ETag: etag}));
      const body = xml.build({CompleteMultipartUpload: {Part: parts}});
      const query = {uploadId: this.#uploadId};
      await withRetries(signal, () => requestXml('POST', this.target, {query, headers: condition, body, signal}));
      this.#uploadId = undefined;
    } catch (error) {
      if (signal.aborted || error.code === 'NoSuchUpload') await this.#discardParts();
      throw error;
    }
  }

  cancel() {
    this.#cancellation.abort();
    return this.#discardParts();
  }

  async #discardParts() {
    const uploadId = this.#uploadId;
    this.#uploadId = undefined;
    this.#etags = [];
    this.#sent = [];
    if (uploadId) await request('DELETE', this.target, {query: {uploadId}}).catch(ignore('NoSuchUpload'));
  }

  async #create(headers) {
    // The condition on the completion is what protects an existing object. This only saves sending the parts.
    if (!this.mayReplace && await request('HEAD', this.target).catch(ignore(400, 403, 404)))
      throw new RequestError(412, '', 'The object exists.');
    return xml.text(await requestXml('POST', this.target, {query: {uploads: ''}, headers}), 'UploadId');
  }

  async #putParts() {
    const uploadId = this.#uploadId;
    const count = Math.ceil(this.file.size / this.partBytes);
    const missing = [...Array(count).keys()].filter((index) => !this.#etags[index]);
    let failure;
    const work = async () => {
      while (missing.length > 0 && !failure) {
        const index = missing.shift();
        this.#etags[index] = (await this.#put(index, {query: {uploadId, partNumber: index + 1}})).headers.etag;
      }
    };
    await Promise.all(Array.from({length: PARTS_IN_FLIGHT}, () => work().catch((error) => (failure ??= error))));
    if (failure) throw failure;
  }

  #put(index, options) {
    const {signal} = this.#cancellation;
    const body = this.file.slice(index * this.partBytes, (index + 1) * this.partBytes);
    const onProgress = (bytes) => {
      this.#sent[index] = bytes;
      this.onProgress();
    };
    return withRetries(signal, () => request('PUT', this.target, {...options, body, signal, onProgress}));
  }
}
