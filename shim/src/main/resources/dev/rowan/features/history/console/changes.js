// Lists the changes under a prefix between two points in time.

import {OUT_OF_RANGE, call, moment} from './api.js';
import {activity} from './activity.js';
import {show} from './bytes.js';
import {h, momentText, notice, timeText} from './elements.js';
import {explain, isStatus, whatChanged} from './explain.js';
import {count} from './format.js';
import {noteOldest, sinceField} from './moment.js';
import {change} from './place.js';
import {hasObjects, keyCells, keyHeads, kindOfChange, timeHead} from './rows.js';
import {heading, keyLink, noiseField, pages, quietRange, scopeForm, searchOn} from './scope.js';

const PAGE = 100;

export async function changes(place, signal) {
  const {below = '', at, page = ''} = place.values;
  const [{answer, request, ask, remark}, writes] = await Promise.all([firstPage(place, {limit: PAGE}, signal), chart(place, signal)]);
  const rows = answer.rows ?? [];
  writes.mark(rows.map(row => row.time_ms), 'listed');
  const nothing = `Nothing ${page ? 'else ' : ''}was changed in this period.`;
  return {
    title: `Changes ${show(below)}`,
    shown: at && moment(at),
    content: [
      heading(place, 'Changes'),
      writes,
      scopeForm(place, sinceField(place), noiseField(place)),
      remark,
      rows.length === 0 && answer.more
        ? searchOn(place, nextPage(answer), ask, nextPage, nothing)
        : h('p', {class: 'quiet', id: 'summary'}, rows.length > 0
          ? `${count(rows.length, 'change')}${answer.more || page ? ' on this page' : ''}, newest first`
          : nothing),
      rows.length > 0 && explained(place, request, rows, signal),
      pages(place, page && {page: ''}, rows.length > 0 && nextPage(answer)),
    ],
  };
}

export function chart(place, signal) {
  return activity(place.values.at, at => { location.hash = change(place, {at, page: ''}); }, signal);
}

/**
 * Fetches the page of changes that the URL selects.
 *
 * @param fields additional request fields
 * @returns the response, its request, an `ask` function that fetches other pages, and a notice if the history
 *     doesn't go back far enough
 */
export async function firstPage(place, fields, signal) {
  const {at, until = at, page = ''} = place.values;
  let {since} = place.values;
  const requestFor = after => {
    const [beforeRevision, ...beforeKey] = after.split(':');
    return {
      ...quietRange(place), ...fields, since: moment(since), until: moment(until),
      ...(after && {before_revision: beforeRevision, before_key: btoa(beforeKey.join(':'))}),
    };
  };
  const ask = values => call('history/changes', requestFor(values.page), signal);
  let answer;
  try {
    answer = await ask({page});
  } catch (error) {
    if (!since || error.code !== OUT_OF_RANGE) {
      throw error;
    }
    // The history starts later or has no timestamps for that period, so list all retained changes instead.
    since = '';
    answer = await ask({page});
  }
  noteOldest(answer);
  const remark = Boolean(place.values.since) && !since
    && notice('', `The history does not contain all changes since ${momentText(place.values.since)}. Only the retained changes are listed.`);
  return {answer, request: requestFor(page), ask, remark};
}

/** Returns the URL parameters for the page after the given response, or false if it was the last page. */
export function nextPage(answer) {
  return Boolean(answer.more) && {page: `${answer.before_revision}:${atob(answer.before_key ?? '')}`};
}

/**
 * Builds the table and fetches its explanations asynchronously. Once they arrive, status-only changes are
 * collapsed.
 */
function explained(place, request, rows, signal) {
  const list = table(place, rows);
  const label = h('span', {});
  const tick = h('input', {type: 'checkbox', id: 'status', change: () => draw()});
  const unfold = h('p', {hidden: true}, h('label', {}, tick, label));
  const draw = () => {
    rows.forEach((row, i) => {
      const line = list.tBodies[0].rows[i];
      line.lastChild.replaceChildren(whatChanged(row));
      line.hidden = isStatus(row) && !tick.checked;
    });
    const folded = rows.filter(isStatus).length;
    label.textContent = ` Show ${count(folded, 'change')} of status`;
    unfold.hidden = folded === 0;
  };
  draw();
  explain(request, rows, signal, draw);
  return [unfold, list];
}

function table(place, rows) {
  const asObjects = hasObjects(rows.map(row => atob(row.kv.key)));
  return h('table', {class: 'list stacked'},
    h('thead', {}, h('tr', {}, timeHead(), h('th', {}, 'Change'), keyHeads(asObjects), h('th', {}, 'Details and author'))),
    h('tbody', {}, rows.map(row => {
      const key = atob(row.kv.key);
      const revision = Number(row.kv.mod_revision);
      const kind = kindOfChange(row);
      return h('tr', {},
        h('td', {class: 'time'}, timeText(row.time_ms, 'short')),
        h('td', {}, h('span', {class: `kind ${kind}`}, kind)),
        keyCells(place, key, keyLink(place, key, {rev: revision, with: kind === 'changed' ? revision - 1 : ''}), asObjects),
        h('td', {class: 'told'}));
    })));
}
