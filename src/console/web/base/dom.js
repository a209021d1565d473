// The only code that creates elements. Texts become text nodes, so data can never be markup.
import { visible } from './bytes.js';

/** @typedef {Node | string | number | false | null | undefined} Leaf */
/** @typedef {Leaf | ContentList} Content */
/** @typedef {Content[]} ContentList */
/**
 * `style` sets CSS properties, and all other names but the handlers are attributes.
 * @typedef {{
 *   style?: Record<string, string>, onclick?: Handler, onsubmit?: Handler, [name: string]: unknown
 * }} Properties
 * @typedef {(event: Event) => void} Handler
 */

/** @param {Content} content @returns {Node[]} */
function nodesOf(content) {
  if (Array.isArray(content)) return content.flatMap(nodesOf);
  if (content instanceof Node) return [content];
  if (typeof content === 'number') return nodesOf(String(content));
  return content ? [document.createTextNode(visible(content))] : [];
}

/** @param {Properties | Content} value @returns {value is Properties} */
const isProperties = (value) => value?.constructor === Object;

/**
 * @param {string} selector A tag with classes, such as "td.number".
 * @param {Properties | Content} [first] The properties may be left out.
 * @param {...Content} rest
 */
export function h(selector, first, ...rest) {
  const [properties, content] = isProperties(first) ? [first, rest] : [{}, [first, rest]];
  const [tag, ...classes] = selector.split('.');
  const element = document.createElement(tag);
  if (classes.length > 0) element.className = classes.join(' ').trim();
  const { style = {}, onclick = null, onsubmit = null, ...attributes } = properties;
  Object.assign(element, { onclick, onsubmit });
  for (const [name, value] of Object.entries(style)) element.style.setProperty(name, value);
  for (const [name, value] of Object.entries(attributes)) {
    if (value !== undefined) element.setAttribute(name, visible(String(value)));
  }
  for (const node of nodesOf(content)) element.append(node);
  return element;
}

/**
 * Gives `parent` the content. It reuses the nodes that are there, which keeps the focus, the
 * selection, typed text and scroll positions.
 * @param {Element} parent @param {Content} content
 */
export function patch(parent, content) {
  const present = [...parent.childNodes];
  const wanted = nodesOf(content);
  wanted.forEach((node, at) => {
    if (at >= present.length) parent.append(node);
    else if (present[at] !== node) patchNode(present[at], node);
  });
  for (const node of present.slice(wanted.length)) node.remove();
}

/** @param {ChildNode} present @param {Node} wanted */
function patchNode(present, wanted) {
  if (present.nodeName !== wanted.nodeName) {
    present.replaceWith(wanted);
  } else if (present instanceof HTMLElement && wanted instanceof HTMLElement) {
    for (const name of present.getAttributeNames()) {
      const isSetByUser = name === 'open';
      if (!isSetByUser && !wanted.hasAttribute(name)) present.removeAttribute(name);
    }
    for (const { name, value } of wanted.attributes) {
      // The policy forbids the attribute `style`, but not the property.
      if (name === 'style') present.style.cssText = value;
      else if (present.getAttribute(name) !== value) present.setAttribute(name, value);
    }
    Object.assign(present, { onclick: wanted.onclick, onsubmit: wanted.onsubmit });
    patch(present, [...wanted.childNodes]);
  } else if (present.nodeValue !== wanted.nodeValue) {
    present.nodeValue = wanted.nodeValue;
  }
}

/**
 * Returns a submit handler that passes on the form's fields.
 * @param {(fields: Record<string, string>, form: HTMLFormElement) => void} submit
 * @returns {Handler}
 */
export function withFields(submit) {
  return (event) => {
    event.preventDefault();
    const form = /** @type {HTMLFormElement} */ (event.target);
    submit(Object.fromEntries([...new FormData(form)].map(([name, v]) => [name, String(v)])), form);
  };
}
