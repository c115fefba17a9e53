// Keys are bytes. Here a key is a string with one character for each byte: such strings compare as
// etcd compares keys, and btoa and atob take them.

const encoder = new TextEncoder();
const decoder = new TextDecoder('utf-8', {fatal: true, ignoreBOM: true});

// Characters that are invisible, or change the order of the others: a key must look like what it is.
// So must a backslash that would begin an escape.
const ESCAPED = /[\p{Cc}\p{Cf}\p{Co}\p{Cn}\p{Zl}\p{Zp}]|\\(?=x[0-9a-f]{2}|u\{)/gu;
const ESCAPED_BYTE = /[^ -~]|\\(?=x[0-9a-f]{2}|u\{)/g;

const ESCAPE = /\\x([0-9a-f]{2})|\\u\{((?:10|[0-9a-f])?[0-9a-f]{1,4})\}/g;

/** The bytes of a text that show() has made, or that somebody has typed. */
export function fromText(text) {
  return encode(text).replace(ESCAPE, (_, byte, point) => byte
    ? String.fromCharCode(parseInt(byte, 16))
    : encode(String.fromCodePoint(parseInt(point, 16))));
}

function encode(text) {
  return Array.from(encoder.encode(text), byte => String.fromCharCode(byte)).join('');
}

/** The text of bytes in UTF-8, or null if they are something else. */
export function toText(bytes) {
  try {
    return decoder.decode(toArray(bytes));
  } catch {
    return null;
  }
}

export function toArray(bytes) {
  const array = new Uint8Array(bytes.length);
  for (let at = 0; at < bytes.length; at++) {
    array[at] = bytes.charCodeAt(at);
  }
  return array;
}

/** Bytes as people read them: their text, with escapes for what can't be seen. */
export function show(bytes) {
  const text = toText(bytes);
  return text === null
    ? bytes.replace(ESCAPED_BYTE, byte => '\\x' + hex(byte.charCodeAt(0)))
    : text.replace(ESCAPED, each => `\\u{${each.codePointAt(0).toString(16)}}`);
}

export function hex(byte) {
  return byte.toString(16).padStart(2, '0');
}

/** The bytes that the server writes as digits because they aren't text. */
export function fromHex(digits) {
  return digits.replace(/../g, pair => String.fromCharCode(parseInt(pair, 16)));
}

/** The range of all keys that begin with these bytes, as etcd's requests have it. */
export function below(prefix) {
  return {key: btoa(prefix || '\0'), range_end: btoa(after(prefix))};
}

/** The first key after those with a prefix; a zero byte if there is none. */
function after(prefix) {
  const kept = prefix.replace(/\xff+$/, '');
  return kept === ''
    ? '\0'
    : kept.slice(0, -1) + String.fromCharCode(kept.charCodeAt(kept.length - 1) + 1);
}
