// Shared page elements. Strings are always inserted as text nodes, so data from the store never becomes
// markup.

import {show} from './bytes.js';
import {Failure, isRevision} from './api.js';
import {ago, time, zone} from './format.js';

/** The maximum number of key bytes shown in lists and paths. A key may have a million path segments. */
export const KEY_CHARS_MAX = 2000;

/**
 * Creates an element. Attributes whose values are functions become event listeners. Children may be elements,
 * strings or arrays of them. Attributes and children that are false or null are omitted.
 */
export function h(tag, attributes, ...children) {
  const element = document.createElement(tag);
  for (const [name, value] of Object.entries(attributes ?? {})) {
    if (typeof value === 'function') {
      element.addEventListener(name, value);
    } else if (value === true) {
      element.setAttribute(name, '');
    } else if (value !== false && value !== null && value !== undefined) {
      element.setAttribute(name, value);
    }
  }
  element.append(...flat(children));
  return element;
}

export function flat(children) {
  return children.flat(Infinity).filter(child => child !== false && child !== null && child !== undefined);
}

/** Replaces an element's children, but leaves unchanged ones alone, so that they keep their selection. */
export function patch(parent, children) {
  const old = [...parent.children];
  keepFocus(() => old.length === children.length
    ? old.forEach((each, i) => each.isEqualNode(children[i]) || each.replaceWith(children[i]))
    : parent.replaceChildren(...children));
}

/** Moves the focus, and any text typed since the page was rendered, to the new element with the same id. */
export function keepFocus(replaceElements) {
  const old = document.activeElement;
  const isField = old?.matches('input:not([type=checkbox])') && old.id !== 'password';
  replaceElements();
  const now = old?.id && old !== document.activeElement && document.getElementById(old.id);
  if (!now || now === old) {
    return false;
  }
  now.focus({preventScroll: true});
  if (isField && old.value !== old.defaultValue) {
    now.value = old.value;
  }
  if (isField && old.selectionStart !== null) {
    now.setSelectionRange(old.selectionStart, old.selectionEnd);
  }
  return true;
}

/**
 * Renders a key with its last segment emphasised, optionally omitting the whole segments of a prefix that all
 * keys in a list share.
 */
export function keyText(bytes, prefix = '') {
  const shared = prefix.slice(0, prefix.lastIndexOf('/') + 1);
  const whole = (bytes.startsWith(shared) && bytes.slice(shared.length)) || bytes;
  // Avoid truncating in the middle of a UTF-8 character.
  const rest = whole.length > KEY_CHARS_MAX
    ? whole.slice(0, KEY_CHARS_MAX).replace(/[\xc0-\xff][\x80-\xbf]{0,3}$/, '') + '...' : whole;
  const cut = rest.lastIndexOf('/', rest.length - 2) + 1;
  const folders = show(rest.slice(0, cut));
  return h('span', {class: 'key'},
    // Allow line breaks after slashes and dots.
    folders.split(/(?<=[/.])/).flatMap(part => [h('span', {class: 'folder'}, part), h('wbr')]),
    (show(rest.slice(cut)) || '(empty)').split(/(?<=\.)/).map(part => [part, h('wbr')]));
}

/** Renders a timestamp in an easily readable form, with the exact time next to it or in a tooltip. */
export function timeText(millis, form = 'both') {
  if (!Number(millis)) {
    return h('span', {class: 'quiet'}, 'time unknown');
  }
  const exact = time(millis);
  const attributes = {datetime: new Date(Number(millis)).toISOString(), title: `${exact} ${zone()}`};
  switch (form) {
    case 'short': return h('time', attributes, exact.startsWith(time(Date.now()).slice(0, 10)) ? exact.slice(11) : exact);
    case 'exact': return h('time', attributes, exact);
    case 'ago': return h('time', attributes, ago(millis));
    default: return h('time', attributes, exact, ' ', h('span', {class: 'quiet'}, `(${ago(millis)})`));
  }
}

/** Renders a form field: a label, an input and any related elements. */
export function field(id, label, ...input) {
  return h('div', {class: 'field'}, h('label', {for: id}, label), ...input);
}

export function notice(kind, ...children) {
  return h('div', {class: `notice ${kind}`}, ...children);
}

const ADVICE = [
  [/not responding/, 'Check that it is running and that you are connected.'],
  [/permission denied/, 'Your roles do not allow this. Open keys that you have access to, or ask an administrator for a role that can read these keys.'],
  [/neither a time nor a revision/, 'Choose a time or revision with the button at the top.'],
  [/no timestamps for its revisions|which revision it had/, 'Choose a revision instead of a time, with the button at the top.'],
  [/before the start of the history|compacted/, 'Choose a later time with the button at the top. The flag --history-retention sets how long history is retained.'],
  [/future revision/, 'The store has not reached this revision yet. Choose an earlier one.'],
  [/too many requests/, 'The server is busy. Try again in a moment.'],
  [/CommonName/, 'This server identifies users by their client certificates, which the JSON gateway does not support. Use the console with a certificate without a common name.'],
];

/** Renders the server's error message together with a suggested remedy. */
export function problem(error, retry) {
  if (!(error instanceof Failure)) {
    console.error(error);
  }
  const known = ADVICE.find(([words]) => words.test(error.message));
  const advice = known ? known[1]
    : error.isAway ? 'The server is starting or is waiting for its database. Try again in a moment.'
      : "Try again. If that doesn't help, read the server's log.";
  return h('div', {class: 'notice bad', role: 'alert'},
    h('p', {}, h('strong', {}, error.message)),
    h('p', {}, advice),
    retry && h('p', {}, h('button', {type: 'button', id: 'retry', click: retry}, 'Try again')));
}

/** Returns a button that copies text to the clipboard and then briefly shows "Copied". */
export function copyButton(text, label = 'Copy') {
  const button = h('button', {type: 'button', class: 'small', click: async () => {
    await copy(text);
    button.textContent = 'Copied';
    setTimeout(() => { button.textContent = label; }, 2000);
  }}, label);
  return button;
}

async function copy(text) {
  if (navigator.clipboard) {
    await navigator.clipboard.writeText(text);
    return;
  }
  // Browsers don't provide the Clipboard API to pages served without TLS.
  const focused = document.activeElement;
  const area = h('textarea', {class: 'unseen'});
  area.value = text;
  document.body.append(area);
  area.select();
  document.execCommand('copy');
  area.remove();
  focused?.focus({preventScroll: true});
}

/** Makes the browser download a file with the given contents. */
export function download(fileName, parts, type = 'text/plain') {
  const url = URL.createObjectURL(new Blob(parts, {type}));
  h('a', {href: url, download: fileName}).click();
  setTimeout(() => URL.revokeObjectURL(url), 60000);
}

/** Formats a point in time from the URL for display. */
export function momentText(text) {
  return !text ? 'now' : isRevision(text) ? `revision ${text}` : time(Date.parse(text)) || text;
}
