// One key: its value at a revision, its revisions, and the difference between two of them.

import {OUT_OF_RANGE, call, moment} from './api.js';
import {fromHex, show, toArray, toText} from './bytes.js';
import {KEY_CHARS_MAX, copyButton, download, h, keyText, notice, timeText} from './elements.js';
import {number, size, time} from './format.js';
import {noteOldest} from './moment.js';
import {change, link, reload} from './place.js';
import {undelete} from './undelete.js';
import {bytesView, diffView, indentJson, textView} from './value.js';

const PAGE = 100;
const FORMS = {'': 'Readable', stored: 'As stored', hex: 'Bytes'};

/** The key whose secret values are shown, until another view is. */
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
  const [answer, first, second] = await Promise.all([
    call('history/changes', {
      key: btoa(key), until: moment(at), limit: PAGE, ...(page && {before_revision: page, before_key: btoa(key)}),
    }, signal),
    valueAt(rev || at),
    other && ifKept(valueAt(other)),
  ]);
  noteOldest(answer);
  const rows = answer.rows ?? [];
  const selected = rows.find(row => row.kv.mod_revision === rev) ?? (rev ? null : rows[0]);
  const revision = Number(rev ?? selected?.kv.mod_revision ?? first.row?.kv.mod_revision ?? 0);
  // A deletion shows what it deleted.
  const deleted = !other && !first.row && revision > 1;
  const shown = (deleted && await ifKept(valueAt(revision - 1))) || first;
  // A change on another page of the timeline has no row here.
  const millis = selected ? selected.time_ms : first.at?.time_ms;
  const context = {place, key, rows, revision, millis, shown, deleted, signal};
  return {
    title: show(key),
    shown: rev ? undefined : first.at,
    content: [
      h('nav', {'aria-label': 'Folders', class: 'quiet'}, folders(place, key)),
      h('h1', {tabindex: -1, id: 'title'}, show(key.slice(key.lastIndexOf('/') + 1)) || show(key)),
      !revision ? notice('', 'There is no such key, and the history has no changes of it.') :
        h('div', {class: 'object'},
          h('section', {'aria-label': 'Value', class: 'content'},
            tabs(context, other),
            secretNotice(shown, second, key),
            other && second ? difference(second, shown) : [
              other && notice('', `The history no longer has the value at revision ${other}, so there is no difference to show.`),
              whole(context, as),
            ]),
          timeline(context, answer, other)),
    ],
  };
}

function folders(place, key) {
  let path = '';
  return key.slice(0, KEY_CHARS_MAX).split(/(?<=[^/]\/)/).slice(0, -1).map(part => {
    path += part;
    return [h('a', {class: 'key', href: link(place, 'keys', {below: path})}, show(part)), h('wbr')];
  });
}

/** The state of a key at a moment of a URL. Its row is missing if the key didn't exist. */
async function value(key, at, form, signal) {
  const answer = await call('history/range', {
    key: btoa(key), at: moment(at && String(at)), limit: 1, form, show_secrets: revealed === key,
  }, signal);
  const row = answer.rows?.[0];
  return {at: answer.at, row, text: row?.text ?? '', bytes: atob(row?.kv.value ?? '')};
}

/** The answer, or null if the history no longer has what was asked for. */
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
  return why
    ? [notice('', `The values are compared as they are stored, because of one of them: ${why}.`), diffView(one.text, other.text, nothing)]
    : diffView(before.text, after.text, nothing);
}

function tabs({place, revision, rows}, other) {
  const tab = (label, values, isShown) => h('a', {
    id: `tab-${label}`, href: change(place, values), 'aria-current': isShown ? 'true' : null,
  }, label);
  return h('div', {class: 'tabs'},
    tab('Value', {with: ''}, !other),
    tab('Difference', {rev: revision, with: other ?? revision - 1, as: ''}, Boolean(other)),
    other && h('span', {class: 'compare'},
      h('label', {for: 'with'}, 'from'), chooser(place, 'with', rows, other),
      h('label', {for: 'rev'}, 'to'), chooser(place, 'rev', rows, revision)));
}

/**
 * Chooses one of the revisions. One between them has the state of the one before it. Others are on
 * another page, or before the key's first change.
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
    return revealed === key && notice('', 'Secret values are shown. The server has logged it.');
  }
  return notice('', h('p', {}, 'This is a secret. Its values are hidden',
    other ? ', and so are differences between them.' : '.', ' If you ask for them, the server logs your name and the key.'),
  h('p', {}, h('button', {type: 'button', id: 'reveal', click: () => {
    revealed = key;
    reload();
  }}, 'Show the values')));
}

function whole({place, key, shown, deleted, revision, millis, signal}, as) {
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
    h('dl', {class: 'facts'},
      fact('Size', size(row.value_bytes ?? 0)),
      fact('Revision', number(row.kv.mod_revision)),
      fact('Changes', number(row.kv.version ?? 0)),
      fact('Created at revision', number(row.kv.create_revision ?? 0)),
      Number(row.kv.lease ?? 0) !== 0 && fact('Lease', BigInt.asUintN(64, BigInt(row.kv.lease)).toString(16))),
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
    deleted && shown.text.startsWith('apiVersion: ') && undelete(
      {key: btoa(key), at: {revision: String(revision - 1)}}, name, revision - 1, 'were deleted here', signal),
  ];
}

/** Whether a text is what the server writes for so many bytes that aren't text. */
function isHex(text, bytes) {
  return text !== '' && text.length === 2 * bytes && !/[^0-9a-f]/.test(text);
}

function fact(name, value) {
  return h('div', {}, h('dt', {}, name), h('dd', {}, value));
}

function timeline({place, rows, revision}, answer, other) {
  return h('section', {class: 'timeline', 'aria-labelledby': 'revisions'},
    h('h2', {id: 'revisions'}, 'Changes'),
    h('ol', {}, rows.map(row => {
      const own = Number(row.kv.mod_revision);
      const kind = row.deleted ? 'deleted' : Number(row.kv.version) === 1 ? 'created' : 'changed';
      return h('li', {class: kind},
        h('a', {
          id: `revision-${own}`,
          href: change(place, {rev: own, with: other ? own - 1 : ''}),
          'aria-current': own === revision ? 'true' : null,
        },
        h('strong', {}, kind), ' ', timeText(row.time_ms, 'ago'),
        h('small', {}, Number(row.time_ms) ? time(row.time_ms) + ' · ' : '', `revision ${own}`)));
    })),
    answer.more && h('a', {class: 'button', href: change(place, {page: answer.before_revision, rev: revision})}, 'Older changes'),
    place.values.page && h('a', {class: 'button', href: change(place, {page: ''})}, 'Newest changes'),
    !answer.more && rows.length > 0 && !rows.some(row => row.kv.version === '1') &&
      h('p', {class: 'quiet'}, 'The history has no older changes of this key.'));
}
