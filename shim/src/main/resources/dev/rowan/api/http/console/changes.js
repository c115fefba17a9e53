// What changed below a prefix between two moments, and what was deleted.

import {OUT_OF_RANGE, call, moment} from './api.js';
import {show} from './bytes.js';
import {h, keyText, momentText, notice, timeText} from './elements.js';
import {count, size} from './format.js';
import {noteOldest, sinceField} from './moment.js';
import {sameKeys} from './place.js';
import {heading, keyLink, pages, range, scopeForm, searchOn} from './scope.js';
import {undelete} from './undelete.js';

const PAGE = 100;

export async function changes(place, signal) {
  return list(place, signal, false);
}

export async function deletions(place, signal) {
  return list(place, signal, true);
}

async function list(place, signal, deletionsOnly) {
  const {below = '', at, page = ''} = place.values;
  const wanted = range(place);
  let {since} = place.values;
  const ask = ({page: after}) => {
    const [beforeRevision, ...beforeKey] = after.split(':');
    return call('history/changes', {
      ...wanted, since: moment(since), until: moment(at), limit: PAGE, deletions_only: deletionsOnly,
      ...(after && {before_revision: beforeRevision, before_key: btoa(beforeKey.join(':'))}),
    }, signal);
  };
  const next = found => found.more && {page: `${found.before_revision}:${atob(found.before_key ?? '')}`};
  let answer;
  try {
    answer = await ask({page});
  } catch (error) {
    if (!since || error.code !== OUT_OF_RANGE) {
      throw error;
    }
    // The history begins later, or has no times then. So these are all changes that it has.
    since = '';
    answer = await ask({page});
  }
  noteOldest(answer);
  const rows = answer.rows ?? [];
  const nothing = `Nothing ${page ? 'else ' : ''}was ${deletionsOnly ? 'deleted' : 'changed'} in this time.`;
  return {
    title: `${deletionsOnly ? 'Deleted' : 'Changes'} ${show(below)}`,
    shown: at && moment(at),
    content: [
      heading(place, deletionsOnly ? 'Deleted' : 'Changes'),
      scopeForm(place, sinceField(place)),
      deletionsOnly && rows.length > 0 && undelete(
        {...wanted, deleted_since: moment(since) ?? {}, at: moment(at)},
        place.values.namespace || below, since || at || String(answer.header.revision),
        ['were deleted', since && ` since ${momentText(since)}`, at && ` up to ${momentText(at)}`,
          ' and are missing now, as they were last'], signal),
      place.values.since && !since && notice('', `The history does not know all changes since ${momentText(place.values.since)}. These are those that it has.`),
      rows.length === 0 && answer.more
        ? searchOn(place, next(answer), ask, next, nothing)
        : h('p', {class: 'quiet', id: 'summary'}, rows.length > 0
          ? `${count(rows.length, deletionsOnly ? 'deletion' : 'change')}${answer.more || page ? ' on this page' : ''}, newest first`
          : nothing),
      rows.length > 0 && table(place, rows, deletionsOnly),
      pages(place, page && {page: ''}, rows.length > 0 && next(answer)),
    ],
  };
}

function table(place, rows, deletionsOnly) {
  return h('table', {class: 'list'},
    h('thead', {}, h('tr', {},
      h('th', {}, 'Time'),
      !deletionsOnly && h('th', {}, 'Change'),
      h('th', {}, 'Key'),
      h('th', {class: 'number wide'}, 'Size'),
      deletionsOnly && h('th', {}, 'Keys'))),
    h('tbody', {}, rows.map(row => {
      const key = atob(row.kv.key);
      const revision = Number(row.kv.mod_revision);
      const kind = row.deleted ? 'deleted' : Number(row.kv.version) === 1 ? 'created' : 'changed';
      const target = {rev: revision, with: kind === 'changed' ? revision - 1 : ''};
      return h('tr', {},
        h('td', {class: 'time'}, timeText(row.time_ms, 'short')),
        !deletionsOnly && h('td', {}, h('span', {class: `kind ${kind}`}, kind)),
        h('td', {class: 'main'}, h('a', {href: keyLink(place, key, target)}, keyText(key, place.values.below))),
        h('td', {class: 'number wide'}, size(row.value_bytes ?? 0)),
        deletionsOnly && h('td', {class: 'time'},
          h('a', {href: sameKeys({...place, values: {...place.values, at: revision - 1}}, 'keys'), 'aria-label': `The keys just before this deletion, at revision ${revision - 1}`}, 'just before')));
    })));
}

