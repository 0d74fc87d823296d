// Shows a long list one page at a time, so that memory and requests do not grow with its length.
import {h, keepFocus, patch} from './dom.js';
import {button, failure, hint} from './widgets.js';

const PAGE_ITEMS = 100;

/** One page of an array, in the form that `pager` loads. */
export function pageOf(items, start = 0) {
  const end = start + PAGE_ITEMS;
  return {items: items.slice(start, end), next: end < items.length ? end : undefined};
}

/**
 * `load(cursor)` resolves to {items, next}, and `render(items)` makes their elements. Set `hasFields` if those include
 * form fields. Returns {element, reload(), restart()}; nothing is loaded before one of the two is called.
 */
export function pager(load, render, {hasFields = false, deniedText} = {}) {
  const content = h('div.body', hint('Loading…'));
  const controls = h('div.pager');
  const element = h('div.body', content, controls);
  let shown = [undefined]; // the cursors of all pages up to the current one
  let newest = 0; // the number of the last request; answers to earlier ones are dropped

  async function turn(cursors) {
    await show(cursors);
    content.tabIndex = -1;
    content.focus({preventScroll: true});
    element.closest('.card').scrollIntoView();
  }

  async function show(cursors) {
    const request = ++newest;
    shown = cursors;
    element.setAttribute('aria-busy', 'true');
    const {items, next, error} = await load(cursors.at(-1)).catch((reason) => ({error: reason}));
    if (request !== newest) return;
    keepFocus(content, () => {
      if (hasFields) content.replaceChildren();
      patch(content, error ? failure(error, () => show(cursors), deniedText) : render(items));
    });
    patch(controls, (cursors.length > 1 || next !== undefined) && [
      button('Previous', () => turn(cursors.slice(0, -1)), {disabled: cursors.length === 1}),
      h('span', `Page ${cursors.length}`),
      button('Next', () => turn([...cursors, next]), {disabled: next === undefined}),
    ]);
    element.removeAttribute('aria-busy');
  }

  return {element, reload: () => show(shown), restart: () => show([undefined])};
}
