// Renders the view that the URL selects, and the elements that all views share. A view returns its `title` and
// `content`, and may have an `update` function, which receives the result of each heartbeat.

import {call, isRevision, logout, user} from './api.js';
import {changes} from './changes.js';
import {flat, h, keepFocus, problem} from './elements.js';
import {check, keepChecking} from './heartbeat.js';
import {incident, incidents} from './incidents.js';
import {keys} from './keys.js';
import {live} from './live.js';
import {loginForm} from './login.js';
import {momentButton, pastSign} from './moment.js';
import {hideSecrets, object} from './object.js';
import {change, link, parse, reload, replace, sameKeys} from './place.js';
import {ownPrefixes} from './roles.js';
import {scopeForm} from './scope.js';
import {store} from './store.js';

const VIEWS = {
  '': {label: 'Store', show: store},
  keys: {label: 'Keys', show: keys},
  changes: {label: 'Changes', show: changes},
  deleted: {label: 'Deleted', show: incidents},
  live: {label: 'Live', show: live},
  key: {show: object},
  incident: {show: incident},
};

/** The delay after which users notice that a page is loading. */
const SLOW_MS = 250;

const main = document.getElementById('main');

/** The scroll position of each page, indexed by URL. */
const scrolled = new Map();

let current = {url: '', calls: new AbortController()};
let clicked = false;

async function render() {
  scrolled.set(current.url, scrollY);
  current.calls.abort();
  const url = location.hash;
  const isNew = url !== current.url;
  const calls = new AbortController();
  current = {url, calls};
  const place = parse(url);
  const view = VIEWS[place.view] ?? VIEWS[''];
  if (view !== VIEWS.key) {
    hideSecrets();
  }
  const slow = setTimeout(() => main.classList.add('slow'), SLOW_MS);
  let page;
  try {
    page = await view.show(place, calls.signal);
    page.shown = await withTime(place, page.shown, calls.signal);
  } catch (error) {
    if (calls.signal.aborted) {
      return;
    }
    const own = view.label && !place.values.below && /permission denied/.test(error.message)
      && (await ownPrefixes().catch(() => []))[0];
    if (own && !calls.signal.aborted) {
      // Redirect a user with restricted access to the first prefix that they can read.
      replace(change(place, {below: own}));
      return;
    }
    if (error.needsLogin) {
      // Hide the secrets, because a different user may log in next.
      hideSecrets();
    }
    page = error.needsLogin ? loginForm(error, render) : {
      title: 'Error',
      update: ({failure, status}) => error.isAway && !failure?.isAway && !status?.unavailable && reload(),
      content: [
        h('h1', {tabindex: -1, id: 'title'}, view.label ?? 'Key'),
        // Keep the filter form, because the user may have access to other keys.
        view.label && place.view && scopeForm(place),
        problem(error, render),
      ],
    };
  } finally {
    clearTimeout(slow);
  }
  if (!calls.signal.aborted) {
    main.classList.remove('slow');
    frame(place, page);
    current.update = page.update;
    check(calls.signal);
    const stays = swap(page);
    if (isNew && !stays) {
      scrollTo(0, clicked ? 0 : scrolled.get(url) ?? 0);
    }
    clicked = false;
  }
}

/** Returns the point in time that a page shows. For a revision, adds the timestamp if the server knows it. */
async function withTime({values: {at, key, below}}, shown, signal) {
  if (Number(shown?.time_ms) || !isRevision(at)) {
    return shown;
  }
  const request = {key: btoa(key || below || '/'), at: {revision: at}, limit: 1};
  return (await call('history/range', request, signal).catch(() => ({}))).at ?? shown;
}

/** Updates the elements around the view: the title, navigation, toolbar and banner. */
function frame(place, page) {
  document.title = `${page.title} · Rowan`;
  document.documentElement.classList.toggle('in-past', Boolean(place.values.at));
  document.getElementById('brand').href = link(place, '');
  document.getElementById('views').replaceChildren(...Object.entries(VIEWS)
    .filter(([, view]) => view.label)
    .map(([name, view]) => h('a', {
      href: name === '' ? link(place, '') : sameKeys(place, name),
      'aria-current': name === place.view ? 'page' : null,
    }, view.label)));
  keepFocus(() => document.getElementById('tools').replaceChildren(
    momentButton(place),
    h('button', {type: 'button', id: 'refresh', click: render, 'aria-label': 'Refresh', title: 'Refresh'}, '↻'),
    ...user() ? [h('button', {type: 'button', id: 'logout', click: () => { logout(); hideSecrets(); render(); }, title: `Logged in as ${user()}`}, 'Log out')] : []));
  document.getElementById('past').replaceChildren(...flat(pastSign(place, page.shown)));
}

/**
 * Replaces the view, and returns whether the focused control has a counterpart in the new view. If so, the
 * user can keep typing and the scroll position is preserved. Otherwise the new title gets the focus.
 */
function swap(page) {
  const wasInView = main.contains(document.activeElement);
  const moved = keepFocus(() => main.replaceChildren(...flat(page.content)));
  if (page.focus) {
    page.focus.focus();
  } else if ((clicked || wasInView) && !moved) {
    document.getElementById('title')?.focus({preventScroll: true});
  }
  return moved && document.activeElement.id !== 'title';
}

addEventListener('hashchange', render);
addEventListener('click', event => {
  const target = event.target.closest('a[href^="#"]');
  clicked = Boolean(target);
  if (target && target.getAttribute('href') === location.hash) {
    // The browser ignores a link to the current URL, but the store may have changed, so render the view
    // again.
    render();
  }
});
document.getElementById('skip').addEventListener('click', () => main.focus());
history.scrollRestoration = 'manual';
render();
keepChecking(async (result, signal) => current.update?.(result, signal));
