// The chart of writes over time. Clicking a bar selects that point in time.

import {call, isRevision} from './api.js';
import {h, timeText} from './elements.js';
import {count, size, time, zone} from './format.js';

/** The factor by which each zoom step changes the chart's time span. */
const ZOOM = 8;

/**
 * Builds the chart, which is empty if the store has no timestamps. The server counts writes to all keys, so
 * the chart has a `mark(times, kind)` method to colour the bars that contain the current view's rows.
 *
 * @param at the selected point in time, in URL format
 * @param go called with the timestamp of the clicked bar
 */
export async function activity(at, go, signal) {
  const chart = h('figure', {class: 'activity'});
  let marks = {times: []};
  const colour = () => chart.querySelectorAll('.bars button').forEach(bar => {
    const [from, to] = [Number(bar.dataset.from), Number(bar.dataset.to)];
    bar.className = marks.times.some(each => each > from && each <= to) ? marks.kind : '';
    chart.querySelector('.legend').textContent = marks.kind ? 'Writes over time. Coloured bars contain the entries below.' : 'Writes over time';
  });
  chart.mark = (times, kind) => {
    marks = {times: times.map(Number), kind};
    colour();
  };
  const load = async (request, pressed) => {
    const answer = await call('history/activity', request, signal).catch(() => ({}));
    if (answer.moments) {
      chart.replaceChildren(...drawing(answer, at, go, load));
      chart.querySelector(`[data-zoom=${pressed}]`)?.focus();
      colour();
    }
  };
  await load({});
  return chart;
}

function drawing({moments, oldest, bytes = 0}, at, go, load) {
  const steps = moments.slice(1).map((end, i) => ({
    from: Number(moments[i].time_ms), to: Number(end.time_ms), revision: Number(end.revision),
    writes: end.revision - moments[i].revision,
  }));
  const [first, last] = [steps[0], steps.at(-1)];
  const chosen = at && steps.find(step => isRevision(at) ? step.revision >= Number(at) : step.to >= Date.parse(at));
  const most = Math.max(1, ...steps.map(step => step.writes));
  const bars = steps.map(step => {
    const label = `${count(step.writes, 'write')} up to ${time(step.to)}`;
    const fill = h('span');
    // The square root keeps small counts visible next to a burst.
    fill.style.height = `${100 * Math.sqrt(step.writes / most)}%`;
    return h('button', {
      type: 'button', title: label, 'aria-label': label, 'aria-current': step === chosen ? 'true' : null,
      'data-from': step === first ? 0 : step.from, 'data-to': step.to,
      tabindex: step === (chosen || last) ? 0 : -1, click: () => go(new Date(step.to).toISOString()),
    }, fill);
  });
  const zoom = (direction, label, factor) => h('button', {type: 'button', class: 'small', 'data-zoom': direction, click: () => {
    const middle = (chosen || last).to;
    const half = Math.round(Math.max(30000, (last.to - first.from) * factor / 2));
    load({since_ms: String(Math.max(1, middle - half)), until_ms: String(middle + half)}, direction);
  }}, label);
  return [
    h('div', {class: 'bars', role: 'group', 'aria-label': 'Writes over time. Each bar selects a point in time.', keydown: move}, bars),
    h('div', {class: 'axis quiet'}, timeText(first.from, 'short'), h('span', {class: 'legend'}), timeText(last.to, 'short')),
    h('figcaption', {},
      h('span', {class: 'quiet'}, 'The history begins ', timeText(oldest.time_ms, 'exact'), ` ${zone()}`,
        Number(bytes) > 0 && `, and uses ${size(bytes)} in addition to the store`, '.'),
      zoom('in', 'Zoom in', 1 / ZOOM), zoom('out', 'Zoom out', ZOOM)),
  ];
}

function move(event) {
  const next = {ArrowLeft: event.target.previousSibling, ArrowRight: event.target.nextSibling}[event.key];
  next?.focus();
}
