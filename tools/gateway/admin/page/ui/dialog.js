// Modal dialogs. Every change of settings, and every deletion, goes through one.
import {h, patch} from './dom.js';
import {field, input} from './fields.js';
import {actions, button, note, notify} from './widgets.js';

function open(title, form) {
  const dialog = h('dialog', {'aria-label': title}, h('h2', title), form);
  dialog.addEventListener('close', () => dialog.remove());
  document.body.append(dialog);
  dialog.showModal();
  return dialog;
}

/** Shows `content`, and resolves when the dialog is closed. */
export function inform(title, ...content) {
  const dialog = open(title, h('div.body', content, h('footer', actions(button('Close', () => dialog.close())))));
  return new Promise((resolve) => dialog.addEventListener('close', resolve));
}

/** A field that keeps its form from being submitted until `word` is typed, unless it is disabled. */
export function typedConfirmation(word) {
  const control = input({required: true});
  control.oninput = () => control.setCustomValidity(control.value === word ? '' : `Type ${word} to confirm.`);
  return field(`Type ${word} to confirm`, control);
}

/**
 * Asks before a change. Cancel comes first, so that Enter never confirms a dialog without fields.
 *   run(signal)    makes the change; the signal aborts when the dialog closes. An error keeps the dialog open.
 *   done           the message on success; warnings in the result are shown too
 *   after(result)  runs once the dialog has closed on success
 */
export function ask({title, content, action = 'Save', isDangerous = false, run, done, after}) {
  const closing = new AbortController();
  const problem = h('div');
  const submit = h(isDangerous ? 'button.primary.danger' : 'button.primary', action);
  const form = h('form.body', content, problem, h('footer', actions(button('Cancel', () => dialog.close()), submit)));
  const dialog = open(title, form);
  dialog.addEventListener('close', () => closing.abort());
  form.onsubmit = async (event) => {
    event.preventDefault();
    if (submit.hasAttribute('aria-busy')) return;
    submit.setAttribute('aria-busy', 'true');
    patch(problem);
    try {
      const result = await run(closing.signal);
      dialog.close();
      if (done) notify(done);
      for (const warning of result?.warnings ?? []) notify(warning, 'warn');
      await after?.(result);
    } catch (error) {
      if (dialog.open) patch(problem, note(error.message, 'bad'));
      else notify(error.message, 'bad');
    }
    submit.removeAttribute('aria-busy');
  };
}
