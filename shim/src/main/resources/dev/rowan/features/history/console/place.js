// A "place" is a parsed URL: a view and its parameters, such as #/keys?below=/registry/pods/&at=1200. The
// parameters are byte strings, as in bytes.js, so that every key has a URL.

/** The URL parameters that all list views share. */
const SCOPE = ['below', 'namespace', 'text', 'noise'];

export function parse(hash) {
  const [, view, query] = /^#?\/?([^?]*)\??(.*)$/s.exec(hash);
  const values = {};
  for (const part of query.split('&')) {
    const [, name, value] = /^([^=]*)=?(.*)$/s.exec(part);
    if (value !== '') {
      values[name] = decode(value);
    }
  }
  return {view, values};
}

/** Returns the URL of a view. The selected point in time is preserved unless `values` overrides it. */
export function link(place, view, values = {}) {
  const all = {...values};
  if (!('at' in all)) {
    all.at = place.values.at;
  }
  const query = Object.entries(all)
    .filter(([, value]) => value !== undefined && value !== '')
    .map(([name, value]) => name + '=' + encode(String(value)))
    .join('&');
  return '#/' + view + (query && '?' + query);
}

/** Returns the URL of the same view with some parameters changed. */
export function change(place, values) {
  return link(place, place.view, {...place.values, ...values});
}

/** Returns the URL of another view of the same keys. */
export function sameKeys(place, view) {
  const kept = SCOPE.map(name => [name, place.values[name]]);
  return link(place, view, Object.fromEntries(kept));
}

/**
 * Navigates to a URL without adding an entry to the browser's history, for example while the user is typing.
 */
export function replace(url) {
  history.replaceState(history.state, '', url);
  reload();
}

/** Renders the current view again. If the session has expired, this shows the login form. */
export function reload() {
  dispatchEvent(new HashChangeEvent('hashchange'));
}

function encode(bytes) {
  return bytes.replace(/[^A-Za-z0-9_.~:/@,-]/g, byte =>
    '%' + byte.charCodeAt(0).toString(16).toUpperCase().padStart(2, '0'));
}

function decode(text) {
  // The user may have typed unescaped non-ASCII characters into the address bar.
  return text
    .replace(/[^\0-\x7f]+/g, encodeURIComponent)
    .replace(/%([0-9a-f]{2})/gi, (_, digits) => String.fromCharCode(parseInt(digits, 16)));
}
