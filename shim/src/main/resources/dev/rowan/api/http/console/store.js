// The overview of the store's usage, by resource and namespace.

import {call, user} from './api.js';
import {show} from './bytes.js';
import {h, keyText, notice, timeText} from './elements.js';
import {count, number, rate, size} from './format.js';
import {recentIncidents} from './incidents.js';
import {change, link} from './place.js';
import {ownPrefixes} from './roles.js';
import {scopeForm} from './scope.js';

const PARTS_MAX = 50;
const LAG_SECONDS_MAX = 5;
const INCIDENTS_MAX = 3;
/** The growth rate is shown only if the store will reach its quota within this time. */
const SHOWN_SECONDS_MAX = 30 * 86400;
const ORDERS = {keys: 'Keys', bytes: 'Size', old_bytes: 'Old revisions', writes_per_second: 'Writes/s'};

export async function store(place, signal) {
  const {open} = place.values;
  const [status, resources, parts] = await Promise.all([
    call('maintenance/status', {}, signal),
    call('history/resources', {}, signal),
    open && call('history/resources', {prefix: btoa(open)}, signal),
  ]);
  const list = resources.resources ?? [];
  const recent = h('section', {id: 'recent'});
  recentIncidents(place, INCIDENTS_MAX, signal).then(content => recent.append(...content));
  return {
    title: 'Store',
    content: [
      h('h1', {tabindex: -1, id: 'title'}, 'What fills the store'),
      figures(status, list),
      quota(place, resources.quota ?? {}),
      resources.follow && follow(resources.follow),
      resources.backup ? backup(resources.backup) : h('p', {class: 'quiet'}, 'This server has no continuous backup: --backup-url sets one up.'),
      (status.errors ?? []).map(error => notice('bad', h('strong', {}, error))),
      recent,
      list.length > 0 ? table(place, list, (parts || {}).resources ?? []) : await nothing(place),
      h('p', {class: 'quiet'},
        'Writes per second are measured over the last minute. ',
        place.values.at && 'These figures are current, regardless of the selected time.'),
    ],
  };
}

/**
 * Renders the fallback for an empty resource list. The server lists a resource only if the user can read all
 * of its keys.
 */
async function nothing(place) {
  if (user() === '') {
    return notice('', 'The store is empty.');
  }
  const own = await ownPrefixes();
  return own.length > 0 ? [
    h('h2', {}, 'Your keys'),
    h('ul', {}, own.map(prefix => h('li', {}, h('a', {href: link(place, 'keys', {below: prefix})}, keyText(prefix))))),
  ] : [
    notice('', 'Your roles do not let you read any resource in full. Enter a prefix that you have access to:'),
    scopeForm({...place, view: 'keys'}),
  ];
}

function figures(status, resources) {
  const sum = name => resources.reduce((all, each) => all + Number(each[name] ?? 0), 0);
  const used = Number(status.dbSizeInUse ?? status.dbSize ?? 0);
  const most = Number(status.dbSizeQuota ?? 0);
  const figure = (name, value, ...more) => h('div', {}, h('dt', {}, name), h('dd', {}, value, ...more));
  return h('dl', {class: 'figures'},
    figure('In use', size(used), most > 0 && [
      h('span', {class: 'quiet'}, ` of ${size(most)}`),
      h('meter', {min: 0, max: most, high: most * 0.8, value: used, 'aria-label': 'Share of the quota'}),
    ]),
    resources.length > 0 && [
      sum('keys') > 0 && figure('Keys', number(sum('keys'))),
      figure('Writes per second', rate(sum('writes_per_second'))),
    ],
    figure('Revision', number(status.header?.revision ?? 0)));
}

/**
 * Renders the quota status: the fastest-growing prefix, the prefixes whose writes are rejected, and the
 * prefixes that have a limit.
 */
function quota(place, state) {
  const figure = (name, ...value) => h('div', {}, h('dt', {}, name), h('dd', {}, value));
  const owner = ({prefix = ''}) =>
    prefix === '' ? 'other keys' : h('a', {href: link(place, 'keys', {below: atob(prefix)})}, keyText(atob(prefix)));
  const seconds = Number(state.seconds_left ?? 0);
  const refused = state.refused ?? [];
  return h('section', {id: 'quota', 'aria-label': 'Quota'},
    refused.map(each => notice('bad', h('strong', {}, 'Writes to ', owner(each), ' are refused.'),
      each.limit_bytes ? ' It has reached its limit.' : ` It has filled the store up to its reserve, and uses ${size(each.bytes)}.`,
      ' Stop the client that writes there, and delete what isn’t needed. Writes resume after the next compaction.')),
    state.full && notice('bad', h('strong', {}, 'The store is full.'), ' Only lease renewals and cleanup are accepted. Delete keys, or raise --quota-backend-bytes.'),
    state.fastest && seconds < SHOWN_SECONDS_MAX && h('dl', {class: 'figures'},
      figure('Grows fastest', owner(state.fastest)),
      figure('Growth rate', `${size(Math.round(state.bytes_per_second ?? 0))}/s`),
      seconds > 0 && figure('Time left at this rate', timeLeft(seconds))),
    state.limited && h('dl', {class: 'figures'}, state.limited.map(each => figure(owner(each),
      size(each.bytes ?? 0),
      h('span', {class: 'quiet'}, ` of ${size(each.limit_bytes)}`),
      h('meter', {min: 0, max: each.limit_bytes, high: each.limit_bytes * 0.8, value: each.bytes ?? 0, 'aria-label': 'Share of the limit'})))));
}

