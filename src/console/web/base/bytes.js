// Keys and values are byte strings: each character has one byte, from 0 to 255. So they compare,
// slice and search like the server's bytes. This module converts them to and from text.

/** @typedef {string} Bytes */

// Each alternative is one well-formed character of UTF-8, except for the last.
const CHARACTERS = new RegExp(
  '((?:[\\x00-\\x7f]|[\\xc2-\\xdf][\\x80-\\xbf]' +
    '|(?:\\xe0[\\xa0-\\xbf]|[\\xe1-\\xec\\xee\\xef][\\x80-\\xbf]|\\xed[\\x80-\\x9f])[\\x80-\\xbf]' +
    '|(?:\\xf0[\\x90-\\xbf]|[\\xf1-\\xf3][\\x80-\\xbf]|\\xf4[\\x80-\\x8f])[\\x80-\\xbf]{2}' +
    '){1,4096})|[^]',
  'g',
);
// Persian and the scripts of India are spelled with joiners, and emoji are composed with them.
const JOINING = '[[\\p{L}\\p{M}]&&[\\u0600-\\u0dff]]';
const INVISIBLE = new RegExp(
  `((?=\\p{Emoji}[^\\0-\\x7f])\\p{RGI_Emoji}|(?<=${JOINING})[\\u200c\\u200d]|\\r\\n|[\\n\\t])` +
    '|[\\p{Cc}\\p{Cf}\\p{Zl}\\p{Zp}]',
  'gv',
);
const ESCAPES = /\\(?:x([\da-fA-F]{2})|u([\da-fA-F]{4})|U(00(?:0[\da-fA-F]|10)[\da-fA-F]{4})|(.))/g;
/** @type {Record<string, string>} */
const LETTER_ESCAPES = {
  a: '\x07',
  b: '\b',
  f: '\f',
  n: '\n',
  r: '\r',
  t: '\t',
  v: '\v',
  '\\': '\\',
  '"': '"',
};
const decoder = new TextDecoder('utf-8', { ignoreBOM: true });

/** @param {Uint8Array} array @returns {Bytes} */
export function fromArray(array) {
  let bytes = '';
  for (let at = 0; at < array.length; at += 8192) {
    bytes += String.fromCharCode(...array.subarray(at, at + 8192));
  }
  return bytes;
}

/** @param {Bytes} bytes */
export function toArray(bytes) {
  const array = new Uint8Array(bytes.length);
  for (let at = 0; at < bytes.length; at++) array[at] = bytes.charCodeAt(at);
  return array;
}

/** @param {string} text @returns {Bytes} */
export const fromText = (text) => fromArray(new TextEncoder().encode(text));

/** Invalid UTF-8 becomes U+FFFD. @param {Bytes} bytes */
export const toText = (bytes) => decoder.decode(toArray(bytes));

/** @param {Bytes} bytes */
export const isUtf8 = (bytes) => fromText(toText(bytes)) === bytes;

/** @param {Bytes} byte */
export const hexOf = (byte) => byte.charCodeAt(0).toString(16).padStart(2, '0');

/** Invalid UTF-8 becomes escapes such as \xff. @param {Bytes} bytes */
export function toEscapedText(bytes) {
  return bytes.replace(CHARACTERS, (match, valid) =>
    valid ? toText(valid) : `\\x${hexOf(match)}`,
  );
}

/**
 * Escapes control and bidirectional characters, but no line breaks, tabs or needed joiners.
 * @param {string} text
 */
export function visible(text) {
  return text.replace(INVISIBLE, (character, isHarmless) => {
    if (isHarmless) return character;
    const digits = Number(character.codePointAt(0)).toString(16);
    return digits.length > 4 ? `\\U${digits.padStart(8, '0')}` : `\\u${digits.padStart(4, '0')}`;
  });
}

/** Returns one line of text, which unescaped() turns back into the key. @param {Bytes} key */
export function shown(key) {
  const line = key.replace(/[\\\n\r\t]/g, (special) => JSON.stringify(special).slice(1, -1));
  return visible(toEscapedText(line));
}

/** Reads the escapes of a Go string, as in the server's pages. @param {string} text */
export function unescaped(text) {
  return fromText(text).replace(ESCAPES, (match, byte, short, long, letter) => {
    if (letter) return LETTER_ESCAPES[letter] ?? match;
    const character = String.fromCodePoint(parseInt(byte ?? short ?? long, 16));
    return byte ? character : fromText(character);
  });
}

/** @param {Record<string, Bytes | number | undefined>} parameters */
export function toQuery(parameters) {
  const encode = (/** @type {Bytes} */ bytes) => bytes.replace(/[^\w./-]/g, (b) => `%${hexOf(b)}`);
  return Object.entries(parameters)
    .filter(([, value]) => value)
    .map(([name, value]) => `${name}=${encode(String(value))}`)
    .join('&');
}

/** @param {string} query @returns {Record<string, Bytes | undefined>} */
export function fromQuery(query) {
  const decode = (/** @type {string} */ text) =>
    fromText(text).replace(/%([\da-f]{2})/gi, (_, digits) =>
      String.fromCharCode(parseInt(digits, 16)),
    );
  const pairs = [...query.matchAll(/(\w+)=([^&]*)/g)];
  return Object.fromEntries(pairs.map(([, name, value]) => [name, decode(value)]));
}

/** This range end stands for the end of the key space. */
export const NO_END = '\0';

/** Returns the range end for all keys that begin with the prefix. @param {Bytes} prefix */
export function prefixEnd(prefix) {
  let last = prefix.length - 1;
  while (prefix[last] === '\xff') last--;
  return last < 0
    ? NO_END
    : prefix.slice(0, last) + String.fromCharCode(prefix.charCodeAt(last) + 1);
}

/** Returns the key up to its last slash. @param {Bytes} key */
export const folderOf = (key) => key.slice(0, key.lastIndexOf('/') + 1);
