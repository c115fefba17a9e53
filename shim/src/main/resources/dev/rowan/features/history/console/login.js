// The login form, which is shown only if the server has users.

import {login, user} from './api.js';
import {field, h, notice} from './elements.js';

/** Returns a login form that calls `then` after a successful login. */
export function loginForm(reason, then) {
  const error = h('div', {role: 'alert'});
  const name = h('input', {id: 'name', autocomplete: 'username', required: true, value: user(), autocapitalize: 'off', spellcheck: 'false'});
  const password = h('input', {id: 'password', type: 'password', autocomplete: 'current-password', required: true});
  const button = h('button', {class: 'chosen'}, 'Log in');
  const form = h('form', {class: 'login', submit: async event => {
    event.preventDefault();
    button.disabled = true;
    try {
      await login(name.value, password.value);
      then();
    } catch (failure) {
      error.replaceChildren(notice('bad', failure.message));
      button.disabled = false;
      password.select();
    }
  }},
  h('h1', {tabindex: -1, id: 'title'}, 'Log in to Rowan'),
  /invalid auth token/.test(reason.message) && notice('', 'Your login has expired.'),
  field('name', 'User', name),
  field('password', 'Password', password),
  error,
  h('p', {}, button),
  h('p', {class: 'quiet'}, 'Your roles determine what you can see. Closing or reloading this page logs you out.'));
  return {title: 'Log in', content: [form], focus: user() ? password : name};
}
