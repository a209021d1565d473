// The card of a key that lists its versions.
import { h } from '../base/dom.js';
import * as format from '../base/format.js';
import { withOlderVersions } from '../data/key_history.js';
import { button, card, toggle, whenLoaded } from './widgets.js';

/** @import { KeyValue } from '../data/calls.js' */

/** @param {KeyValue} kv */
const labelOf = ({ version, modified }) => [
  `Version ${format.number(version)}`,
  h('span.muted', `revision ${format.number(modified)}`),
];

/**
 * Returns a function that draws the card, given the version that is selected.
 * @param {import('./visit.js').Visit} visit @param {KeyValue} newest
 * @param {(version: KeyValue) => void} select
 */
export function versionsCard(visit, newest, select) {
  let loading = visit.load(() => withOlderVersions([newest]));

  /** @param {KeyValue[]} known */
  function loadMore(known) {
    const { value } = loading;
    loading = visit.load(() => withOlderVersions(known));
    loading.value = value; // The known versions stay while the older ones load.
  }

  /** @param {KeyValue} selected @param {NonNullable<typeof loading.value>} history */
  function list(selected, { versions, hasMore }) {
    const items = versions.map((kv) =>
      h(
        'li',
        toggle(labelOf(kv), kv.modified === selected.modified, () => select(kv)),
      ),
    );
    const more = button('Show older versions', () => loadMore(versions));
    const isCompacted = !hasMore && versions[versions.length - 1].version > 1;
    return [
      h('ol.history', items),
      hasMore && h('div.padded', more),
      isCompacted && h('p.padded.muted.small', 'Older versions were compacted.'),
    ];
  }

  return (/** @type {KeyValue} */ selected) => {
    const body = whenLoaded(loading, (history) => list(selected, history));
    return card({ title: 'History' }, body);
  };
}
