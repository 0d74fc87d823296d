// Builds and updates elements. Strings always become text nodes: nothing in the console parses HTML.
const SVG_TAGS = new Set(['svg', 'path', 'polyline', 'polygon']);

const isAbsent = (value) => value === undefined || value === null || value === false;

/**
 * h('a.button', {href}, 'Open'). The attributes are optional, and those named on... are event handlers. Children may be
 * nested in arrays. Children and attributes that are undefined, null or false are left out.
 */
export function h(selector, ...children) {
  const [tag, ...classes] = selector.split('.');
  const element = SVG_TAGS.has(tag)
    ? document.createElementNS('http://www.w3.org/2000/svg', tag)
    : document.createElement(tag);
  element.classList.add(...classes.filter(Boolean));
  const attributes = children[0]?.constructor === Object ? children.shift() : {};
  for (const [name, value] of Object.entries(attributes)) {
    if (name.startsWith('on')) element[name] = value;
    else if (!isAbsent(value)) element.setAttribute(name, value === true ? '' : value);
  }
  element.append(...children.flat(Infinity).filter((child) => !isAbsent(child) && child !== ''));
  return element;
}

function patchNode(old, fresh) {
  if (old.nodeName !== fresh.nodeName) {
    old.replaceWith(fresh);
  } else if (old instanceof Text) {
    if (old.data !== fresh.data) old.data = fresh.data;
  } else {
    for (const name of old.getAttributeNames()) if (!fresh.hasAttribute(name)) old.removeAttribute(name);
    for (const {name, value} of fresh.attributes) if (old.getAttribute(name) !== value) old.setAttribute(name, value);
    old.onclick = fresh.onclick;
    patchChildren(old, fresh);
  }
}

function patchChildren(parent, model) {
  const old = [...parent.childNodes];
  const fresh = [...model.childNodes];
  fresh.forEach((node, index) => (old[index] ? patchNode(old[index], node) : parent.append(node)));
  for (const node of old.slice(fresh.length)) node.remove();
}

/** Runs `change`. If that removes the focused element, the focus goes to `parent` instead of the top of the page. */
export function keepFocus(parent, change) {
  const hadFocus = parent.contains(document.activeElement);
  change();
  if (!hadFocus || parent.contains(document.activeElement)) return;
  parent.tabIndex = -1;
  parent.focus({preventScroll: true});
}

/**
 * Makes the content of `parent` equal to `children`, and reuses its nodes so that focus and selection survive a
 * refresh. It carries over attributes and click handlers only, so it is not for form fields.
 */
export function patch(parent, ...children) {
  keepFocus(parent, () => patchChildren(parent, h('div', children)));
}
