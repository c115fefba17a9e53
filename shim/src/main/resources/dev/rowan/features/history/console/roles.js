// Finds the keys that a user with restricted access can read.

import {call, user} from './api.js';
import {below} from './bytes.js';

/**
 * Returns the prefixes that the user's roles can read. If no user is logged in to the console, returns the
 * prefixes of the resources that the server lists.
 */
export async function ownPrefixes() {
  if (user() === '') {
    const {resources = []} = await call('history/resources', {});
    return resources.filter(each => each.prefix).map(each => atob(each.prefix));
  }
  const {roles = []} = await call('auth/user/get', {name: user()});
  const granted = await Promise.all(roles.map(role => call('auth/role/get', {role})));
  const prefixes = granted.flatMap(role => role.perm ?? [])
    .filter(each => each.permType !== 'WRITE' && each.key && each.range_end === below(atob(each.key)).range_end)
    .map(each => atob(each.key));
  return [...new Set(prefixes)].sort();
}
