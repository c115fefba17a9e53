// Keys are arbitrary bytes. The console represents a key as a string with one character per byte, because
// such strings sort in etcd's key order and work with btoa and atob.

const encoder = new TextEncoder();
const decoder = new TextDecoder('utf-8', {fatal: true, ignoreBOM: true});

// Matches characters that are invisible or reorder the surrounding text, which are escaped so that a key
// can't look like a different key. Also matches a backslash that would be mistaken for the start of an
// escape.
const ESCAPED = /[\p{Cc}\p{Cf}\p{Co}\p{Cn}\p{Zl}\p{Zp}]|\\(?=x[0-9a-f]{2}|u\{)/gu;
const ESCAPED_BYTE = /[^ -~]|\\(?=x[0-9a-f]{2}|u\{)/g;

const ESCAPE = /\\x([0-9a-f]{2})|\\u\{((?:10|[0-9a-f])?[0-9a-f]{1,4})\}/g;

/** Converts the output of show(), or text that the user typed, to bytes. */
export function fromText(text) {
  return encode(text).replace(ESCAPE, (_, byte, point) => byte
    ? String.fromCharCode(parseInt(byte, 16))
    : encode(String.fromCodePoint(parseInt(point, 16))));
}

function encode(text) {
  return Array.from(encoder.encode(text), byte => String.fromCharCode(byte)).join('');
}

/** Decodes bytes as UTF-8. Returns null if they aren't valid UTF-8. */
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

/** Formats bytes for display, escaping unprintable characters. */
export function show(bytes) {
  const text = toText(bytes);
  return text === null
    ? bytes.replace(ESCAPED_BYTE, byte => '\\x' + hex(byte.charCodeAt(0)))
    : text.replace(ESCAPED, each => `\\u{${each.codePointAt(0).toString(16)}}`);
}

export function hex(byte) {
  return byte.toString(16).padStart(2, '0');
}

/** Decodes the hex digits that the server returns for a binary value. */
export function fromHex(digits) {
  return digits.replace(/../g, pair => String.fromCharCode(parseInt(pair, 16)));
}

/** Returns the etcd key range that covers all keys with the given prefix. */
export function below(prefix) {
  return {key: btoa(prefix || '\0'), range_end: btoa(after(prefix))};
}

/** Returns the first key after all keys with the given prefix, or a zero byte if there is no such key. */
function after(prefix) {
  const kept = prefix.replace(/\xff+$/, '');
  return kept === ''
    ? '\0'
    : kept.slice(0, -1) + String.fromCharCode(kept.charCodeAt(kept.length - 1) + 1);
}
