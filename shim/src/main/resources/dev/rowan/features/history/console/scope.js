// Selects the keys that a view shows: by prefix, by namespace and by substring.

import {call, user} from './api.js';
import {below, fromText, show, toText} from './bytes.js';
import {h, field, problem} from './elements.js';
import {COMPACTION_KEY, NOISE, prefixOf, storedKinds} from './kubernetes.js';
import {change, link, reload, replace} from './place.js';
import {ownPrefixes} from './roles.js';

const TYPING_MS = 150;
const NAMESPACES = '/registry/namespaces/';
const SUGGESTIONS_MAX = 500;

const PHONE = matchMedia('(max-width: 40rem)');

/** Whether the user has expanded the filter form on a phone. */
let isUnfolded = false;

/** The debounce timer for typing. It is shared by all pages, because each page creates a new input field. */
let typing;

/** Returns the request fields for the keys that the URL selects. */
export function range(place) {
  const {below: prefix = '', namespace, text} = place.values;
  const filter = {
    ...(text && {containing: btoa(text), ignore_case: true}),
    ...(namespace && {namespace: toText(namespace) ?? namespace}),
  };
  return {...below(prefix), ...(isFiltered(place) && {filter})};
}

/** Like `range`, but excludes leases and events unless the user has asked for them. */
export function quietRange(place) {
  const all = range(place);
  const hidden = hiddenPrefixes(place);
  return hidden.length === 0 ? all : {...all, filter: {...all.filter, without_prefixes: hidden.map(prefix => btoa(prefix))}};
}

function hiddenPrefixes(place) {
  return place.values.noise ? [] : noiseBelow(place);
}

function noiseBelow(place) {
  const {below: prefix = ''} = place.values;
  return prefix === '' ? [...NOISE, COMPACTION_KEY] : '/registry/'.startsWith(prefix) ? NOISE : [];
}

/**
 * Returns the checkbox that includes routine changes. With a custom label, it is shown for any range of
 * Kubernetes keys.
 */
export function noiseField(place, label) {
  return (label ? isKubernetes(place) : noiseBelow(place).length > 0) && h('label', {class: 'tick'}, h('input', {
    type: 'checkbox', id: 'noise', checked: Boolean(place.values.noise),
    change: event => { location.hash = change(place, {noise: event.target.checked ? 1 : '', page: ''}); },
  }), ' ', label ?? 'Leases and events');
}

export function isFiltered(place) {
  return Boolean(place.values.namespace || place.values.text);
}

/**
 * Describes the filters that leave out part of a namespace or prefix, and links to the given view without
 * them. Returns null if there are none.
 */
export function narrowing(place, view = place.view) {
  const {below: prefix = '', namespace, text, cut} = place.values;
  const isPartOfCluster = namespace && !'/registry/'.startsWith(prefix) && !prefix.endsWith('/registry/');
  const filters = [
    isPartOfCluster && `below ${show(prefix)}`, text && `that contain "${show(text)}"`, cut && `deleted up to revision ${Number(cut)}`,
  ].filter(Boolean);
  return filters.length === 0 ? null : {
    keys: `keys ${filters.join(' ')}`,
    href: link(place, view, {below: isPartOfCluster ? '' : prefix, namespace, noise: place.values.noise, ...(cut && {at: ''})}),
  };
}

/** Returns whether a key matches the URL's filters. Used for responses that the server can't filter. */
export function passes(place, key) {
  const {namespace, text = ''} = place.values;
  const lower = bytes => (toText(bytes) ?? bytes).toLowerCase();
  return (key.includes(text) || lower(key).includes(lower(text)))
    && !hiddenPrefixes(place).some(prefix => key.startsWith(prefix))
    && (!namespace || key.endsWith('/namespaces/' + namespace) || key.split('/').at(-2) === namespace);
}

/** Renders the prefix as a heading in which each segment links to the keys under it. */
export function heading(place, title) {
  const prefix = place.values.below ?? '';
  const parts = prefix.split(/(?<=[^/]\/)/);
  let path = '';
  return h('h1', {tabindex: -1, id: 'title'}, title, ' ',
    prefix && h('span', {class: 'path'}, parts.map(part => {
      path += part;
      return [h('a', {href: change(place, {below: path, from: '', page: ''})}, show(part)), h('wbr')];
    })));
}

