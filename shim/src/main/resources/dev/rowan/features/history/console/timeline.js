// The timeline of a key. Each entry shows what changed and who changed it. Status-only changes are collapsed.

import {flat, h, timeText} from './elements.js';
import {isStatus, whatChanged} from './explain.js';
import {count, time, zone} from './format.js';
import {change} from './place.js';
import {kindOfChange} from './rows.js';

/** Returns the timeline element, and a `draw` function that updates it when explanations arrive. */
export function timeline({place, rows, revision}, answer) {
  const list = h('ol', {});
  const draw = () => {
    const focused = list.contains(document.activeElement) && document.activeElement.id;
    list.replaceChildren(...flat(runs(rows).map(run => isStatus(run[0]) ? fold(place, run, revision) : item(place, run[0], revision))));
    if (focused) {
      document.getElementById(focused)?.focus({preventScroll: true});
    }
  };
  draw();
  const element = h('section', {class: 'timeline', 'aria-labelledby': 'revisions'},
    h('h2', {id: 'revisions'}, 'Changes ', h('small', {}, zone())),
    list,
    answer.more && h('a', {class: 'button', href: change(place, {page: answer.before_revision, rev: revision})}, 'Older changes'),
    place.values.page && h('a', {class: 'button', href: change(place, {page: ''})}, 'Newest changes'),
    !answer.more && rows.length > 0 && !rows.some(row => row.kv.version === '1') &&
      h('p', {class: 'quiet'}, 'The history has no older changes to this key.'));
  return {element, draw};
}

/** Groups consecutive status-only changes. */
function runs(rows) {
  const all = [];
  for (const row of rows) {
    if (isStatus(row) && all.length > 0 && isStatus(all.at(-1)[0])) {
      all.at(-1).push(row);
    } else {
      all.push([row]);
    }
  }
  return all;
}

function fold(place, run, revision) {
  const isChosen = Boolean(place.values.rev) && run.some(row => Number(row.kv.mod_revision) === revision);
  return h('li', {class: 'status'}, h('details', {open: isChosen},
    h('summary', {}, `${count(run.length, 'change')} of status`),
    run.map(row => linkTo(place, row, revision))));
}

function item(place, row, revision) {
  return h('li', {class: kindOfChange(row)}, linkTo(place, row, revision));
}

function linkTo(place, row, revision) {
  const own = Number(row.kv.mod_revision);
  return h('a', {
    id: `revision-${own}`,
    href: change(place, {rev: own, with: place.values.with ? own - 1 : ''}),
    'aria-current': own === revision ? 'true' : null,
  },
  h('strong', {}, kindOfChange(row)), ' ', timeText(row.time_ms, 'ago'),
  whatChanged(row),
  h('small', {}, Number(row.time_ms) ? time(row.time_ms) + ' · ' : '', `revision ${own}`));
}
