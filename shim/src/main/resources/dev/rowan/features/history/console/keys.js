// Lists the keys under a prefix, one page at a time.

import {call, moment} from './api.js';
import {show} from './bytes.js';
import {h, timeText} from './elements.js';
import {count, number, size} from './format.js';
import {noteOldest} from './moment.js';
import {hasObjects, keyCells, keyHeads} from './rows.js';
import {undelete} from './undelete.js';
import {heading, isFiltered, keyLink, narrowing, pages, range, scopeForm, searchOn} from './scope.js';

const PAGE = 100;

export async function keys(place, signal) {
  const {below = '', from, at} = place.values;
  const wanted = range(place);
  const ask = page => call('history/range', {
    ...wanted, ...(page.from && {key: btoa(page.from)}), at: moment(at), limit: PAGE,
  }, signal);
  const next = answer => answer.more && {from: atob(answer.next_key)};
  const [answer, total] = await Promise.all([ask({from}), countNow(place, wanted, signal)]);
  noteOldest(answer);
  const rows = answer.rows ?? [];
  const nothing = from ? 'There are no more such keys.' : 'There are no such keys.';
  return {
    title: `Keys ${show(below)}`,
    shown: answer.at,
    content: [
      heading(place, 'Keys'),
      scopeForm(place),
      at && rows.length > 0 && missingNow(() => undelete({...wanted, at: moment(at)}, place.values.namespace || below, at, signal, narrowing(place))),
      rows.length === 0 && answer.more
        ? searchOn(place, next(answer), ask, next, nothing)
        : h('p', {class: 'quiet', id: 'summary'}, rows.length > 0 ? summary(rows, answer, total, from) : nothing),
      rows.length > 0 && table(place, rows),
      pages(place, from && {from: ''}, rows.length > 0 && next(answer)),
    ],
  };
}

/**
 * Returns a collapsed panel that is built only when the user opens it, because building it reads all values.
 */
function missingNow(panel) {
  const more = h('details', {class: 'more', toggle: () => more.childElementCount === 1 && more.append(panel())},
    h('summary', {}, 'Bring back the objects that are missing now'));
  return more;
}

/** Returns the number of keys, or null if the server can't count them without reading them. */
async function countNow(place, wanted, signal) {
  if (place.values.at || isFiltered(place)) {
    return null;
  }
  const answer = await call('kv/range', {...wanted, count_only: true}, signal);
  return Number(answer.count ?? 0);
}

function summary(rows, answer, total, from) {
  const all = total ?? (answer.more || from ? null : rows.length);
  const part = answer.more || from ? `${count(rows.length, 'key')} on this page` : '';
  return [all === null ? '' : count(all, 'key'), part].filter(Boolean).join(' · ');
}

function table(place, rows) {
  const asObjects = hasObjects(rows.map(row => atob(row.kv.key)));
  return h('table', {class: 'list stacked'},
    h('thead', {}, h('tr', {},
      keyHeads(asObjects),
      h('th', {class: 'number'}, 'Size'),
      h('th', {}, 'Last change'),
      h('th', {class: 'number wide', title: 'Changes since the key was created'}, 'Changes'))),
    h('tbody', {}, rows.map(row => {
      const key = atob(row.kv.key);
      return h('tr', {},
        keyCells(place, key, keyLink(place, key), asObjects),
        h('td', {class: 'number'}, size(row.value_bytes ?? 0)),
        h('td', {}, timeText(row.time_ms, 'ago')),
        h('td', {class: 'number wide'}, number(row.kv.version ?? 0)));
    })));
}