function timeLeft(seconds) {
  const [unit, length] = [['day', 86400], ['hour', 3600], ['minute', 60]].find(([, each]) => seconds >= 2 * each) ?? ['second', 1];
  return count(Math.round(seconds / length), unit);
}

/** Renders the status of the source that this store mirrors or has taken over from. */
function follow(state) {
  const figure = (name, value) => h('div', {}, h('dt', {}, name), h('dd', {}, value));
  const source = (state.urls ?? []).join(', ');
  const seconds = Number(state.lag_ms ?? 0) / 1000;
  const follows = state.phase === 'FOLLOWING' || state.phase === 'SWITCHING';
  return h('section', {id: 'follow', 'aria-label': 'Source'},
    h('p', {class: 'quiet'}, follows ? `This store follows ${source}, and forwards its writes there.` : `This store has taken over from ${source}.`),
    follows && h('dl', {class: 'figures'},
      figure('Behind by', `${seconds.toFixed(1)} s`),
      figure('Revisions behind', number(state.lag_revisions ?? 0))),
    state.recopying && notice('bad', h('strong', {}, 'The source is being copied again.'), ' It was compacted past the mirror’s revision. This page shows the mirror’s previous data.'),
    seconds > LAG_SECONDS_MAX && !state.recopying && notice('bad', h('strong', {}, 'The mirror has not caught up with its source.'), ' See the server’s log for the error.'),
    state.phase === 'FROZEN' && notice('bad', h('strong', {}, 'The store is frozen.'), ' Writes wait for rowan switch --follow or --force.'),
    state.source_changed && notice('bad', h('strong', {}, 'The source is still accepting writes after the switch.'), ' Stop it.'));
}

/** Renders the status of the continuous backup. Only the leader knows its lag and timestamps. */
function backup(state) {
  const figure = (name, value) => h('div', {}, h('dt', {}, name), h('dd', {}, value));
  const moment = (millis, never) => Number(millis) ? timeText(millis, 'ago') : never;
  return h('section', {id: 'backup', 'aria-label': 'Backup'},
    state.writer
      ? h('dl', {class: 'figures'},
        figure('Backup is behind by', `${number(Math.round((state.lag_ms ?? 0) / 1000))} s`),
        figure('Oldest restorable time', moment(state.oldest_ms, 'none yet')),
        figure('Last good drill', moment(state.good_drill_ms, 'none yet')))
      : h('p', {class: 'quiet'}, 'The leader writes the backup. Open its console to see the backup’s status.'),
    (state.failing ?? []).length > 0 && notice('bad',
      h('strong', {}, `The backup fails: ${state.failing.join(', ')}.`), ' See the server’s log for the error.'));
}

function table(place, resources, parts) {
  const most = name => Math.max(...resources.map(each => Number(each[name] ?? 0)));
  const {open, order = most('old_bytes') > most('bytes') ? 'old_bytes' : 'bytes'} = place.values;
  const largest = most(order);
  const sorted = list => [...list].sort((one, other) => (other[order] ?? 0) - (one[order] ?? 0));
  const row = (each, parent) => {
    const prefix = atob(each.prefix ?? '');
    const isOpen = prefix === open;
    const bar = h('span', {class: 'bar'});
    bar.style.width = `${100 * (each[order] ?? 0) / (largest || 1)}%`;
    const cell = (name, text) => h('td', {class: `number ${name === order ? 'first' : ''}`}, text);
    return h('tr', {class: parent ? 'part' : isOpen ? 'open' : ''},
      h('td', {class: 'main'},
        !parent && prefix.endsWith('/') && h('a', {
          class: 'toggle', id: 'toggle-' + prefix, 'aria-expanded': isOpen,
          'aria-label': `Parts of ${show(prefix)}`,
          href: change(place, {open: isOpen ? '' : prefix}),
        }),
        h('a', {href: link(place, 'keys', {below: prefix})},
          prefix === '' ? 'other keys' : prefix === parent ? 'others' : keyText(prefix, parent))),
      h('td', {class: 'share'}, bar),
      cell('keys', number(each.keys ?? 0)),
      cell('bytes', size(each.bytes ?? 0)),
      cell('old_bytes', size(each.old_bytes ?? 0)),
      cell('writes_per_second', rate(each.writes_per_second ?? 0)));
  };
  const heads = Object.entries(ORDERS).map(([name, label]) =>
    h('th', {class: 'number', 'aria-sort': name === order ? 'descending' : null},
      h('a', {id: 'order-' + name, href: change(place, {order: name})}, label)));
  return h('table', {class: 'list tree'},
    h('thead', {}, h('tr', {}, h('th', {}, 'Resource'), h('td', {class: 'share'}), heads)),
    h('tbody', {}, sorted(resources).map(each => [
      row(each),
      atob(each.prefix ?? '') === open && [
        sorted(parts).slice(0, PARTS_MAX).map(part => row(part, open)),
        parts.length > PARTS_MAX && h('tr', {class: 'part'},
          h('td', {colspan: 6, class: 'main quiet'}, `and ${count(parts.length - PARTS_MAX, 'other')}`)),
        parts.length === 0 && h('tr', {class: 'part'},
          h('td', {colspan: 6, class: 'main quiet'}, 'It has no parts.')),
      ],
    ])));
}
