// Reads and writes S3's XML documents. A parsed document is only data: its nodes never enter the page.
const rules = {createHTML: (source) => source};
const policy = window.trustedTypes?.createPolicy('xml', rules) ?? rules;

/** Returns the root element, or null if the document is malformed or cut off. */
export function parse(source) {
  // Responses repeat the key, which may have control characters that XML 1.0 forbids.
  const legal = source.replace(/&#([0-8]|1[124-9]|2\d|3[01]);|[\ufffe\uffff]/g, '\ufffd').trimStart();
  const parsed = new DOMParser().parseFromString(policy.createHTML(legal), 'application/xml');
  return parsed.querySelector('parsererror') ? null : parsed.documentElement;
}

export const all = (node, selector) => [...node?.querySelectorAll(selector) ?? []];
export const text = (node, selector) => node?.querySelector(selector)?.textContent;
export const texts = (node, selector) => all(node, selector).map((found) => found.textContent);

export const canHold = (value) => !/[\p{Cc}\p{Cs}\ufffe\uffff]/u.test(value);

/**
 * build({A: {B: [1, 2]}}) is <A><B>1</B><B>2</B></A>. Undefined members are left out, and a parsed element stands for
 * its content.
 */
export function build(value) {
  if (value instanceof Element) {
    if (value.childElementCount === 0) return build(value.textContent);
    return [...value.children].map((child) => build({[child.localName]: child})).join('');
  }
  if (typeof value !== 'object') return String(value).replace(/[<>&\r]/g, (special) => `&#${special.charCodeAt(0)};`);
  return Object.entries(value)
    .flatMap(([name, items]) => [items ?? []].flat().map((item) => `<${name}>${build(item)}</${name}>`)).join('');
}
