// Helps the user restore deleted keys, with either a manifest file to review or a command to run.

import {isRevision, stream} from './api.js';
import {show} from './bytes.js';
import {copyButton, download, flat, h, notice, problem} from './elements.js';
import {count, local} from './format.js';
import {reload} from './place.js';
import {textView} from './value.js';

/** The maximum number of objects shown in a list. The file contains all of them. */
const LISTED_MAX = 1000;

/** The maximum length of the preview, in characters. */
const PREVIEW_CHARS_MAX = 2 << 20;

/** The start of the server's note on a Secret whose values are omitted. */
const HIDDEN = 'The values are hidden';

/**
 * Returns a panel that lists the objects that are currently missing and lets the user save their manifests.
 *
 * @param wanted the request for the manifests
 * @param name the name to use in the file name
 * @param at the point in time to use in the file name, in URL format
 * @param signal aborts the requests when the user leaves the view
 * @param part the filters that make the file incomplete, from `narrowing`
 */
export function undelete(wanted, name, at, signal, part = null) {
  const body = h('div', {}, h('p', {class: 'quiet'}, 'Collecting…'));
  const job = {request: {...wanted, missing_only: true}, without: new Set(), name, at, signal, part};
  attempt(body, signal, async () => choice(job, await collect(job.request, signal)));
  return h('section', {class: 'panel', 'aria-labelledby': 'undelete'},
    h('h2', {id: 'undelete'}, part ? 'Bring back a part of what is missing' : 'Bring back what is missing'),
    part && h('div', {class: 'notice bad', id: 'partial'}, h('strong', {}, `A filter limits this to ${part.keys}.`), ' ',
      h('a', {href: part.href}, 'Remove the filter'), ' to bring back everything.'),
    body);
}

/** Returns a panel with the command that restores keys that aren't Kubernetes objects. */
export function putBack(key, since) {
  return h('section', {class: 'panel', 'aria-labelledby': 'undelete'},
    h('h2', {id: 'undelete'}, 'Bring back what is missing'),
    h('p', {}, 'This command previews the keys that it would restore, including keys that were deleted later. Add --write to restore them:'),
    command(`rowan undelete ${quoted(key)} --since ${quoted(since)}`, 'command'));
}

function quoted(bytes) {
  const text = show(bytes);
  return /^\w[\w./:-]*$|^\/[\w./:-]*$/.test(text) ? text : `'${text.replaceAll("'", "'\\''")}'`;
}

function command(text, id) {
  return h('p', {class: 'command'}, h('code', {id}, text), copyButton(text));
}

/** Fills an element with the result of a request, or with the error if the request fails. */
async function attempt(element, signal, make) {
  try {
    element.replaceChildren(...flat([await make()]));
  } catch (error) {
    if (error.needsLogin) {
      reload();
    } else if (!signal.aborted) {
      element.replaceChildren(problem(error));
    }
  }
}

/**
 * Fetches a manifest file. `included` lists the objects in the file, and `lacking` those that were omitted.
 */
async function collect(request, signal) {
  const file = {parts: [], preview: '', included: [], lacking: []};
  for await (const {yaml = '', entries = []} of stream('history/manifests', request, signal)) {
    // A Blob is used because the browser can store it on disk instead of in memory.
    file.parts.push(new Blob([yaml]));
    file.preview += file.preview.length < PREVIEW_CHARS_MAX ? yaml : '';
    entries.forEach(entry => (entry.reason ? file.lacking : file.included).push(entry));
  }
  return file;
}

function titleOf({kind, namespace, name, key}) {
  return name ? `${kind} ${namespace ? namespace + '/' : ''}${name}`
    : key ? show(atob(key)) : `every ${kind}${namespace ? ' of ' + namespace : ''}`;
}

function choice(job, file) {
  const lost = file.lacking.filter(entry => entry.fate !== 'GENERATED');
  const generated = file.lacking.filter(entry => entry.fate === 'GENERATED');
  const hidden = file.included.filter(hasHiddenValues);
  const warning = hidden.length > 0 && notice('bad',
    h('strong', {}, `kube-apiserver will refuse ${count(hidden.length, 'Secret')} without the values.`), ' Include them to restore everything.');
  const secrets = h('input', {type: 'checkbox', id: 'with-secrets', change: () => warning && (warning.hidden = secrets.checked)});
  const withSecrets = h('label', {}, secrets, ' Include the values of Secrets. The server logs who asked for them.');
  const preview = h('div', {}, textView(file.preview));
  const refresh = () => attempt(preview, job.signal, async () => textView((await collect(requestOf(job), job.signal)).preview));
  const folded = h('details', {class: 'more', id: 'preview', toggle: () => folded.open && refresh()},
    h('summary', {}, 'Preview the file, without the values of Secrets'), preview);
  return [
    lost.length > 0 && notice('bad', h('p', {}, h('strong', {}, `The file cannot bring back ${count(lost.length, 'object')}.`)),
      reasons(lost),
      lost.some(entry => entry.fate === 'UNREADABLE')
        && h('p', {}, h('code', {}, 'rowan undelete KEY --write'), ' restores such a key exactly as it was stored.')),
    file.included.length > 0
      ? [objects(job, file.included, () => folded.open && refresh()), folded]
      : lost.length === 0 && notice('', job.part ? 'None of these objects' : 'Nothing', ' is missing: they exist now, or Kubernetes recreates them automatically.'),
    generated.length > 0 && h('details', {class: 'more'}, h('summary', {}, 'Objects that Kubernetes recreates automatically'), reasons(generated)),
    h('p', {}, withSecrets),
    warning,
    file.included.length > 0 && step(job, secrets, 'save-manifests', 'Save manifests', false),
    h('p', {class: 'quiet'}, 'Once the objects are restored, a second file reattaches them to their owners and to tools such as Helm.'),
    step(job, secrets, 'save-ownership', 'Save ownership', true),
  ];
}

