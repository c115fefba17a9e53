// The view of a single key: its value at a revision, its revisions, and the diff between two of them.

import {OUT_OF_RANGE, call, moment} from './api.js';
import {fromHex, show, toArray, toText} from './bytes.js';
import {KEY_CHARS_MAX, copyButton, download, h, notice, timeText} from './elements.js';
import {explain, isStatus} from './explain.js';
import {number, size, time} from './format.js';
import {objectOf, ownersOf, secretValues} from './kubernetes.js';
import {noteOldest} from './moment.js';
import {change, link, reload} from './place.js';
import {timeline} from './timeline.js';
import {putBack, undelete} from './undelete.js';
import {bytesView, diffView, indentJson, textView} from './value.js';

const PAGE = 100;
const DECODED_MAX = 100;
const FORMS = {'': 'Readable', stored: 'As stored', hex: 'Bytes'};

/** The key whose secret values are currently revealed. It is reset when the user opens another view. */
let revealed = null;

export function hideSecrets() {
  revealed = null;
}

export async function object(place, signal) {
  const {key = '', rev, at, as = '', page} = place.values;
  if (revealed !== key) {
    hideSecrets();
  }
  const other = place.values.with;
  const form = as === '' || other ? 'TEXT' : 'RAW';
  const valueAt = revision => value(key, revision, form, signal);
  const request = {key: btoa(key), until: moment(at), limit: PAGE, ...(page && {before_revision: page, before_key: btoa(key)})};
  const [answer, first, second] = await Promise.all([
    call('history/changes', request, signal),
    valueAt(rev || at),
    other && ifKept(valueAt(other)),
  ]);
  noteOldest(answer);
  const rows = answer.rows ?? [];
  const selected = rows.find(row => row.kv.mod_revision === rev) ?? (rev ? null : rows[0]);
  const revision = Number(rev ?? selected?.kv.mod_revision ?? first.row?.kv.mod_revision ?? 0);
  // For a deletion, show the value that was deleted.
  const deleted = !other && !first.row && revision > 1;
  const shown = (deleted && await ifKept(valueAt(revision - 1))) || first;
  // `selected` is missing if the change is on another page of the timeline.
  const millis = selected ? selected.time_ms : first.at?.time_ms;
  const before = deleted && await justBefore(key, revision, signal);
  const context = {place, key, rows, revision, millis, shown, deleted, before, signal};
  const changes = timeline(context, answer);
  const views = tabs(context, other);
  explain(request, rows, signal, () => {
    changes.draw();
    views.querySelector('#tab-Difference').href = differenceLink(context, other);
  });
  const named = objectOf(key);
  return {
    title: show(key),
    shown: rev ? undefined : first.at,
    content: [
      h('nav', {'aria-label': 'Folders', class: 'quiet'}, folders(place, key)),
      h('h1', {tabindex: -1, id: 'title'}, show(key.slice(key.lastIndexOf('/') + 1)) || show(key),
        named?.name && h('small', {}, ` ${show(named.kind)}`, named.namespace && ` in ${show(named.namespace)}`)),
      !revision ? notice('', 'There is no such key, and the history has no changes to it.') :
        h('div', {class: 'object'},
          h('section', {'aria-label': 'Value', class: 'content'},
            views,
            secretNotice(shown, second, key),
            other && second ? difference(second, shown) : [
              other && notice('', `The history no longer has the value at revision ${other}, so there is no difference to show.`),
              whole(context, as),
            ]),
          changes.element),
    ],
  };
}

/**
 * Returns the revision before a deletion. If the key was deleted with its namespace, returns the revision
 * before the namespace's deletion started.
 */
async function justBefore(key, revision, signal) {
  const {rows = []} = await call('history/changes', {key: btoa(key), until: {revision}, limit: 1, explain: true}, signal);
  const began = Number(rows[0]?.explanation?.before_namespace_deletion ?? 0);
  return {revision: began || revision - 1, isOfNamespace: began > 0};
}