/** Returns the form for filtering keys. On phones, it is initially collapsed. */
export function scopeForm(place, ...more) {
  const {below: prefix = '', namespace = '', text = ''} = place.values;
  const apply = (values, how) => {
    const url = change(place, {from: '', page: '', ...values});
    how === 'typing' ? replace(url) : (location.hash = url);
  };
  const entered = input => {
    // Mark the text as unedited, so that the next page shows its own parsed value instead of carrying this
    // text over.
    input.defaultValue = input.value;
    return input.value;
  };
  const prefixes = h('datalist', {id: 'prefixes'});
  const names = h('datalist', {id: 'namespaces'});
  const form = h('form', {class: 'scope', role: 'search', submit: event => event.preventDefault()},
    field('below', 'Keys below', h('input', {
      id: 'below', class: 'code', list: 'prefixes', value: show(prefix), placeholder: 'all keys',
      autocomplete: 'off', autocapitalize: 'off', spellcheck: 'false',
      change: async event => {
        const typed = entered(event.target);
        apply({below: (/^[\w.-]+$/.test(typed) && await prefixOf(typed)) || fromText(typed)});
      },
      focus: () => suggest(prefixes, resourcePrefixes),
    }), prefixes),
    isKubernetes(place) && kindField(prefix, chosen => apply({below: chosen})),
    isKubernetes(place) && field('namespace', 'Namespace', h('input', {
      id: 'namespace', list: 'namespaces', value: show(namespace), placeholder: 'all',
      autocomplete: 'off', autocapitalize: 'off', spellcheck: 'false',
      change: event => apply({namespace: fromText(entered(event.target).trim())}),
      focus: () => suggest(names, namespaces),
    }), names),
    field('text', 'Containing', h('input', {
      id: 'text', type: 'search', value: show(text), placeholder: 'part of a key',
      autocomplete: 'off', autocapitalize: 'off', spellcheck: 'false',
      input: event => {
        clearTimeout(typing);
        const shown = location.hash;
        typing = setTimeout(() => {
          // The user may have navigated to another page in the meantime.
          if (location.hash === shown) {
            apply({text: fromText(event.target.value)}, 'typing');
          }
        }, TYPING_MS);
      },
    })),
    ...more);
  const filters = h('details', {
    class: 'filters', open: isUnfolded || !PHONE.matches, toggle: () => { isUnfolded = PHONE.matches && filters.open; },
  }, h('summary', {}, 'Filters', [namespace, text].filter(Boolean).map(each => ` · ${show(each)}`)), form);
  return filters;
}

/** The kinds that were in the store when the previous view was rendered. */
let kinds = [];

function kindField(prefix, choose) {
  const select = h('select', {id: 'kind', change: () => choose(select.value)});
  const fill = () => {
    select.replaceChildren(h('option', {value: ''}, 'all'), ...kinds.map(each =>
      h('option', {value: each.prefix, selected: prefix.startsWith(each.prefix)}, show(each.kind))));
  };
  fill();
  storedKinds().then(found => {
    if (JSON.stringify(found) !== JSON.stringify(kinds) || select.length !== found.length + 1) {
      kinds = found;
      fill();
    }
  });
  return field('kind', 'Kind', select);
}

/** Returns whether the selected keys may belong to kube-apiserver, and therefore have namespaces. */
export function isKubernetes(place) {
  const {below: prefix = '', namespace} = place.values;
  return Boolean(namespace) || prefix === '' || prefix.includes('/registry');
}

async function suggest(list, find) {
  if (list.childElementCount === 0) {
    // Errors are ignored, because suggestions are optional and the user may not have permission to list them.
    const found = await find().catch(() => []);
    list.replaceChildren(...found.map(value => h('option', {value})));
  }
}

async function resourcePrefixes() {
  const {resources = []} = await call('history/resources', {});
  const own = user() === '' ? [] : await ownPrefixes();
  return [...new Set([...own, ...resources.filter(each => each.prefix).map(each => atob(each.prefix))])].map(show);
}

async function namespaces() {
  const {rows = []} = await call('history/range', {...below(NAMESPACES), limit: SUGGESTIONS_MAX});
  return rows.map(row => show(atob(row.kv.key).slice(NAMESPACES.length)));
}

/** Renders the links to the first and the next page of a list. */
export function pages(place, first, next) {
  return (first || next) && h('nav', {class: 'pages', 'aria-label': 'Pages'},
    first && h('a', {class: 'button', href: change(place, first)}, 'First page'),
    next && h('a', {class: 'button', href: change(place, next), rel: 'next'}, 'Next page'));
}

/**
 * Searches page by page, because the server scans for only a limited time in each call, and navigates to the
 * first page with a match. Stops when the user leaves the view.
 *
 * @param values the URL parameters of the next page
 * @param ask fetches the response for the given parameters
 * @param next returns the parameters of the page after a response, or false after the last page
 * @param nothing the text to show if no page has a match
 * @returns the progress indicator
 */
export function searchOn(place, values, ask, next, nothing) {
  const progress = h('p', {class: 'quiet', id: 'summary'});
  const shown = location.hash;
  const search = async () => {
    for (let page = values; page; ) {
      const start = page.from ? show(page.from.replace(/\0$/, '')) : `revision ${parseInt(page.page)}`;
      progress.textContent = `Nothing so far. Continuing the search from ${start} …`;
      const answer = await ask(page);
      if (answer.rows?.length > 0) {
        // The user may have navigated to another page in the meantime.
        if (location.hash === shown) {
          replace(change(place, page));
        }
        return;
      }
      page = next(answer);
    }
    progress.textContent = nothing;
  };
  search().catch(error => {
    if (error.needsLogin) {
      reload();
    } else if (error.name !== 'AbortError') {
      progress.replaceWith(problem(error, reload));
    }
  });
  return progress;
}

/** Returns the URL of a key's page. */
export function keyLink(place, key, values = {}) {
  return link(place, 'key', {key, ...values});
}
