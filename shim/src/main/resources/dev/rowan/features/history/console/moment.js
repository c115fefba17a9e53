// Selects the point in time at which the console shows the store: the button, its dialog, and the banner that
// is displayed while viewing the past.

import {activity} from './activity.js';
import {isRevision} from './api.js';
import {field, flat, h, momentText, timeText} from './elements.js';
import {local, time, zone} from './format.js';
import {change} from './place.js';

const MINUTE = 60000;
const UNITS = {s: 1000, m: MINUTE, h: 60 * MINUTE, d: 24 * 60 * MINUTE, w: 7 * 24 * 60 * MINUTE};
const CLOCK = /^(\d{4}-\d\d-\d\d|today|yesterday)?[ t]?(?:(\d?\d:\d\d(?::\d\d)?)(?:\.\d+)? ?(z|[+-]\d\d:\d\d)?)?$/;
const AGO = [
  [5, '5 minutes ago'], [15, '15 minutes ago'], [60, '1 hour ago'],
  [6 * 60, '6 hours ago'], [24 * 60, '1 day ago'],
];

/** Returns the point in time that is the given number of minutes before `text`. Both are in URL format. */
export function before(minutes, text) {
  return inUrl(timeOf(text) - minutes * MINUTE);
}

/**
 * Returns the timestamp of a point in time from the URL, or the current time if it is empty or a revision.
 */
function timeOf(text) {
  return (!isRevision(text) && Date.parse(text)) || Date.now();
}

function inUrl(millis) {
  return new Date(millis).toISOString().replace(/\.\d+/, '');
}

/**
 * Parses a time such as "2026-12-24 03:10", "2026-12-24T03:10:00Z", "yesterday 23:30" or "2h ago" into epoch
 * milliseconds. Returns NaN for any other input.
 */
function fromLocal(value) {
  const [, amount, unit] = /^(\d{1,6}) *(s|secs?|seconds?|m|mins?|minutes?|h|hours?|d|days?|w|weeks?)(?: +ago)?$/.exec(value.trim()) ?? [];
  if (amount) {
    return Date.now() - amount * UNITS[unit[0]];
  }
  const [found, named = 'today', clock = '00:00', offset = ''] = CLOCK.exec(value.trim().toLowerCase()) ?? [];
  const today = new Date();
  const day = {today: () => local(today), yesterday: () => local(today.setDate(today.getDate() - 1))}[named]?.().slice(0, 10) ?? named;
  // The browser would turn 31 February into a day in March.
  return found && new Date(day).getUTCDate() === Number(day.slice(8))
    ? Date.parse(`${day}T${clock.replace(/^\d:/, '0$&')}${offset.toUpperCase()}`) : NaN;
}

/**
 * Returns the end of the given second. Times are shown without milliseconds, so all changes within that
 * second must be included.
 */
function endOf(value) {
  return new Date(fromLocal(value) + 999).toISOString();
}

/**
 * Returns a text field for a time. The browser's native picker would use a different format than the console.
 */
function timeInput(attributes) {
  const input = h('input', {
    class: 'when', placeholder: 'YYYY-MM-DD hh:mm:ss', autocomplete: 'off', ...attributes,
    input: () => input.setCustomValidity(Number.isNaN(fromLocal(input.value)) ? `Enter a time such as ${time(Date.now())}, or 2h ago.` : ''),
  });
  return input;
}

export function momentButton(place) {
  return h('button', {
    type: 'button', id: 'moment', class: place.values.at ? 'past' : '', 'aria-haspopup': 'dialog',
    click: () => choose(place),
  }, h('span', {class: 'wide quiet'}, 'Moment'), momentText(place.values.at));
}

/**
 * Renders the banner for viewing the past. `shown` is the point in time that the server's response refers to.
 */
export function pastSign(place, shown) {
  if (!place.values.at) {
    return [];
  }
  const known = shown && Number(shown.time_ms);
  return [h('p', {},
    h('strong', {}, 'You see the past: '),
    known
      ? [timeText(shown.time_ms), shown.revision && h('span', {class: 'quiet'}, ` · revision ${shown.revision}`)]
      : momentText(place.values.at)),
  h('a', {class: 'button', href: change(place, {at: '', from: '', page: '', rev: '', with: ''})}, 'Back to now')];
}

async function choose(place) {
  const dialog = document.getElementById('dialog');
  const go = at => {
    dialog.close();
    // Reset the pagination, because a page is valid only for one point in time.
    location.hash = change(place, {at, from: '', page: '', rev: '', with: ''});
  };
  const {at} = place.values;
  const clock = timeInput({id: 'at-time', required: true, value: time(timeOf(at))});
  const revision = h('input', {
    id: 'at-revision', inputmode: 'numeric', pattern: '[0-9]+', required: true, autocomplete: 'off',
    title: 'A number', value: isRevision(at) ? at : '',
  });
  const form = (input, value) => event => {
    event.preventDefault();
    go(value(input.value));
  };
  dialog.replaceChildren(...flat([
    h('h2', {id: 'dialog-title'}, 'Which moment do you want to see?'),
    await activity(at, go),
    h('div', {class: 'choices'},
      h('button', {type: 'button', class: at ? '' : 'chosen', click: () => go('')}, 'Now'),
      AGO.map(([minutes, label]) =>
        h('button', {type: 'button', click: () => go(before(minutes))}, label))),
    h('form', {class: 'row', submit: form(clock, endOf)},
      field('at-time', `Time (${zone()})`, clock), h('button', {}, 'Show this time')),
    h('form', {class: 'row', submit: form(revision, value => value)},
      field('at-revision', 'Revision', revision), h('button', {}, 'Show this revision')),
    oldest && h('p', {class: 'quiet', id: 'oldest'}, `The history is complete from revision ${oldest.revision} on.`),
    h('p', {class: 'end'}, h('button', {type: 'button', click: () => dialog.close()}, 'Cancel'))]));
  dialog.showModal();
}

let oldest;

/** Remembers how far back the history goes, if the response reports it. */
export function noteOldest(answer) {
  oldest = answer.oldest ?? oldest;
}

/** Returns a field for the point in time from which changes are listed. */
export function sinceField(place) {
  const {since} = place.values;
  const shown = since && !isRevision(since) ? time(Date.parse(since)) : '';
  const go = value => { location.hash = change(place, {since: value, page: ''}); };
  const apply = () => input.value && input.value !== shown && input.reportValidity() && go(inUrl(fromLocal(input.value)));
  const input = timeInput({id: 'since', value: shown, keydown: event => event.key === 'Enter' && apply()});
  return h('div', {class: 'field'},
    h('label', {for: 'since'}, isRevision(since) ? `Since revision ${since}, or since` : `Since (${zone()})`),
    h('div', {class: 'joined'}, input,
      h('button', {type: 'button', id: 'since-apply', click: apply}, 'Show'),
      since && h('button', {type: 'button', id: 'since-all', click: () => go('')}, 'All'),
      [[5, '5 min'], [60, '1 h'], [24 * 60, '1 day']].map(([minutes, label]) => h('button', {
        type: 'button', id: `since-${minutes}`, 'aria-label': `Since ${label} before`,
        click: () => go(before(minutes, place.values.at)),
      }, label))));
}
