// The URL of a view is #/VIEW?NAME=VALUE, with byte strings as values.
import { fromQuery, toQuery } from '../base/bytes.js';

/** @typedef {Record<string, string | number | undefined>} Parameters */

export function currentRoute() {
  const [, view, query] = location.hash.match(/^#\/([^?]*)\??(.*)$/) ?? [];
  return { view: view || 'overview', params: fromQuery(query ?? '') };
}

/** @param {string} view @param {Parameters} parameters */
export function link(view, parameters = {}) {
  const query = toQuery(parameters);
  return `#/${view}${query && '?'}${query}`;
}

/** Changes the URL without opening the view again. @param {Parameters} changes */
export function amendRoute(changes) {
  const { view, params } = currentRoute();
  history.replaceState(history.state, '', link(view, { ...params, ...changes }));
}

/** Opens the view of a link, even if that view is open already. @param {string} href */
export function navigate(href) {
  if (href === location.hash) dispatchEvent(new Event('hashchange'));
  else location.hash = href;
}
