// A place is a view and what it shows: #/keys?below=/registry/pods/&at=1200. Its values are bytes,
// as in bytes.js, so that every key has a URL.

/** Values that the views of many keys share. */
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

/** The URL of a view. The moment stays unless the values name another one. */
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

/** The URL of the same place with some values changed. */
export function change(place, values) {
  return link(place, place.view, {...place.values, ...values});
}

/** The URL of another view of the same keys. */
export function sameKeys(place, view) {
  const kept = SCOPE.map(name => [name, place.values[name]]);
  return link(place, view, Object.fromEntries(kept));
}

/** Goes to a URL in place of the current one, for example while the user types. */
export function replace(url) {
  history.replaceState(history.state, '', url);
  reload();
}

/** Shows the current place again. If the login has expired, the page then asks for one. */
export function reload() {
  dispatchEvent(new HashChangeEvent('hashchange'));
}

function encode(bytes) {
  return bytes.replace(/[^A-Za-z0-9_.~:/@,-]/g, byte =>
    '%' + byte.charCodeAt(0).toString(16).toUpperCase().padStart(2, '0'));
}

function decode(text) {
  // Somebody may have typed characters that need no escape in the address bar.
  return text
    .replace(/[^\0-\x7f]+/g, encodeURIComponent)
    .replace(/%([0-9a-f]{2})/gi, (_, digits) => String.fromCharCode(parseInt(digits, 16)));
}