function hasHiddenValues(entry) {
  return entry.changes?.some(text => text.startsWith(HIDDEN));
}

function requestOf(job) {
  return {...job.request, without_keys: [...job.without]};
}

function reasons(entries) {
  return [...Map.groupBy(entries, entry => entry.reason)].map(([reason, all]) =>
    h('p', {}, `Left out, because ${reason}: `, h('span', {class: 'quiet'},
      all.slice(0, LISTED_MAX).map(titleOf).join(', '), all.length > LISTED_MAX && ' …')));
}

/** Renders the objects in the file, each with a checkbox that lets the user exclude it. */
function objects(job, entries, changed) {
  const tick = entry => h('input', {type: 'checkbox', checked: true, change: event => {
    job.without[event.target.checked ? 'delete' : 'add'](entry.key);
    changed();
  }});
  const listed = entries.slice(0, LISTED_MAX);
  const notes = entry => (entry.changes ?? []).filter(text => !text.startsWith(HIDDEN));
  // A note that applies to several objects is shown once, below the list.
  const byNote = Map.groupBy(listed.flatMap(entry => notes(entry).map(text => ({text, entry}))), ({text}) => text);
  const own = entry => notes(entry).filter(text => byNote.get(text).length === 1);
  return [
    h('ul', {class: 'objects', 'aria-label': 'Objects to bring back'},
      listed.map(entry => h('li', {},
        h('label', {}, tick(entry), ' ', titleOf(entry)),
        own(entry).length > 0 && h('small', {}, own(entry).join(' ')),
        entry.commands?.map(text => command(text)))),
      entries.length > LISTED_MAX && h('li', {class: 'quiet'}, `and ${count(entries.length - LISTED_MAX, 'other')}`)),
    [...byNote].filter(([, all]) => all.length > 1).map(([text, all]) => h('details', {class: 'more'},
      h('summary', {}, `${count(all.length, 'object')}: ${text}`),
      h('p', {class: 'quiet'}, all.map(({entry}) => titleOf(entry)).join(', ')))),
  ];
}

/** Returns a button that saves a file and then shows how to apply it. */
function step(job, secrets, id, label, ownership) {
  const result = h('div', {role: 'status'});
  const button = h('button', {type: 'button', class: ownership ? '' : 'chosen', id, click: async () => {
    // A disabled button would lose the focus.
    if (button.ariaDisabled) {
      return;
    }
    button.ariaDisabled = 'true';
    await attempt(result, job.signal, async () => {
      const file = await collect({...requestOf(job), ownership, show_secrets: secrets.checked}, job.signal);
      return save(file, job.part, fileNameOf(job, `${ownership ? '-ownership' : ''}${secrets.checked ? '-with-secrets' : ''}`), ownership);
    });
    button.ariaDisabled = null;
  }}, label);
  return [h('p', {}, button), result];
}

function fileNameOf({name, at, part, without}, suffix) {
  const moment = isRevision(at) ? at : local(Date.parse(at)).replaceAll(':', '');
  const clean = show(name).split('/').filter(Boolean).at(-1)?.replace(/[^A-Za-z0-9.-]+/g, '-') || 'store';
  return `rowan-${clean}-${moment}${part || without.size > 0 ? '-partial' : ''}${suffix}.yaml`;
}

function save({parts, included}, part, fileName, ownership) {
  if (included.length === 0) {
    return notice('', ownership ? 'No restored object is missing its owners or field managers.' : 'The file would be empty.');
  }
  download(fileName, [part ? `# A filter limits this file to ${part.keys}.\n` : '', ...parts], 'application/yaml');
  const kinds = [...Map.groupBy(included, entry => entry.kind)].map(([kind, all]) => all.length === 1 ? kind : `${all.length} × ${kind}`);
  const hidden = included.filter(hasHiddenValues);
  return [
    notice(hidden.length > 0 || part ? 'bad' : 'good',
      h('p', {}, h('strong', {}, `${count(included.length, 'object')} in ${fileName}`)),
      h('p', {}, kinds.join(', ')),
      part && h('p', {}, `The file has only ${part.keys}.`),
      hidden.length > 0 && h('p', {}, `kube-apiserver will refuse ${count(hidden.length, 'Secret')}. Save the file with their values.`)),
    h('p', {}, ownership
      ? 'If kubectl reports a conflict, save the file again:'
      : 'If kubectl does not know a kind yet, run the command again:'),
    ownership ? command(`kubectl replace -f ${fileName}`, 'second-command') : command(`kubectl apply --server-side -f ${fileName}`, 'command'),
  ];
}
