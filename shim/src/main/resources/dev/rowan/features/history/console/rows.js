// Helpers for tables of keys. Kubernetes objects are shown with their kind, namespace and name.

import {show} from './bytes.js';
import {h, keyText} from './elements.js';
import {zone} from './format.js';
import {objectOf} from './kubernetes.js';
import {change} from './place.js';

/** Returns whether a table of these keys needs the columns for Kubernetes objects. */
export function hasObjects(keys) {
  return keys.some(objectOf);
}

export function keyHeads(asObjects) {
  return (asObjects ? ['Kind', 'Namespace', 'Name'] : ['Key']).map(name => h('th', {}, name));
}

export function timeHead() {
  return h('th', {}, `Time (${zone()})`);
}

/** Returns the cells that identify a key. The kind and the namespace are links that filter the list. */
export function keyCells(place, key, href, asObjects) {
  const object = asObjects && objectOf(key);
  if (!object?.name) {
    return h('td', {class: 'main', colspan: asObjects ? 3 : null}, h('a', {href}, keyText(key, place.values.below)));
  }
  const only = values => change(place, {from: '', page: '', ...values});
  return [
    h('td', {class: 'of'}, h('a', {href: only({below: object.folder})}, breakable(object.kind))),
    h('td', {class: 'of'}, object.namespace && h('a', {href: only({namespace: object.namespace})}, show(object.namespace))),
    h('td', {class: 'main'}, h('a', {href, title: show(key)}, breakable(object.name))),
  ];
}

/** Renders a name so that lines can break after dots and colons, as they do after hyphens. */
function breakable(bytes) {
  return show(bytes).split(/(?<=[.:])/).map(part => [part, h('wbr')]);
}

/** Returns whether a change created, changed or deleted its key. */
export function kindOfChange(row) {
  return row.deleted ? 'deleted' : Number(row.kv.version) === 1 ? 'created' : 'changed';
}
