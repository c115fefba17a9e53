// Which keys a view shows: those below a prefix, of one namespace, that contain a text.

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

/** Whether the user of a phone has opened the form. */
let isUnfolded = false;

/** Waits until nobody types. One for all pages, because each has a field of its own. */
let typing;

/** The fields of a request for the keys of a place. */
export function range(place) {
  const {below: prefix = '', namespace, text} = place.values;
  const filter = {
    ...(text && {containing: btoa(text), ignore_case: true}),
    ...(namespace && {namespace: toText(namespace) ?? namespace}),
  };
  return {...below(prefix), ...(isFiltered(place) && {filter})};
}

/** As `range`, but without leases and events unless the user has asked for them. */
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

/** The box that shows routine changes. With a label of its own, it appears for all keys of Kubernetes. */
export function noiseField(place, label) {
  return (label ? isKubernetes(place) : noiseBelow(place).length > 0) && h('label', {class: 'tick'}, h('input', {
    type: 'checkbox', id: 'noise', checked: Boolean(place.values.noise),
    change: event => { location.hash = change(place, {noise: event.target.checked ? 1 : '', page: ''}); },
  }), ' ', label ?? 'Leases and events');
}

export function isFiltered(place) {
  return Boolean(place.values.namespace || place.values.text);
}

/** Whether a key is among those of a place, for answers that the server can't filter. */
export function passes(place, key) {
  const {namespace, text = ''} = place.values;
  return key.toLowerCase().includes(text.toLowerCase())
    && !hiddenPrefixes(place).some(prefix => key.startsWith(prefix))
    && (!namespace || key.endsWith('/namespaces/' + namespace) || key.split('/').at(-2) === namespace);
}

/** The prefix as a heading. Each part leads to the keys below it. */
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

/** The form that chooses the keys. A phone has it folded. */
export function scopeForm(place, ...more) {
  const {below: prefix = '', namespace = '', text = ''} = place.values;
  const apply = (values, how) => {
    const url = change(place, {from: '', page: '', ...values});
    how === 'typing' ? replace(url) : (location.hash = url);
  };
  const entered = input => {
    // The next page's field then has this text as the page takes it.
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
          // Somebody may have gone to another page meanwhile.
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

/** The kinds that the store had at the last view. */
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

/** Whether the keys may be those of a kube-apiserver, which has namespaces. */
export function isKubernetes(place) {
  const {below: prefix = '', namespace} = place.values;
  return Boolean(namespace) || prefix === '' || prefix.includes('/registry');
}

async function suggest(list, find) {
  if (list.childElementCount === 0) {
    // Suggestions are optional: the user may lack the permission.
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

/** Links to the next page of a list and back to its first. */
export function pages(place, first, next) {
  return (first || next) && h('nav', {class: 'pages', 'aria-label': 'Pages'},
    first && h('a', {class: 'button', href: change(place, first)}, 'First page'),
    next && h('a', {class: 'button', href: change(place, next), rel: 'next'}, 'Next page'));
}

/**
 * Searches page by page, because the server looks for keys only for a short time in each call. Goes
 * to the first page that has some. Ends when the user leaves the view.
 *
 * @param values those of the URL for the next page
 * @param ask returns the answer for such values
 * @param next returns the values after an answer; false after the last one
 * @param nothing the text if no page has any
 * @returns the sign of progress
 */
export function searchOn(place, values, ask, next, nothing) {
  const progress = h('p', {class: 'quiet', id: 'summary'});
  const shown = location.hash;
  const search = async () => {
    for (let page = values; page; ) {
      const start = page.from ? show(page.from.replace(/\0$/, '')) : `revision ${parseInt(page.page)}`;
      progress.textContent = `Nothing so far. Searching on from ${start} …`;
      const answer = await ask(page);
      if (answer.rows?.length > 0) {
        // Somebody may have gone to another page meanwhile.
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

/** The place of a key. */
export function keyLink(place, key, values = {}) {
  return link(place, 'key', {key, ...values});
}
