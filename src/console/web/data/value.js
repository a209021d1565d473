// Finds out what a stored value is, and in which formats it can be shown.
import { hexOf, isUtf8, toEscapedText, toText } from '../base/bytes.js';
import { indented, isJson } from '../base/json.js';
import { Malformed } from '../base/protobuf.js';

/** @import { Bytes } from '../base/bytes.js' */
/**
 * `formats` has the best format first. Each function returns the whole value as text.
 * @typedef {{ label: string, isSecret?: boolean, formats: Map<string, () => string> }} Reading
 */

/** @param {Bytes} bytes */
function hexDump(bytes) {
  const lines = [];
  for (let at = 0; at < bytes.length; at += 16) {
    const row = bytes.slice(at, at + 16);
    const digits = [...row].map(hexOf).join(' ').padEnd(47);
    lines.push(`${at.toString(16).padStart(6, '0')}  ${digits}  ${row.replace(/[^ -~]/g, '.')}`);
  }
  return lines.join('\n');
}

/** The schema is large, so it is loaded with the first object. @param {Bytes} value */
async function readObject(value) {
  const { decodeObject } = await import('../kubernetes/decoder.js');
  try {
    const whole = decodeObject(value, { hidesManagedFields: false });
    const brief = decodeObject(value, { hidesManagedFields: true });
    const formats = new Map([['Object', () => indented(brief.json)]]);
    if (whole.json !== brief.json) formats.set('With managedFields', () => indented(whole.json));
    const label = `Kubernetes ${whole.kind} (${whole.apiVersion})`;
    return { label, formats, isSecret: whole.kind === 'Secret' };
  } catch (error) {
    if (!(error instanceof Malformed)) throw error;
    return { label: `Damaged Kubernetes object: ${error.message}`, formats: new Map() };
  }
}

/** @param {Bytes} value @returns {Promise<Reading>} */
async function recognize(value) {
  if (value.startsWith('k8s\0')) return readObject(value);
  const provider = value.match(/^k8s:enc:([\w-]{1,40}):/)?.[1];
  if (provider) return { label: `Encrypted by Kubernetes with ${provider}`, formats: new Map() };
  if (!isUtf8(value) || value.includes('\0')) return { label: 'Binary data', formats: new Map() };
  const text = toText(value);
  if (!/^\s*[{[]/.test(text) || !isJson(text)) {
    const label = text.includes('\r\n') ? 'Text with CRLF' : 'Text';
    return { label, formats: new Map([['Text', () => text]]) };
  }
  const isSecret = JSON.parse(text).kind === 'Secret';
  return { label: 'JSON', isSecret, formats: new Map([['JSON', () => indented(text)]]) };
}

/** @param {{ key: Bytes, value: Bytes }} kv @returns {Promise<Reading>} */
export async function readValue({ key, value }) {
  const reading = await recognize(value);
  reading.formats.set('Hex', () => hexDump(value));
  reading.formats.set('Text', () => toEscapedText(value));
  // The key tells a Secret even if its value is damaged.
  reading.isSecret ||= key.startsWith('/registry/secrets/') && !value.startsWith('k8s:enc:');
  return reading;
}
