// Explanations of changes: which fields changed, and who changed them. The server must decode two values for
// each explanation, so lists show their rows first and fetch the explanations afterwards.

import {call} from './api.js';
import {fromText, show} from './bytes.js';
import {h} from './elements.js';
import {objectOf} from './kubernetes.js';

const KNOWN_MAX = 5000;
const DIFFERENCES_MAX = 3;

/** A cache of explanations, indexed by revision and key. */
const known = new Map();

function idOf(row) {
  return `${row.kv.mod_revision} ${row.kv.key}`;
}

/** Returns a row's explanation, or undefined if it hasn't arrived yet. */
function explanationOf(row) {
  return row.explanation ?? known.get(idOf(row));
}

/** Returns the time of a change whose explanation has arrived, if the history knows it. */
export function timeOf(row) {
  return explanationOf(row)?.time_ms;
}

/** Returns whether a change is known to affect only the object's status. */
export function isStatus(row) {
  return Boolean(explanationOf(row)?.status_only);
}

/**
 * Fetches the explanations for a page of rows, and calls `draw` after each response. If a request fails, the
 * list is left unchanged.
 *
 * @param request the request that returned the rows
 */
export async function explain(request, rows, signal, draw) {
  if (known.size > KNOWN_MAX) {
    known.clear();
  }
  let left = rows.length;
  let asked = {...request, explain: true, until: {revision: rows[0]?.kv.mod_revision}};
  while (left > 0 && !rows.every(explanationOf)) {
    const answer = await call('history/changes', {...asked, limit: left}, signal).catch(() => ({}));
    for (const row of answer.rows ?? []) {
      known.set(idOf(row), {...row.explanation, time_ms: row.time_ms});
    }
    draw();
    left = answer.more ? left - (answer.rows?.length ?? 0) : 0;
    asked = {...asked, before_revision: answer.before_revision, before_key: answer.before_key};
  }
}

/** Renders a row's changed fields and its field manager, such as "image: web:1 → web:2, by helm". */
export function whatChanged(row) {
  const {differences = [], more_differences: more = 0, manager, kind} = explanationOf(row) ?? {};
  const isObject = kind || (row.deleted && objectOf(atob(row.kv.key)));
  const shown = differences.slice(0, isStatus(row) ? 1 : DIFFERENCES_MAX);
  const others = differences.length - shown.length + Number(more);
  const parts = [
    ...shown.map(({path = '', field, text = ''}) => h('span', {title: visible(path)},
      field && [h('span', {class: 'name'}, visible((isStatus(row) ? 'status ' : '') + shortPath(path, field))), ': '], visible(text))),
    others > 0 && `${others} more`,
    manager ? h('span', {class: 'quiet'}, 'by ', visible(manager))
      : isObject && h('span', {class: 'quiet'}, 'author not recorded by Kubernetes'),
  ].filter(Boolean);
  return h('span', {class: isStatus(row) ? 'what quiet' : 'what'}, parts.map((part, i) => [i > 0 && ', ', part]));
}

/**
 * Shortens a field path to a suffix that identifies the field, such as "replicas", "limits memory", "env LOG"
 * or "env LOG value".
 */
function shortPath(path, field) {
  const start = path.lastIndexOf(field, path.endsWith(']') ? path.lastIndexOf('[') : path.length);
  const parent = /([^.[]*(?:\[[^\]]*\])?)\.$/.exec(path.slice(0, Math.max(0, start)))?.[1] ?? '';
  const own = start < 0 ? field : path.slice(start);
  const isPlain = own.endsWith(']') || ['', 'spec', 'metadata', 'status'].includes(parent);
  return (isPlain ? own : `${parent} ${own}`).replace(/\[([^\]]*)\]/g, ' $1');
}

function visible(text) {
  return show(fromText(text.replace(/\s+/g, ' ')));
}
