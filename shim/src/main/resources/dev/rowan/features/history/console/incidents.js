// Lists deletions, grouped into incidents. An incident is a deleted namespace with its objects, or a set of
// keys that were deleted together.

import {isRevision, moment} from './api.js';
import {show} from './bytes.js';
import {chart, firstPage, nextPage} from './changes.js';
import {flat, h, keyText, notice, problem, timeText} from './elements.js';
import {count, size} from './format.js';
import {objectOf} from './kubernetes.js';
import {sinceField} from './moment.js';
import {link, reload} from './place.js';
import {hasObjects, keyCells, keyHeads, timeHead} from './rows.js';
import {heading, keyLink, narrowing, noiseField, pages, range, scopeForm} from './scope.js';
import {putBack, undelete} from './undelete.js';

/** The number of deletions to fetch in the first request, which the view waits for, and in later requests. */
const FIRST_ROWS = 100;
const ROWS = 500;

/** The view keeps fetching until it has this many incidents or deletions. */
const INCIDENTS_MAX = 100;
const DELETIONS_MAX = 20000;

/** The maximum gap between two deletions in one incident. Without timestamps, it is measured in revisions. */
const PAUSE_MS = 10000;
const PAUSE_REVISIONS = 50;

export async function incidents(place, signal) {
  const {below = '', at, page = ''} = place.values;
  const fields = {deletions_only: true, explain: true};
  const [{answer, remark}, writes] = await Promise.all([firstPage(place, {...fields, limit: FIRST_ROWS}, signal), chart(place, signal)]);
  const found = nothingFound(place);
  const list = h('div', {});
  const readOn = async () => {
    for (let last = answer; ;) {
      (last.rows ?? []).forEach(row => add(found, row, below));
      const next = nextPage(last);
      const goesOn = next && found.all.length < INCIDENTS_MAX && found.read < DELETIONS_MAX;
      writes.mark(found.all.map(each => each.millis), 'deleted');
      list.replaceChildren(...flat([
        h('p', {class: 'quiet', id: 'summary'}, summary(found, page, next, goesOn)),
        found.all.length > 0 && table(place, found.all),
        !goesOn && pages(place, page && {page: ''}, next),
      ]));
      if (!goesOn) {
        return;
      }
      last = (await firstPage({...place, values: {...place.values, ...next}}, {...fields, limit: ROWS}, signal)).answer;
    }
  };
  readOn().catch(error => {
    if (error.needsLogin) {
      reload();
    } else if (!signal.aborted) {
      list.append(problem(error, reload));
    }
  });
  return {
    title: `Deleted ${show(below)}`,
    shown: at && moment(at),
    content: [heading(place, 'Deleted'), writes, scopeForm(place, sinceField(place), noiseField(place, 'Objects that Kubernetes generates')), remark, list],
  };
}

function nothingFound(place) {
  return {all: [], open: new Map(), generated: new Map(), deletions: 0, read: 0, hidesGenerated: !place.values.noise};
}

/**
 * Renders the most recent incidents for use in another view. The result is empty if there are none or the
 * user isn't allowed to see them.
 */
export async function recentIncidents(place, most, signal) {
  const everywhere = {view: 'deleted', values: {at: place.values.at}};
  const found = nothingFound(everywhere);
  const page = await firstPage(everywhere, {deletions_only: true, explain: true, limit: FIRST_ROWS}, signal).catch(() => null);
  (page?.answer.rows ?? []).forEach(row => add(found, row, ''));
  const newest = found.all.slice(0, most);
  return newest.length === 0 ? [] : [
    h('h2', {}, 'Recently deleted'),
    h('ul', {class: 'recent'}, newest.map(each => h('li', {},
      h('a', {href: link(everywhere, 'deleted')}, titleOf(each, !page.answer.more)), ' ',
      h('span', {class: 'quiet'}, Number(each.millis) > 0 && timeText(each.millis, 'ago'))))),
  ];
}

