// The server's identity and problems. `rowan status` shows the same facts from the same call.

import {call} from './api.js';
import {h, notice} from './elements.js';
import {count} from './format.js';

const UNIMPLEMENTED = 12;

/** The status that each rendering of a page has requested, so that the header and the view share one call. */
const requested = new WeakMap();

/** Returns the server's status. A version without that call yields an empty status. */
export function serverStatus(signal) {
  if (!requested.has(signal)) {
    requested.set(signal, call('diagnostics/status', {}, signal).catch(error => {
      if (error.code !== UNIMPLEMENTED) {
        throw error;
      }
      return {};
    }));
  }
  return requested.get(signal);
}

export function modeText({mode, database, members = []}) {
  return mode === 'QUORUM' ? `quorum of ${members.length}` : mode === 'DATABASE' ? `${database}, ${count(members.length, 'instance')}` : 'one file';
}

/** Renders the header's summary, which links to the Store view. */
export function identity(status, href) {
  const {name, version, problems = []} = status;
  const details = ` · ${modeText(status)} · ${version}`;
  return name && h('a', {href, title: name + details},
    h('span', {class: 'identity'}, h('strong', {}, name), details),
    problems.length > 0 && h('span', {class: 'kind deleted'}, count(problems.length, 'problem')));
}

export function problemList({name, problems = []}) {
  return h('section', {id: 'problems', 'aria-label': 'Problems'},
    name && problems.length === 0 && notice('good', 'No problems found.'),
    problems.map(each => notice('bad', h('strong', {}, each.summary), ' ', each.next_step)));
}