function folders(place, key) {
  let path = '';
  return key.slice(0, KEY_CHARS_MAX).split(/(?<=[^/]\/)/).slice(0, -1).map(part => {
    path += part;
    return [h('a', {class: 'key', href: link(place, 'keys', {below: path})}, show(part)), h('wbr')];
  });
}

/** Fetches a key's state at a point in time from the URL. `row` is undefined if the key didn't exist then. */
async function value(key, at, form, signal) {
  const answer = await call('history/range', {
    key: btoa(key), at: moment(at && String(at)), limit: 1, form, show_secrets: revealed === key,
  }, signal);
  const row = answer.rows?.[0];
  return {at: answer.at, row, text: row?.text ?? '', bytes: atob(row?.kv.value ?? '')};
}

/** Returns the response, or null if the requested revision is no longer in the history. */
async function ifKept(answer) {
  try {
    return await answer;
  } catch (error) {
    if (error.code !== OUT_OF_RANGE) {
      throw error;
    }
    return null;
  }
}

function difference(one, other) {
  const isHidden = Boolean(one.row?.hidden || other.row?.hidden);
  const [before, after] = [indentJson(one.text), indentJson(other.text)];
  const why = before.why ?? after.why;
  const nothing = isHidden ? 'Nothing else differs.' : 'Both are the same.';
  const asStored = why ? `one of them can't be formatted: ${why}`
    : before.text === after.text && one.text !== other.text && 'they differ only in white space';
  return asStored
    ? [notice('', `The values are compared as stored, because ${asStored}.`), diffView(one.text, other.text, nothing)]
    : diffView(before.text, after.text, nothing);
}

/**
 * Returns the link to the diff. Unless the user has selected a change, it shows the latest change that
 * affects more than the status.
 */
function differenceLink({place, revision, rows}, other) {
  const newest = !place.values.rev && rows.find(row => !isStatus(row));
  const chosen = newest && newest.kv.version !== '1' ? Number(newest.kv.mod_revision) : revision;
  return change(place, {rev: chosen, with: other ?? chosen - 1, as: ''});
}

function tabs(context, other) {
  const {place, revision, rows} = context;
  const tab = (label, href, isShown) => h('a', {id: `tab-${label}`, href, 'aria-current': isShown ? 'true' : null}, label);
  return h('div', {class: 'tabs'},
    tab('Value', change(place, {with: ''}), !other),
    tab('Difference', differenceLink(context, other), Boolean(other)),
    other && h('span', {class: 'compare'},
      h('label', {for: 'with'}, 'from'), chooser(place, 'with', rows, other),
      h('label', {for: 'rev'}, 'to'), chooser(place, 'rev', rows, revision)));
}

/**
 * Returns a drop-down list of the key's revisions. A revision between two changes selects the earlier change.
 * A revision that is on another page, or before the key's first change, gets an entry of its own.
 */
function chooser(place, name, rows, chosen) {
  const revisions = rows.map(row => Number(row.kv.mod_revision));
  const isNewer = place.values.page && Number(chosen) > revisions[0];
  const state = isNewer ? undefined : revisions.find(revision => revision <= Number(chosen));
  return h('select', {id: name, change: event => {
    location.hash = change(place, {[name]: event.target.value});
  }},
  rows.map((row, i) => h('option', {value: revisions[i], selected: revisions[i] === state},
    `${Number(row.time_ms) ? time(row.time_ms) : 'revision'} · ${row.kv.mod_revision}${row.deleted ? ' deleted' : ''}`)),
  state === undefined && h('option', {value: chosen, selected: true}, `revision ${chosen}`));
}

function secretNotice(one, other, key) {
  if (!one.row?.hidden && !other?.row?.hidden) {
    return revealed === key && notice('', 'Secret values are shown. The server has logged this access.');
  }
  return notice('', h('p', {}, 'This is a secret. Its values are hidden',
    other ? ', and so are differences between them.' : '.', ' If you ask for them, the server logs your name and the key.'),
  h('p', {}, h('button', {type: 'button', id: 'reveal', click: () => {
    revealed = key;
    reload();
  }}, 'Show the values')));
}