function summary({all, deletions}, page, next, goesOn) {
  if (all.length === 0) {
    return goesOn ? 'Nothing so far. Still searching …' : `Nothing ${page ? 'else ' : ''}was deleted in this period.`;
  }
  return `${count(deletions, 'deletion')} in ${count(all.length, 'incident')}, newest first`
    + (goesOn ? '. Still counting …' : next ? '. The oldest incidents may continue on the next page.' : '');
}

/** Adds a deletion to its incident. Deletions must be added from newest to oldest. */
function add(found, row, below) {
  const key = atob(row.kv.key);
  const object = objectOf(key);
  const before = Number(row.explanation?.before_namespace_deletion ?? 0);
  const [revision, millis] = [Number(row.kv.mod_revision), Number(row.time_ms ?? 0)];
  // Even with a different --etcd-prefix, a key ends with the object's namespace and name.
  const namespace = before ? key.split('/').at(/\/namespaces\/[^/]+$/.test(key) ? -1 : -2) : object?.namespace;
  const folder = namespace ? '' : object?.folder ?? /^\/?[^/]*\/?/.exec(key)[0];
  const id = JSON.stringify([before, namespace, folder]);
  const isNear = later => millis ? later.millis - millis <= PAUSE_MS : later.first - revision <= PAUSE_REVISIONS;
  const generated = (found.generated.get(id) ?? []).filter(isNear);
  found.read++;
  if (found.hidesGenerated && row.explanation?.generated) {
    // These deletions may be the consequence of an incident, and that incident's manifests may need them.
    found.generated.set(id, generated.at(-1)?.millis === millis && millis ? generated : [...generated, {first: revision, millis}]);
    return;
  }
  let incident = found.open.get(id);
  if (!incident || (!isNear(incident) && !before)) {
    incident = {
      namespace, isWhole: before > 0, below: folder.startsWith(below) ? folder : below, key, object,
      last: generated[0]?.first ?? revision, lastMillis: generated[0]?.millis ?? millis, deleted: new Map(), kinds: new Set(),
    };
    found.open.set(id, incident);
    found.all.push(incident);
  }
  Object.assign(incident, {first: revision, millis, before: before || revision - 1});
  incident.deleted.set(key, Boolean(row.explanation?.exists_now));
  incident.kinds.add(object?.kind);
  found.deletions++;
}

/** Returns whether an incident may have later deletions than the selected time or page includes. */
function mayContinue({values: {at, page}}, {isWhole, namespace, key, last, lastMillis}) {
  if (isWhole) {
    // Kubernetes deletes the Namespace last.
    return Boolean(at || page) && !key.endsWith(`/namespaces/${namespace}`);
  }
  const end = page ? String(parseInt(page)) : at;
  return Boolean(end) && (isRevision(end) ? end - last <= PAUSE_REVISIONS : Date.parse(end) - lastMillis <= PAUSE_MS);
}

function table(place, all) {
  return h('table', {class: 'list stacked incidents'},
    h('thead', {}, h('tr', {}, timeHead(), h('th', {}, 'Deleted'), h('th', {}, 'Now'), h('td', {colspan: 2}))),
    h('tbody', {}, all.toSorted((one, other) => other.first - one.first).map(each => {
      const scope = {below: each.below, namespace: each.namespace, text: place.values.text};
      const cut = mayContinue(place, each) ? each.last : '';
      const part = narrowing({values: {...scope, cut}});
      const back = [...each.deleted.values()].filter(Boolean).length;
      const href = link(place, 'incident', {
        ...scope, cut, noise: place.values.noise, since: each.before, until: each.last, whole: each.isWhole ? 1 : '', at: '',
      });
      return h('tr', {},
        h('td', {class: 'time'}, timeText(each.millis, 'short')),
        h('td', {class: 'main'}, h('a', {href}, titleOf(each)), part && h('small', {}, ` only ${part.keys}`)),
        h('td', {class: 'time'}, back === each.deleted.size
          ? h('span', {class: 'kind created'}, back === 1 ? 'exists again' : 'all exist again')
          : h('span', {class: 'kind deleted'}, back > 0 ? `${each.deleted.size - back} missing` : 'missing')),
        h('td', {class: 'time'}, h('a', {class: 'before', href: link(place, 'keys', {...scope, at: each.before})}, 'Just before')),
        h('td', {class: 'time'}, h('a', {class: 'button small', href}, 'Bring back')));
    })));
}

