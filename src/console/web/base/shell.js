// Quotes the commands that the user may copy.
import { hexOf } from './bytes.js';

/** @param {string} word */
function quoted(word) {
  if (/^[\w./:=,@-]+$/.test(word)) return word;
  if (/^[ -&(-~]*$/.test(word)) return `'${word}'`;
  return `$'${word.replace(/[^\w ./-]/g, (byte) => `\\x${hexOf(byte)}`)}'`;
}

/**
 * Returns a line of printable ASCII that Bash splits into these byte strings, or null if one of
 * them has a zero byte, which no program can receive.
 * @param {...string} words
 */
export function shellLine(...words) {
  return words.some((word) => word.includes('\0')) ? null : words.map(quoted).join(' ');
}
