// The overview of the store: its problems, its servers, and its usage by resource and namespace.

import {Failure, call, user} from './api.js';
import {show} from './bytes.js';
import {flat, h, keyText, notice, patch, timeText} from './elements.js';
import {count, number, rate, size} from './format.js';
import {recentIncidents} from './incidents.js';
import {change, link, reload} from './place.js';
import {ownPrefixes} from './roles.js';
import {scopeForm} from './scope.js';
import {modeText, problemList, serverStatus} from './status.js';

const PARTS_MAX = 50;
const INCIDENTS_MAX = 3;
/** The growth rate is shown only if the store will be full within this time, because it reflects only recent writes. */
const SHOWN_SECONDS_MAX = 86400;
const ORDERS = {keys: 'Keys', bytes: 'Size', old_bytes: 'Old revisions', writes_per_second: 'Writes/s'};

export async function store(place, signal) {
  const recent = h('section', {id: 'recent'});
  const columns = h('div', {class: 'columns'});
  const [age, summary, contents] = [h('small', {id: 'age'}), h('div', {}), h('div', {})];
  const draw = async (status, calls) => {
    const {open} = place.values;
    // The resources need a linearizable read, which would only time out while the server is unavailable.
    // A mirror can serve that read without its source.
    const [resources, parts] = status.unavailable && !status.follow ? [] : await Promise.all([
      call('history/resources', {}, calls),
      open && call('history/resources', {prefix: btoa(open)}, calls),
    ]);
    const list = resources?.resources ?? [];
    patch(contents, !resources ? [] : flat([
      h('h2', {}, 'What fills the store'),
      list.length > 0 ? table(place, list, (parts || {}).resources ?? []) : await nothing(place),
      h('p', {class: 'quiet'},
        'Writes per second are measured over the last minute. ',
        place.values.at && 'These figures are current, regardless of the selected time.'),
    ]));
    age.replaceChildren('as of ', timeText(Date.now(), 'short'));
    patch(summary, flat([problemList(status), Boolean(status.name) && h('dl', {class: 'figures', id: 'figures'},
      usage(status, list), quota(place, status.quota ?? {}), backup(status), history(status), mirror(status.follow))]));
    patch(columns, status.name ? flat([servers(status), certificates(status), recent]) : []);
    if (resources) {
      recentIncidents(place, INCIDENTS_MAX, signal).then(content => patch(recent, content));
    }
  };
  await draw(await serverStatus(signal), signal);
  return {
    title: 'Store',
    content: [h('h1', {tabindex: -1, id: 'title'}, 'Store ', age), summary, columns, contents],
    // If an update fails, the figures keep their earlier time.
    update: async ({status, failure}, calls) => {
      if (status) {
        await draw(status, calls).catch(ignoreFailure);
      } else if (failure.needsLogin) {
        reload();
      } else {
        summary.querySelector('.notice.good')?.remove();
      }
    },
  };
}

