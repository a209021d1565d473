// Answers: which keys have this in their name?
import { shown } from '../base/bytes.js';
import { h } from '../base/dom.js';
import * as format from '../base/format.js';
import { placeOf } from '../data/key_search.js';
import { link } from './route.js';
import { button, card, deletedKeyHint, notice, table, tableEnd } from './widgets.js';

/** @import { Search } from '../data/key_search.js' */

/** @param {string} key @param {string} part @param {number} [revision] */
function markedLink(key, part, revision) {
  const { start, end } = placeOf(key, part) ?? {};
  const pieces = [key.slice(0, start), key.slice(start, end), key.slice(end)].map(shown);
  return h(
    'a.key.leaf',
    { href: link('key', { key, revision }) },
    pieces[0],
    h('mark', pieces[1]),
    pieces[2],
  );
}

/**
 * @param {import('../data/key_level.js').Selection} selection @param {string} part
 * @param {import('./visit.js').Following<Search>} loading @param {Search} search
 */
export function searchCard(selection, part, loading, { matches, searched, total, next }) {
  const scope = next ? `the first ${format.number(searched)} of ` : '';
  const keys = format.count(total, 'key') + (selection.from ? ' from here on' : '');
  const head = {
    title: 'Matches',
    note: `${format.number(matches.length)} in ${scope}${keys}`,
    controls: loading.isRunning && button('Stop', loading.stop),
  };
  const list = table('Matches', matches, [
    ['Name', ({ key }) => markedLink(key, part, selection.at), 'wide.widest'],
    ['Version', ({ version }) => format.number(version), 'number'],
    ['Mod revision', ({ modified }) => format.number(modified), 'number.extra'],
  ]);
  const deleted = deletedKeyHint(
    part.startsWith(selection.prefix) ? part : selection.prefix + part,
  );
  const nothing = next
    ? notice('No match so far', 'The other keys have not been searched yet.')
    : notice('No name contains this', ['Try a shorter part, or a shorter prefix. ', deleted]);
  const href = link('keys', { ...selection, from: next, search: part });
  return card(
    head,
    matches.length > 0 ? list : !loading.isRunning && !loading.error && nothing,
    tableEnd(loading, next && h('a.more', { href }, 'Continue the search')),
  );
}
