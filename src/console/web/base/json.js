// Works on the text of JSON, because parsing it would round large numbers and drop repeated names.

const MAX_INDENT = 64;
const SINGLE_TOKEN = /\{\s*\}|\[\s*\]|[{}[\],:]|[^\s{}[\],:"]+|\s+/y;

/** @param {string} text */
export function isJson(text) {
  try {
    JSON.parse(text);
    return true;
  } catch {
    return false;
  }
}

/**
 * Splits JSON, or a part of it, into strings, other values, punctuation and blanks.
 * @param {string} text
 */
export function* tokens(text) {
  for (let at = 0, end; at < text.length; at = end) {
    if (text[at] === '"') {
      end = at + 1;
      while (end < text.length && text[end] !== '"') end += text[end] === '\\' ? 2 : 1;
      end++;
    } else {
      SINGLE_TOKEN.lastIndex = at;
      SINGLE_TOKEN.test(text);
      end = SINGLE_TOKEN.lastIndex;
    }
    yield text.slice(at, end);
  }
}

/** @param {string} json It must be valid. */
export function indented(json) {
  let text = '';
  let depth = 0;
  const newLine = () => (depth > MAX_INDENT ? '' : `\n${'  '.repeat(depth)}`);
  for (const token of tokens(json)) {
    if (token === '{' || token === '[') {
      depth++;
      text += token + newLine();
    } else if (token === '}' || token === ']') {
      depth--;
      text += newLine() + token;
    } else if (token === ',') {
      text += token + newLine();
    } else if (token === ':') {
      text += ': ';
    } else {
      text += token[0] === '"' ? token : token.replace(/\s/g, '');
    }
  }
  return text;
}
