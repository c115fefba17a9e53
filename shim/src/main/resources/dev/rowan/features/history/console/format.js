// Formatting of numbers, sizes and times.

const whole = new Intl.NumberFormat('en');
const short = new Intl.NumberFormat('en', {maximumSignificantDigits: 3});
const slow = new Intl.NumberFormat('en', {maximumFractionDigits: 2});
const relative = new Intl.RelativeTimeFormat('en', {numeric: 'always'});

const UNITS = [['day', 86400], ['hour', 3600], ['minute', 60], ['second', 1]];

export function count(number, one, many = one + 's') {
  return `${whole.format(number)} ${Number(number) === 1 ? one : many}`;
}

export function number(value) {
  return whole.format(value);
}

export function size(bytes) {
  let value = Number(bytes);
  if (value < 1024) {
    return `${whole.format(value)} B`;
  }
  let unit = -1;
  while (value >= 1023.5 && unit < 4) {
    value /= 1024;
    unit++;
  }
  return `${short.format(value)} ${['KiB', 'MiB', 'GiB', 'TiB', 'PiB'][unit]}`;
}

export function rate(perSecond) {
  const value = Number(perSecond);
  return value === 0 ? '0' : value < 0.01 ? '< 0.01' : (value < 1 ? slow : short).format(value);
}

/** Formats a timestamp in local time, such as 2026-12-24 03:10:12. */
export function time(millis) {
  return local(millis).replace('T', ' ');
}

/** Formats a timestamp in local time without a space, such as 2026-12-24T03:10:12. */
export function local(millis) {
  const date = new Date(Number(millis));
  const shifted = new Date(date.getTime() - date.getTimezoneOffset() * 60000);
  return Number.isNaN(shifted.getTime()) ? '' : shifted.toISOString().slice(0, 19);
}

export function ago(millis) {
  const seconds = (Date.now() - Number(millis)) / 1000;
  if (seconds < 5) {
    return 'now';
  }
  const [unit, length] = UNITS.find(([, each]) => seconds >= each);
  return relative.format(-Math.floor(seconds / length), unit);
}

/** Returns the time zone in which all times are shown, such as UTC+1. */
export function zone() {
  const minutes = -new Date().getTimezoneOffset();
  const part = Math.abs(minutes) % 60;
  const hours = Math.floor(Math.abs(minutes) / 60);
  return minutes === 0
    ? 'UTC'
    : `UTC${minutes < 0 ? '−' : '+'}${hours}${part ? ':' + String(part).padStart(2, '0') : ''}`;
}
