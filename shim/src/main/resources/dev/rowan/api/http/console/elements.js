// Elements of the pages. Text is only ever set as text, so that none from the store becomes markup.

import {show} from './bytes.js';
import {Failure, UNAVAILABLE, UNREACHABLE, isRevision} from './api.js';
import {ago, time, zone} from './format.js';

/** Bytes of a key that lists and paths show. A key may have a million folders. */
export const KEY_CHARS_MAX = 2000;

/**
 * Makes an element. Attributes that are functions listen to events, false and null ones are left
 * out. So are such children, which are elements, texts or lists of them.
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

/** A key whose last part stands out. The part that all keys of a list share can be left out. */
export function keyText(bytes, shared = '') {
  const whole = bytes.startsWith(shared) ? bytes.slice(shared.length) : bytes;
  // The cut must not leave a part of a character of UTF-8.
  const rest = whole.length > KEY_CHARS_MAX
    ? whole.slice(0, KEY_CHARS_MAX).replace(/[\xc0-\xff][\x80-\xbf]{0,3}$/, '') + '...' : whole;
  const cut = rest.lastIndexOf('/', rest.length - 2) + 1;
  const folders = show(rest.slice(0, cut));
  return h('span', {class: 'key'},
    // Lines break after slashes and dots.
    folders.split(/(?<=[/.])/).flatMap(part => [h('span', {class: 'folder'}, part), h('wbr')]),
    (show(rest.slice(cut)) || '(empty)').split(/(?<=\.)/).map(part => [part, h('wbr')]));
}

/** A time that is read at a glance, with the exact one next to it or on demand. */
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

/** A form's field: its label, its input, and what belongs to it. */
export function field(id, label, ...input) {
  return h('div', {class: 'field'}, h('label', {for: id}, label), ...input);
}

export function notice(kind, ...children) {
  return h('div', {class: `notice ${kind}`}, ...children);
}

const ADVICE = [
  [/permission denied/, 'Your roles do not allow this. Open keys that they allow, or ask an administrator for a role that may read these.'],
  [/neither a time nor a revision/, 'Choose a moment with the button at the top.'],
  [/no times of its revisions|which revision it had/, 'Choose a revision instead of a time, with the button at the top.'],
  [/before the history|compacted/, 'Choose a later moment, with the button at the top. The flag --history-retention sets how long the past is kept.'],
  [/future revision/, 'The store has not reached this revision yet. Choose an earlier one.'],
  [/too many requests/, 'The server is busy. Try again in a moment.'],
  [/CommonName/, 'Client certificates name users here, which the JSON gateway does not support. Use the console with a certificate without a common name.'],
];

/** An error in the server's words, and what to do. */
export function problem(error, retry) {
  if (!(error instanceof Failure)) {
    console.error(error);
  }
  const known = ADVICE.find(([words]) => words.test(error.message));
  const advice = known ? known[1]
    : error.code === UNREACHABLE ? 'Check that it runs and that you are connected, then try again.'
      : error.code === UNAVAILABLE ? 'The server is starting, or waits for its database. Try again in a moment.'
        : "Try again. If that doesn't help, read the server's log.";
  return h('div', {class: 'notice bad', role: 'alert'},
    h('p', {}, h('strong', {}, error.message)),
    h('p', {}, advice),
    retry && h('p', {}, h('button', {type: 'button', click: retry}, 'Try again')));
}

/** Copies a text and shows "Copied" on the button for a while. */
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
  // Browsers keep the clipboard from pages without TLS.
  const focused = document.activeElement;
  const area = h('textarea', {class: 'unseen'});
  area.value = text;
  document.body.append(area);
  area.select();
  document.execCommand('copy');
  area.remove();
  focused?.focus({preventScroll: true});
}

/** Gives the browser a file to save. */
export function download(fileName, parts, type = 'text/plain') {
  const url = URL.createObjectURL(new Blob(parts, {type}));
  h('a', {href: url, download: fileName}).click();
  setTimeout(() => URL.revokeObjectURL(url), 60000);
}

/** What a moment of a URL is called. */
export function momentText(text) {
  return !text ? 'now' : isRevision(text) ? `revision ${text}` : time(Date.parse(text)) || text;
}
