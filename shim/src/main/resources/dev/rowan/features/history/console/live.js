// Shows the changes under a prefix as they happen.

import {Failure, stream} from './api.js';
import {below, show} from './bytes.js';
import {h, notice, problem, timeText} from './elements.js';
import {explain, timeOf, whatChanged} from './explain.js';
import {count, size} from './format.js';
import {reload, sameKeys} from './place.js';
import {keyCells, keyHeads, timeHead} from './rows.js';
import {heading, isKubernetes, keyLink, noiseField, passes, quietRange, scopeForm} from './scope.js';

const ROWS_MAX = 200;
const RETRY_MS = 2000;

/** The delay between requests for explanations, and the maximum number of rows per request. */
const EXPLAIN_MS = 500;
const EXPLAINED_MAX = 50;

export async function live(place, signal) {
  const status = h('p', {class: 'quiet', id: 'summary', role: 'status'}, 'Connecting…');
  const body = h('tbody', {});
  const error = h('div', {});
  const view = {
    place, status, body, error, waiting: [], seen: 0, paused: false, next: 0, drawn: false, unexplained: [],
    connected: false, connection: null, replayedThrough: 0,
  };
  const created = new Promise(resolve => { view.created = resolve; });
  const pause = h('button', {type: 'button', id: 'pause', 'aria-pressed': 'false', click: () => {
    view.paused = !view.paused;
    pause.textContent = view.paused ? 'Continue' : 'Pause';
    pause.setAttribute('aria-pressed', view.paused);
    draw(view);
  }}, 'Pause');
  const clear = h('button', {type: 'button', click: () => {
    view.waiting = [];
    body.replaceChildren();
  }}, 'Clear');
  const watching = follow(view, signal);
  // If the first watch is rejected, the whole view fails, so that the user can be prompted to log in.
  await Promise.race([watching, created]);
  keepExplaining(view, signal);
  watching.catch(failure => {
    if (signal.aborted) {
      return;
    }
    if (failure.needsLogin) {
      reload();
    } else {
      view.ended = true;
      draw(view);
      error.replaceChildren(problem(failure, reload));
    }
  });
  return {
    title: `Live ${show(place.values.below ?? '')}`,
    // The stream of a frozen server, or over a broken network, stays open without any message.
    update: ({failure}) => failure?.isAway && view.connection.abort(),
    content: [
      heading(place, 'Live'),
      scopeForm(place, noiseField(place)),
      h('div', {class: 'field buttons'}, pause, clear),
      place.values.at && notice('', 'The live view shows current changes, regardless of the selected time.'),
      status, error,
      h('table', {class: 'list stacked'},
        h('thead', {}, h('tr', {}, timeHead(), h('th', {}, 'Change'), keyHeads(isKubernetes(place)), h('th', {class: 'number'}, 'Size'),
          h('th', {}, 'Details and author'))),
        body),
    ],
  };
}

/**
 * Keeps fetching explanations for the newest rows. During a flood of events, older rows get no explanation.
 */
async function keepExplaining(view, signal) {
  while (!signal.aborted) {
    const lines = view.unexplained.splice(0).reverse();
    await explain(quietRange(view.place), lines.map(line => line.row), signal,
      () => lines.forEach(line => {
        line.element.firstChild.replaceChildren(timeText(line.time || timeOf(line.row), 'short'));
        line.element.lastChild.replaceChildren(whatChanged(line.row));
      }));
    await new Promise(resolve => setTimeout(resolve, EXPLAIN_MS));
  }
}

/** Watches until the user leaves the view, and reconnects if the server becomes unavailable. */
async function follow(view, signal) {
  while (!signal.aborted) {
    view.connection = new AbortController();
    try {
      await watch(view, AbortSignal.any([signal, view.connection.signal]));
    } catch (error) {
      if (!(error.isAway || view.connection.signal.aborted) || view.next === 0) {
        throw error;
      }
    }
    view.connected = false;
    draw(view);
    await new Promise(resolve => setTimeout(resolve, RETRY_MS));
  }
}

async function watch(view, signal) {
  const {below: prefix = ''} = view.place.values;
  const request = {...below(prefix), ...(view.next > 0 && {start_revision: view.next})};
  for await (const message of stream('watch', {create_request: request}, signal)) {
    if (Number(message.compact_revision) > 0) {
      view.next = Number(message.compact_revision);
      view.error.replaceChildren(notice('bad',
        `Changes before revision ${view.next} may be missing here, because they were compacted before they arrived. `,
        h('a', {href: sameKeys(view.place, 'changes')}, 'Look for them in the history')));
      return;
    }
    if (message.canceled) {
      throw new Failure(0, message.cancel_reason || 'the server canceled the watch');
    }
    if (message.created) {
      view.connected = true;
      view.replayedThrough = Number(message.header.revision);
      view.created();
    }
    const events = message.events ?? [];
    // While past events are being sent, the header already contains the store's current revision.
    view.next = events.length > 0
      ? Number(events.at(-1).kv.mod_revision) + 1
      : view.next || Number(message.header.revision) + 1;
    for (const event of events) {
      const key = atob(event.kv.key);
      if (passes(view.place, key)) {
        view.seen++;
        const revision = Number(event.kv.mod_revision);
        // The value is dropped here, because the list doesn't show it. Only the history knows the time of a
        // change that happened while the page was disconnected.
        view.waiting.push({
          key, revision, time: revision > view.replayedThrough ? Date.now() : 0, deleted: event.type === 'DELETE',
          version: event.kv.version, bytes: atob(event.kv.value ?? '').length,
        });
      }
    }
    view.waiting.splice(0, view.waiting.length - ROWS_MAX);
    if (!view.drawn) {
      // Draw at most once per frame, because thousands of events may arrive each second.
      view.drawn = true;
      requestAnimationFrame(() => {
        view.drawn = false;
        draw(view);
      });
    }
  }
}

function state({ended, connected, paused, waiting, seen}) {
  return ended ? 'The watch has ended.'
    : !connected ? 'The connection was lost. Trying again…'
      : paused ? `Paused. ${count(waiting.length, 'newer change')}${waiting.length === ROWS_MAX ? ' or more' : ''}.`
        : seen === 0 ? 'Watching. Changes appear here as they happen.' : `Watching. ${count(seen, 'change')} so far.`;
}

function draw(view) {
  view.status.textContent = state(view);
  if (view.paused) {
    return;
  }
  const lines = view.waiting.map(event => row(view.place, event));
  view.unexplained = [...view.unexplained, ...view.waiting.map((event, i) => ({
    row: {kv: {key: btoa(event.key), mod_revision: String(event.revision)}, deleted: event.deleted},
    time: event.time, element: lines[i],
  }))].slice(-EXPLAINED_MAX);
  view.body.prepend(...lines.reverse());
  view.waiting = [];
  while (view.body.rows.length > ROWS_MAX) {
    view.body.lastChild.remove();
  }
}

function row(place, event) {
  const kind = event.deleted ? 'deleted' : event.version === '1' ? 'created' : 'changed';
  const target = {rev: event.revision, with: kind === 'changed' ? event.revision - 1 : '', at: ''};
  return h('tr', {},
    h('td', {class: 'time'}, timeText(event.time, 'short')),
    h('td', {}, h('span', {class: `kind ${kind}`}, kind)),
    keyCells(place, event.key, keyLink(place, event.key, target), isKubernetes(place)),
    h('td', {class: 'number'}, event.deleted ? '' : size(event.bytes)),
    h('td', {class: 'told'}));
}