function titleOf({isWhole, namespace, below, key, object, deleted, kinds}, isCounted = true) {
  const where = namespace ? ` in ${show(namespace)}` : '';
  if (isWhole) {
    return [h('strong', {}, `namespace ${show(namespace)}`), isCounted && `, ${count(deleted.size, 'object')}`];
  }
  if (!object) {
    return deleted.size === 1 ? keyText(key) : [`${count(deleted.size, 'key')} below `, keyText(below)];
  }
  if (deleted.size === 1) {
    return `${show(object.kind)} ${show(object.name)}${where}`;
  }
  const named = [...kinds].slice(0, 4).map(show).join(', ') + (kinds.size > 4 ? ' …' : '');
  return [`${count(deleted.size, 'object')}${where}`, h('span', {class: 'quiet'}, ` (${named})`)];
}

/** Renders a single incident: how to restore the deleted keys, and the list of deletions. */
export async function incident(place, signal) {
  const {below = '', namespace = '', since, until, whole, page} = place.values;
  const {answer, remark} = await firstPage(place, {deletions_only: true, explain: true, limit: FIRST_ROWS}, signal);
  const rows = answer.rows ?? [];
  const keys = rows.map(row => atob(row.kv.key));
  const asObjects = hasObjects(keys);
  const part = narrowing(place, 'deleted');
  const title = (whole ? `Namespace ${show(namespace)} was deleted` : `Deleted ${namespace ? 'in' : 'below'} ${show(namespace || below)}`)
    + (part ? `: only ${part.keys}` : '');
  return {
    title,
    content: [
      h('h1', {tabindex: -1, id: 'title'}, title),
      rows.length > 0 && h('p', {class: 'quiet'}, !page && ['Last deletion: ', timeText(rows[0].time_ms), ' · '],
        h('a', {href: link(place, 'keys', {below, namespace, at: since})}, `Just before, at revision ${since}`)),
      remark,
      rows.length === 0 ? notice('', 'The history has no such deletions.') : [
        asObjects || namespace
          ? undelete({...range(place), deleted_since: moment(since), at: moment(until)}, namespace || below, since, signal, part)
          : putBack(keys.length === 1 && !answer.more ? keys[0] : below, since),
        h('h2', {}, 'Deletions'),
        deletions(place, rows, asObjects),
      ],
      pages(place, page && {page: ''}, nextPage(answer)),
    ],
  };
}

function deletions(place, rows, asObjects) {
  return h('table', {class: 'list stacked', id: 'deletions'},
    h('thead', {}, h('tr', {}, timeHead(), keyHeads(asObjects), h('th', {class: 'number'}, 'Size'), h('th', {}, 'Now'))),
    h('tbody', {}, rows.map(row => {
      const key = atob(row.kv.key);
      const exists = row.explanation?.exists_now;
      return h('tr', {},
        h('td', {class: 'time'}, timeText(row.time_ms, 'short')),
        keyCells(place, key, keyLink(place, key, {rev: row.kv.mod_revision}), asObjects),
        h('td', {class: 'number'}, size(row.value_bytes ?? 0)),
        h('td', {class: 'time'}, exists ? h('span', {class: 'kind created'}, 'exists again')
          : row.explanation?.generated ? h('span', {class: 'quiet'}, 'generated') : h('span', {class: 'kind deleted'}, 'missing')));
    })));
}
