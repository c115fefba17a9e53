// Manifests of what was deleted.

import {isRevision, stream} from './api.js';
import {show} from './bytes.js';
import {copyButton, download, h, notice, problem} from './elements.js';
import {count, local} from './format.js';
import {reload} from './place.js';

const REMARKS_MAX = 20;

/**
 * A panel that saves manifests of what is missing now.
 *
 * @param wanted the request for them
 * @param name what the file's name begins with
 * @param at the moment in the file's name, as URLs have it
 * @param which says which objects these are
 * @param signal ends the request when the user leaves the view
 */
export function undelete(wanted, name, at, which, signal) {
  const secrets = h('input', {type: 'checkbox', id: 'with-secrets'});
  const result = h('div', {role: 'status'});
  const button = h('button', {type: 'button', class: 'chosen', id: 'save-manifests', click: async () => {
    button.disabled = true;
    result.replaceChildren(h('p', {class: 'quiet'}, 'Collecting…'));
    try {
      const request = {...wanted, missing_only: true, show_secrets: secrets.checked};
      result.replaceChildren(...await save(request, fileNameOf(name, at, secrets.checked), signal));
    } catch (error) {
      if (signal.aborted) {
        return;
      }
      if (error.needsLogin) {
        reload();
      }
      result.replaceChildren(problem(error));
    }
    button.disabled = false;
  }}, 'Save manifests');
  return h('section', {class: 'panel', 'aria-labelledby': 'undelete'},
    h('h2', {id: 'undelete'}, 'Bring back what is missing'),
    h('p', {}, 'Save the objects that ', which, ':'),
    h('p', {class: 'row'}, button,
      h('label', {}, secrets, ' With the values of Secrets. The server logs who asked for them.')),
    result);
}

function fileNameOf(name, at, withSecrets) {
  const suffix = isRevision(at) ? at : local(Date.parse(at)).replaceAll(':', '');
  const clean = show(name).split('/').filter(Boolean).at(-1)?.replace(/[^A-Za-z0-9.-]+/g, '-') || 'store';
  return `rowan-${clean}-${suffix}${withSecrets ? '-with-secrets' : ''}.yaml`;
}

/** Saves the manifests. Returns what to say about them. */
async function save(request, fileName, signal) {
  const parts = [];
  const ofKind = new Map();
  // Comments say what is left out or hidden.
  const ofComment = new Map();
  for await (const {yaml = ''} of stream('history/manifests', request, signal)) {
    tally(ofKind, yaml, /^kind: *(\S{1,100})/gm);
    tally(ofComment, yaml, /^# (.{1,2000})/gm);
    // The browser may keep a Blob on its disk.
    parts.push(new Blob([yaml]));
  }
  const [kinds, comments] = [[...ofKind], [...ofComment]];
  const remarks = comments.slice(0, REMARKS_MAX)
    .map(([text, many]) => h('p', {}, many === 1 ? text : `${many} times: ${text}`));
  if (comments.length > REMARKS_MAX) {
    remarks.push(h('p', {}, `and ${comments.length - REMARKS_MAX} more`));
  }
  if (kinds.length === 0) {
    return [remarks.length > 0
      ? notice('bad', h('p', {}, h('strong', {}, 'Rowan cannot bring these objects back.')), remarks)
      : notice('', 'Nothing is missing: all these objects exist now, or Kubernetes makes them by itself.')];
  }
  download(fileName, parts, 'application/yaml');
  const total = kinds.reduce((sum, [, many]) => sum + many, 0);
  const command = `kubectl apply --server-side -f ${fileName}`;
  return [
    notice(remarks.length > 0 ? 'bad' : 'good',
      h('p', {}, h('strong', {}, `${count(total, 'object')} in ${fileName}`)),
      h('p', {}, kinds.map(([kind, many]) => many === 1 ? kind : `${many} × ${kind}`).join(', ')),
      remarks),
    h('p', {}, 'Read the file, then apply it. If kubectl does not know a kind yet, run the command again:'),
    h('p', {class: 'command'}, h('code', {id: 'command'}, command), copyButton(command)),
  ];
}

/** Counts the different texts that a pattern finds. */
function tally(found, yaml, pattern) {
  for (const [, text] of yaml.matchAll(pattern)) {
    found.set(text, (found.get(text) ?? 0) + 1);
  }
}
