// Gets files from the user, as [{path, file}]. A path is relative to the folder that receives the upload.
import {h} from '../ui/dom.js';
import {button, notify} from '../ui/widgets.js';

export function filePicker(text, onFiles, {isFolder = false, kind}) {
  const picker = h('input', {type: 'file', multiple: true, hidden: true, webkitdirectory: isFolder});
  picker.onchange = () => {
    onFiles([...picker.files].map((file) => ({path: file.webkitRelativePath || file.name, file})));
    picker.value = '';
  };
  return [button(text, () => picker.click(), {kind}), picker];
}

async function filesUnder(entries) {
  const found = [];
  for (const entry of entries) {
    if (entry.isFile) {
      const file = await new Promise((resolve, reject) => entry.file(resolve, reject));
      found.push({path: entry.fullPath.slice(1), file});
      continue;
    }
    const reader = entry.createReader();
    const read = () => new Promise((resolve, reject) => reader.readEntries(resolve, reject));
    for (let batch = await read(); batch.length > 0; batch = await read()) found.push(await filesUnder(batch));
  }
  return found.flat();
}

/** Accepts files and folders that are dropped anywhere on the page, until the signal aborts. */
export function acceptDrops(onFiles, signal) {
  addEventListener('dragover', (event) => event.preventDefault(), {signal});
  addEventListener('drop', (event) => {
    event.preventDefault();
    const entries = [...event.dataTransfer.items].map((item) => item.webkitGetAsEntry()).filter(Boolean);
    filesUnder(entries).then(onFiles, (error) => notify(`Nothing was uploaded: ${error.message}`, 'bad'));
  }, {signal});
}