function ignoreFailure(error) {
  if (!(error instanceof Failure)) {
    throw error;
  }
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

function figure(name, value, detail) {
  return h('div', {}, h('dt', {}, name), h('dd', {}, value, detail && h('small', {}, detail)));
}

function share(name, used, most, label) {
  return figure(name, [
    size(used),
    most > 0 && [h('span', {class: 'quiet'}, ` of ${size(most)} (${Math.round(100 * used / most)}%)`), h('meter', {min: 0, max: most, high: most * 0.8, value: used, 'aria-label': label})],
  ]);
}

function usage(status, resources) {
  const sum = name => resources.reduce((all, each) => all + Number(each[name] ?? 0), 0);
  return [
    share('In use', status.used_bytes ?? 0, Number(status.quota_bytes ?? 0), 'Share of the quota'),
    sum('keys') > 0 && figure('Keys', number(sum('keys'))),
    resources.length > 0 && figure('Writes per second', rate(sum('writes_per_second'))),
    figure('Revision', number(status.revision ?? 0)),
  ];
}

/** Renders the fastest-growing prefix, and the prefixes that have a limit. */
function quota(place, state) {
  const owner = ({prefix = ''}) =>
    prefix === '' ? 'other keys' : h('a', {href: link(place, 'keys', {below: atob(prefix)})}, keyText(atob(prefix)));
  const seconds = Number(state.seconds_left ?? 0);
  return [
    state.fastest && seconds < SHOWN_SECONDS_MAX && figure('Grows fastest', `${size(Math.round(state.bytes_per_second ?? 0))}/s`,
      [owner(state.fastest), seconds > 0 && `, full in ${duration(seconds)}`]),
    (state.limited ?? []).map(each => share(owner(each), each.bytes ?? 0, Number(each.limit_bytes), 'Share of the limit')),
  ];
}

function duration(seconds) {
  const [unit, length] = [['day', 86400], ['hour', 3600], ['minute', 60]].find(([, each]) => seconds >= 2 * each) ?? ['second', 1];
  return count(Math.floor(seconds / length), unit);
}

/** Renders the state of the continuous backup. Only the leader knows its lag and timestamps. */
function backup({backup: state}) {
  if (!state) {
    return figure('Backup', 'None', 'Set one up with --backup-url.');
  }
  if (!state.writer) {
    return figure('Backup', 'By the leader', 'Its console shows the progress.');
  }
  return !Number(state.oldest_ms) ? figure('Backup', 'Not written by this server yet', 'See rowan backup list.') : [
    figure('Backup saved', `${duration(Number(state.lag_ms ?? 0) / 1000)} ago`, ['Restorable from ', timeText(state.oldest_ms, 'exact')]),
    figure('Test restore passed', Number(state.good_drill_ms) ? timeText(state.good_drill_ms, 'ago') : 'Not yet'),
  ];
}

function history({history_retention_ms: millis, history_bytes: bytes = 0, history_shortened: shortened, history_reach_ms: reach = 0}) {
  return millis
    ? figure(shortened ? 'History shortened to' : 'History kept for', duration((shortened ? reach : millis) / 1000), `It uses ${size(bytes)}.`)
    : figure('History', 'None', 'Keep one with --history-retention.');
}

/** Renders the state of the source that this store mirrors or has taken over from. */
function mirror(state) {
  const source = state?.urls?.join(', ');
  return state && (state.phase === 'FOLLOWING' || state.phase === 'SWITCHING'
    ? figure('Mirror’s lag', `${(Number(state.lag_ms ?? 0) / 1000).toFixed(1)} s`, `${count(state.lag_revisions ?? 0, 'revision')} behind ${source}`)
    : figure('Mirror', state.phase === 'FROZEN' ? 'Frozen' : 'Taken over', `The source was ${source}.`));
}

function servers(status) {
  const role = ({unreachable, learner, joining, leader}) =>
    unreachable ? 'unreachable' : learner ? 'learner' : joining ? 'joining'
      : leader ? 'leader' : status.mode === 'QUORUM' ? 'follower' : 'running';
  const members = [...status.members ?? []].sort((one, other) => (one.name ?? '').localeCompare(other.name ?? ''));
  return h('section', {id: 'servers'},
    h('h2', {}, {QUORUM: 'Members', DATABASE: 'Instances'}[status.mode] ?? 'Server'),
    h('ul', {}, members.map(each => h('li', {},
      h('strong', {}, each.name ?? each.id), status.mode !== 'FILE' && `, ${role(each)}`,
      ' ', h('span', {class: 'quiet'}, each.client_urls?.join(', '))))),
    h('p', {class: 'quiet'}, `Rowan ${status.version}, ${modeText(status)}, cluster ${status.cluster_id}`,
      status.location && [h('br'), h('code', {}, status.location)]));
}

function certificates({certificates: all = [], time_ms: now}) {
  return all.length > 0 && h('section', {id: 'certificates'},
    h('h2', {}, 'Certificates'),
    h('ul', {}, all.map(each => {
      const seconds = (each.not_after_ms - now) / 1000;
      return h('li', {}, h('code', {}, each.flag), seconds < 0 ? ' has expired ' : ` expires in ${duration(seconds)} `,
        h('span', {class: 'quiet'}, each.subject));
    })));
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
