// Shows one version of a key: its value in several formats, or its changes.
import { h } from '../base/dom.js';
import * as format from '../base/format.js';
import { tokens } from '../base/json.js';
import { lineDiff } from '../base/line_diff.js';
import { versionBefore } from '../data/key_history.js';
import { readValue } from '../data/value.js';
import { button, card, notice, toggle, whenLoaded } from './widgets.js';

/** @import { KeyValue } from '../data/calls.js' */
/** @import { Reading } from '../data/value.js' */
/**
 * The user's choices last while the key is open.
 * @typedef {{ tab?: string, isRevealed?: boolean, isWhole?: boolean }} Choices
 * @typedef {{ kv: KeyValue, reading: Reading, earlier: Reading | null }} Version
 */

const FIRST_CHARACTERS = 64 * 1024;
const CHANGES = 'Changes';
const SIGNS = { same: ' ', added: '+', removed: '-', skipped: ' ' };

/** @param {KeyValue} kv @returns {Promise<Version>} */
export async function readVersion(kv) {
  const before = await versionBefore(kv);
  return { kv, reading: await readValue(kv), earlier: before && (await readValue(before)) };
}

/** @param {string} json */
function highlighted(json) {
  const all = [...tokens(json)];
  return all.map((token, at) => {
    if (token[0] === '"') return h(all[at + 1] === ':' ? 'span.name' : 'span.string', token);
    return /^[\w-]/.test(token) ? h('span.literal', token) : token;
  });
}

/** @param {string} label @param {import('../base/dom.js').Content} content */
const listing = (label, content) =>
  h('pre', { tabindex: 0, role: 'group', 'aria-label': label }, content);

/** @param {Version} version */
function changes({ kv, reading, earlier }) {
  if (!earlier) {
    return kv.version === 1
      ? notice('This is the first version', 'There is nothing to compare it with.')
      : notice(
          'The previous version was compacted',
          'With an archive, etcdutl archive log still has it.',
        );
  }
  // Every value has the format Hex, so both versions have a format in common.
  const name = [...reading.formats.keys()].find((one) => earlier.formats.has(one)) ?? 'Hex';
  const [before, after] = [earlier, reading].map(({ formats }) => formats.get(name)?.() ?? '');
  if (before === after)
    return notice('No changes', `Both versions are equal in the format ${name}.`);
  const lines = lineDiff(before, after);
  if (!lines) return notice('Too many changes', 'Save both versions, and use diff instead.');
  return listing(
    CHANGES,
    lines.map(({ kind, text }) => h(`div.line.${kind}`, `${SIGNS[kind]} ${text}`)),
  );
}

/**
 * @param {Version} version
 * @param {string} tab
 * @param {Choices} choices
 * @param {(change: Choices) => void} choose
 */
function body(version, tab, choices, choose) {
  const isSecret = version.reading.isSecret || (tab === CHANGES && version.earlier?.isSecret);
  if (isSecret && !choices.isRevealed) {
    return notice(
      'This is a Kubernetes Secret',
      button('Show its data', () => choose({ isRevealed: true })),
    );
  }
  if (tab === CHANGES) return changes(version);
  if (version.kv.value === '')
    return notice('The value is empty', 'The key exists, with no bytes in it.');
  const whole = version.reading.formats.get(tab)?.() ?? '';
  const isTruncated = !choices.isWhole && whole.length > FIRST_CHARACTERS;
  const text = isTruncated ? whole.slice(0, FIRST_CHARACTERS) : whole;
  const hasColours = tab !== 'Text' && tab !== 'Hex' && text.length <= FIRST_CHARACTERS;
  return h(
    `div.as-${tab === 'Hex' ? 'hex' : 'text'}`,
    listing('Value', hasColours ? highlighted(text) : text),
    isTruncated &&
      h(
        'div.padded',
        button('Show the rest', () => choose({ isWhole: true })),
      ),
  );
}

/**
 * @param {import('./visit.js').Loading<Version>} loading @param {Choices} choices
 * @param {(change: Choices) => void} choose
 */
export function valueCard(loading, choices, choose) {
  const version = loading.value;
  if (!version)
    return card(
      { title: 'Value' },
      whenLoaded(loading, () => null),
    );
  const tabs = [...version.reading.formats.keys(), CHANGES];
  const tab = tabs.find((name) => name === choices.tab) ?? tabs[0];
  const controls = h(
    'div.choice',
    { role: 'group', 'aria-label': 'Format' },
    tabs.map((name) => toggle(name, name === tab, () => choose({ tab: name }))),
  );
  const note = `${version.reading.label}, ${format.bytes(version.kv.value.length)}`;
  return card({ title: 'Value', note, controls }, body(version, tab, choices, choose));
}
