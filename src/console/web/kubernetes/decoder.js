// Turns an object as Kubernetes stores it into the JSON that its API would give.
//
// In schema.js, a message is a list of fields, each as "NUMBER NAME TYPE". The name "..." inlines a
// message. Go's JSON leaves an empty field out, unless its name ends with a mark: with "*" it is a
// pointer and only left out if it is absent, and with "!" it is never left out. A type that begins
// with "[]" is a list, and one that begins with "{}" is a map.
import { isUtf8, toText } from '../base/bytes.js';
import { isJson } from '../base/json.js';
import { asBytes, asSigned, Malformed, Message } from '../base/protobuf.js';
import { kinds, messages } from './schema.js';

/** @import { Bytes } from '../base/bytes.js' */
/** @import { Value } from '../base/protobuf.js' */
/** @typedef {{ depth: number, hidesManagedFields: boolean }} Walk */

const MAX_DEPTH = 64;
const MAGIC_BYTES = 4;
const quote = JSON.stringify;

/** @param {Message} time @param {boolean} hasFraction */
function timeJson(time, hasFraction) {
  if (time.fields.size === 0) return 'null';
  const date = new Date(time.number(1) * 1000);
  if (Number.isNaN(date.getTime())) throw new Malformed('a time is out of range');
  const fraction = String(Math.floor(time.number(2) / 1000)).padStart(6, '0');
  return quote(date.toISOString().replace('.000', hasFraction ? `.${fraction}` : ''));
}

/** @param {Message} wrapper */
function embeddedJson(wrapper) {
  const text = wrapper.text(1) || 'null';
  return isJson(text) ? text : quote(btoa(wrapper.bytes(1)));
}

/**
 * These messages have their own JSON encoders in Go.
 * @type {Record<string, (m: Message) => string>}
 */
const SPECIAL_TYPES = {
  Time: (time) => timeJson(time, false),
  MicroTime: (time) => timeJson(time, true),
  Quantity: (quantity) => quote(quantity.text(1) || '0'),
  IntOrString: (either) =>
    either.number(1) === 0 ? String(either.signed(2)) : quote(either.text(3)),
  RawExtension: embeddedJson,
  FieldsV1: embeddedJson,
};

/** @param {string} type @param {Value | undefined} value @param {Walk} walk @returns {string} */
function valueJson(type, value, walk) {
  if (type === 'int') return String(asSigned(value ?? 0n));
  if (type === 'bool') return String(asSigned(value ?? 0n) !== 0n);
  const bytes = asBytes(value ?? '');
  if (type === 'string') return quote(toText(bytes));
  if (type === 'bytes') return value === undefined ? 'null' : quote(btoa(bytes));
  const message = new Message(bytes);
  // A list in a map is wrapped in a message.
  if (type.startsWith('[]')) return fieldJson(type, message.all(1), walk);
  return SPECIAL_TYPES[type]?.(message) ?? `{${membersOf(type, message, walk)}}`;
}

/** @param {string} type @param {Value[]} values @param {Walk} walk @returns {string} */
function fieldJson(type, values, walk) {
  const inner = type.slice(2);
  if (type.startsWith('[]')) return `[${values.map((value) => valueJson(inner, value, walk))}]`;
  if (!type.startsWith('{}')) return valueJson(type, values.at(-1), walk);
  const entries = values.map((value) => new Message(asBytes(value)));
  const members = entries.map(
    (entry) => `${quote(entry.text(1))}:${valueJson(inner, entry.all(2).at(-1), walk)}`,
  );
  return `{${members}}`;
}

/** @param {Value} value */
function unknownJson(value) {
  if (typeof value === 'bigint') return String(asSigned(value));
  return quote(isUtf8(value) ? toText(value) : btoa(value));
}

/** @param {string} row @param {Value[]} values @param {Walk} walk @returns {string[]} */
function knownMembers(row, values, walk) {
  const [, markedName, type] = row.split(' ');
  const name = markedName.replace(/[*!]+$/, '');
  if (name === 'managedFields' && walk.hidesManagedFields) return [];
  const isOptional = markedName.includes('*') || /^[[{]/.test(type);
  if (values.length === 0 && isOptional) return markedName.endsWith('!') ? [`"${name}":null`] : [];
  if (name === '...') return membersOf(type, new Message(asBytes(values.at(-1) ?? '')), walk);
  const json = fieldJson(type, values, walk);
  const isLeftOut = name === markedName && ['0', 'false', '""', 'null'].includes(json);
  return isLeftOut ? [] : [`"${name}":${json}`];
}

/**
 * Returns the members of a JSON object. Fields that the schema lacks are named by their numbers.
 * @param {string} type @param {Message} message @param {Walk} outer @returns {string[]}
 */
function membersOf(type, message, outer) {
  if (outer.depth >= MAX_DEPTH) throw new Malformed('messages are nested too deeply');
  const walk = { ...outer, depth: outer.depth + 1 };
  const rows = messages[type] ? messages[type].split(', ') : [];
  const numbers = rows.map((row) => parseInt(row, 10));
  const known = rows.flatMap((row, at) => knownMembers(row, message.all(numbers[at]), walk));
  const unknown = [...message.fields]
    .filter(([number]) => !numbers.includes(number))
    .map(([number, values]) => {
      const json = values.map(unknownJson);
      return `"#${number}":${json.length > 1 ? `[${json}]` : json}`;
    });
  return known.concat(unknown);
}

/**
 * Throws Malformed if the value is damaged.
 * @param {Bytes} stored It begins with "k8s\0".
 * @param {{ hidesManagedFields: boolean }} options
 */
export function decodeObject(stored, { hidesManagedFields }) {
  const envelope = new Message(stored.slice(MAGIC_BYTES));
  const [apiVersion, kind] = [envelope.message(1).text(1), envelope.message(1).text(2)];
  const type = kinds[`${apiVersion}/${kind}`] ?? '';
  const members = membersOf(type, envelope.message(2), { depth: 0, hidesManagedFields });
  const head = [`"kind":${quote(kind)}`, `"apiVersion":${quote(apiVersion)}`];
  return { apiVersion, kind, json: `{${head.concat(members)}}` };
}