function whole(context, as) {
  const {place, key, shown, deleted, millis} = context;
  const row = shown.row;
  if (!row) {
    return notice('', 'The history has no value for this revision.');
  }
  const isBytes = as === '' && isHex(shown.text, Number(row.value_bytes ?? 0));
  const bytes = isBytes ? fromHex(shown.text) : shown.bytes;
  const {text, why} = isBytes ? {text: null} : as === '' ? indentJson(shown.text) : {text: toText(bytes)};
  const isYaml = /^(apiVersion: |# kube-apiserver|# Rowan shows this object)/.test(shown.text);
  const hidden = row.hidden && as !== '';
  const name = show(key).split('/').at(-1) || 'value';
  return [
    deleted && notice('bad', h('p', {}, h('strong', {}, 'Deleted '), timeText(millis),
      '. This is what was deleted.')),
    deleted && bringBack(context, name),
    h('dl', {class: 'facts'},
      fact('Size', size(row.value_bytes ?? 0)),
      fact('Revision', number(row.kv.mod_revision)),
      fact('Changes', number(row.kv.version ?? 0)),
      fact('Created at revision', number(row.kv.create_revision ?? 0)),
      Number(row.kv.lease ?? 0) !== 0 && fact('Lease', BigInt.asUintN(64, BigInt(row.kv.lease)).toString(16)),
      ownersOf(key, shown.text).map(owner => fact('Owner', h('a', {
        href: owner.key ? link(place, 'key', {key: owner.key}) : link(place, 'keys', {below: owner.folder, text: '/' + owner.name}),
      }, `${owner.kind} ${owner.name}`)))),
    h('div', {class: 'bar-of-tools'},
      h('span', {class: 'tabs small', role: 'group', 'aria-label': 'Show as'},
        Object.entries(FORMS).map(([form, label]) => h('a', {
          id: `form-${form}`, href: change(place, {as: form, with: ''}), 'aria-current': form === as ? 'true' : null,
        }, label))),
      !hidden && [
        text !== null && copyButton(text),
        h('button', {type: 'button', class: 'small', click: () => text !== null && as === ''
          ? download(name + (isYaml ? '.yaml' : '.txt'), [text])
          : download(name, [toArray(bytes)], 'application/octet-stream')}, 'Save'),
      ]),
    why && notice('', `This value is shown as it is stored, because ${why}.`),
    hidden ? null
      : as === 'hex' || text === null ? bytesView(bytes)
        : text === '' ? h('p', {class: 'quiet'}, 'The value is empty.') : textView(text),
    revealed === key && decoded(secretValues(shown.text)),
  ];
}

/** Renders the decoded values of a Secret, which are base64-encoded in its YAML. */
function decoded(values) {
  return values.length > 0 && h('section', {id: 'decoded'}, h('h2', {}, 'Decoded values'),
    values.slice(0, DECODED_MAX).map(([name, bytes]) => {
      const text = toText(bytes);
      return [
        h('div', {class: 'bar-of-tools'}, h('code', {}, name), text !== null && copyButton(text)),
        text === null ? bytesView(bytes) : textView(text),
      ];
    }),
    values.length > DECODED_MAX && h('p', {class: 'quiet'}, `The YAML has ${number(values.length - DECODED_MAX)} more.`));
}

function bringBack({place, key, shown, revision, before, signal}, name) {
  if (before.isOfNamespace && /^kind: Namespace$/m.test(shown.text)) {
    const values = {namespace: name, since: before.revision, until: revision, whole: 1, at: ''};
    return h('p', {}, h('a', {class: 'button chosen', href: link(place, 'incident', values)}, 'Bring back the namespace with its objects'));
  }
  return shown.text.startsWith('apiVersion: ')
    ? undelete({key: btoa(key), at: {revision: String(before.revision)}}, name, String(before.revision), signal)
    : putBack(key, String(revision - 1));
}

/** Returns whether `text` is the server's hex encoding of a binary value of the given length. */
function isHex(text, bytes) {
  return text !== '' && text.length === 2 * bytes && !/[^0-9a-f]/.test(text);
}

function fact(name, value) {
  return h('div', {}, h('dt', {}, name), h('dd', {}, value));
}
