// Form fields. Callers keep the control and read its value.
import {h, keepFocus} from './dom.js';
import {actions, button} from './widgets.js';

const VERBATIM = {autocomplete: 'off', autocapitalize: 'none', autocorrect: 'off', spellcheck: 'false'};

export const input = (attributes) => h('input', {...VERBATIM, ...attributes});
export const textarea = (text, attributes) => h('textarea', {...VERBATIM, ...attributes}, text);
export const checkbox = (checked = false, attributes = {}) => h('input', {type: 'checkbox', checked, ...attributes});
export const searchBox = (label, attributes) =>
  input({type: 'search', placeholder: label, 'aria-label': label, 'aria-keyshortcuts': '/', ...attributes});

/** An option is a string or [value, text]. */
export function select(options, chosen, attributes = {}) {
  const pairs = options.map((option) => (Array.isArray(option) ? option : [option, option]));
  return h('select', attributes, pairs.map(([value, text]) => h('option', {value, selected: value === chosen}, text)));
}

export function field(label, control, help) {
  const parts = [h('span', label), control];
  const isCheckbox = control.type === 'checkbox';
  return h(isCheckbox ? 'label.check' : 'label.field', isCheckbox ? parts.reverse() : parts, help && h('small', help));
}

/** Editable rows. `controls(...values)` makes the fields of one row. Returns {element, values()}. */
export function rowEditor(noun, initial, controls) {
  const rows = h('div.body');
  const element = h('div.body', rows, actions(button(`Add ${noun}`, () => add([]).firstChild.focus())));
  function add(values) {
    const remove = () => keepFocus(element, () => row.remove());
    const row = h('div.row', controls(...values), button('Remove', remove, {subject: noun}));
    return rows.appendChild(row);
  }
  initial.forEach(add);
  const valuesOf = (row) => [...row.querySelectorAll('input, select')].map((control) => control.value);
  return {element, values: () => [...rows.children].map(valuesOf)};
}

export function copyField(label, control) {
  const outcome = h('span.hint', {role: 'status'});
  const copy = () => {
    control.select();
    // navigator.clipboard does not exist on pages served over plain HTTP.
    outcome.textContent = document.execCommand('copy') ? 'Copied.' : 'Copy the selected text.';
  };
  control.onblur = () => (outcome.textContent = '');
  return [field(label, control), actions(button('Copy', copy, {subject: label.toLowerCase()}), outcome)];
}
