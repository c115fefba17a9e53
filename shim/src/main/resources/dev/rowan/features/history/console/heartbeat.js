// Keeps asking the server for its status, so that the page notices when the server stops, freezes or returns.

import {flat, h, patch, timeText} from './elements.js';
import {identity, serverStatus} from './status.js';

const PERIOD_MS = 5000;

/** A server without its database answers after three seconds. */
const TIMEOUT_MS = 8000;

let answered = 0;

/**
 * Calls `listener` with the result of each check and a signal that ends it. A hidden tab makes no checks, so
 * that its login can expire.
 */
export async function keepChecking(listener) {
  while (true) {
    await new Promise(resolve => setTimeout(resolve, PERIOD_MS));
    if (!document.hidden) {
      const signal = AbortSignal.timeout(TIMEOUT_MS);
      await listener(await check(signal), signal).catch(console.error);
    }
  }
}

/** Updates the header and the banner, and returns either {status} or {failure}. */
export async function check(signal) {
  const result = await serverStatus(signal).then(status => ({status}), failure => ({failure}));
  if (result.failure?.name !== 'AbortError') {
    show(result);
  }
  return result;
}

function show({status = {}, failure}) {
  answered = failure?.isAway ? answered : Date.now();
  patch(document.getElementById('server'), flat([identity(status, document.getElementById('brand').getAttribute('href'))]));
  patch(document.getElementById('away'), failure?.isAway ? [h('p', {},
    h('strong', {}, failure.message.replace(/\.?$/, '.')), ' ',
    answered > 0 && ['Nothing on this page is newer than ', timeText(answered, 'short'), '. '], 'Trying again…')] : []);
}
