// Renders values as YAML, JSON, text or bytes, and the diff between two values.

import {hex, toArray} from './bytes.js';
import {diff} from './diff.js';
import {h, notice} from './elements.js';
import {count, number} from './format.js';

/** Text with more lines than this is shown without highlighting, which needs an element for each line. */
const COLOURED_LINES_MAX = 4000;

/** The maximum amount of text shown at a time. The browser takes seconds to lay out ten times as much. */
const PART_LINES = 10000;
const PART_CHARS = 500000;

/** The limits for indenting JSON. They match the server's limits for YAML. */
const DEPTH_MAX = 320;
const INDENTED_CHARS_MAX = 8 << 20;

/** The maximum number of characters shown before, within and after the changed part of a line in a diff. */
const STRETCH_CHARS_MAX = 2000;

/** The number of characters at the start of a line that are searched for a field name. */
const NAME_CHARS_MAX = 300;

const BYTES_SHOWN_MAX = 64 * 1024;
const LINES_AROUND = 3;

const YAML_INDENT = /^\s*(?:- ){0,320}/;
const YAML_FIELD = /^(?:[^\s#:'"][^:#]*|"[^"]*"|'[^']*')(?=:(?: |$))/;
const YAML_BLOCK = /(?:^|: )[|>][+-]?$/;

/** Bidirectional control characters, which could disguise the text by reordering it. */
const REORDERING = /[\u202a-\u202e\u2066-\u2069]/g;

/** Renders text with YAML and JSON field names highlighted. Long text is shown one part at a time. */
export function textView(text) {
  const view = h('pre', {class: 'value', tabindex: 0, 'aria-label': 'Value'});
  const lines = text.length <= PART_CHARS ? linesOf(visible(text)) : null;
  view.append(...(lines && lines.length <= COLOURED_LINES_MAX
    ? colours(lines).flatMap(line => [line, '\n']).flat()
    : textPart(text, 0)));
  return view;
}

function textPart(text, from) {
  let to = from;
  for (let lines = 0; lines < PART_LINES && to < text.length; lines++) {
    const end = text.indexOf('\n', to) + 1 || text.length;
    if (end - from > PART_CHARS) {
      // Split a line only if it exceeds the limit on its own, and never within a surrogate pair.
      to = lines > 0 ? to : from + PART_CHARS + (text.codePointAt(from + PART_CHARS - 1) > 0xffff ? 1 : 0);
      break;
    }
    to = end;
  }
  const part = h('span', {}, visible(text.slice(from, to)));
  const label = `Show more: ${count(text.length - to, 'character')} left`;
  return to < text.length ? [part, fold(label, () => textPart(text, to))] : [part];
}

function visible(text) {
  return text.replace(REORDERING, each => `\\u{${each.charCodeAt(0).toString(16)}}`);
}

/** Returns a button that replaces itself with the collapsed elements when clicked. */
function fold(label, make) {
  const button = h('button', {type: 'button', class: 'fold', click: () => {
    const elements = make();
    button.replaceWith(...elements);
    // Move the focus to the new content. Otherwise it would return to the top of the page.
    elements[0].tabIndex = -1;
    elements[0].focus({preventScroll: true});
  }}, label);
  return button;
}

export function linesOf(text) {
  const lines = text.split('\n');
  if (lines.at(-1) === '') {
    lines.pop();
  }
  return lines;
}

function colours(lines) {
  // Lines in a block scalar, such as a script in a ConfigMap, may look like fields but are plain text.
  let block = Infinity;
  return lines.map(line => {
    const indent = line.search(/\S/);
    if (indent >= 0 && indent <= block) {
      block = Infinity;
    }
    if (block < Infinity || indent < 0) {
      return line;
    }
    const lead = YAML_INDENT.exec(line)[0];
    const rest = line.slice(lead.length);
    const start = YAML_BLOCK.exec(rest.slice(-4));
    if (start) {
      // A block scalar that is a list item only has to be indented further than the item's dash.
      block = lead.length - (start[0][0] === ':' ? 0 : 2);
    }
    if (line[indent] === '#') {
      return h('span', {class: 'quiet'}, line);
    }
    const name = YAML_FIELD.exec(rest.slice(0, NAME_CHARS_MAX))?.[0];
    return name ? [lead, h('span', {class: 'name'}, name), rest.slice(name.length)] : line;
  });
}

/**
 * Indents JSON without changing its numbers, however large they are. Returns {text, why}. The text is
 * unchanged if it isn't JSON or exceeds a limit, in which case `why` describes the limit.
 */
export function indentJson(text) {
  if (!/^\s*[[{]/.test(text) || text.length > INDENTED_CHARS_MAX || !isJson(text)) {
    return {text};
  }
  const parts = [];
  let length = 0;
  let depth = 0;
  const line = () => '\n' + '  '.repeat(depth);
  // The pattern doesn't match whole strings, because a long string would overflow the browser's stack.
  const tokens = /[[{]\s*[\]}]|[[\]{},:"]|[^\s[\]{},:"]+/g;
  for (let found; (found = tokens.exec(text));) {
    let part = found[0];
    switch (part) {
      case '{': case '[': depth++; part += line(); break;
      case '}': case ']': depth--; part = line() + part; break;
      case ',': part += line(); break;
      case ':': part = ': '; break;
      case '"':
        tokens.lastIndex = endOfString(text, found.index);
        part = text.slice(found.index, tokens.lastIndex);
        break;
      default: part = '[{'.includes(part[0]) ? part[0] + part.at(-1) : part;
    }
    length += part.length;
    if (depth > DEPTH_MAX) {
      return {text, why: `it has more than ${DEPTH_MAX} levels`};
    }
    if (length > INDENTED_CHARS_MAX) {
      return {text, why: `it would have more than ${number(INDENTED_CHARS_MAX)} characters with indentation`};
    }
    parts.push(part);
  }
  return {text: parts.join('')};
}

function isJson(text) {
  try {
    JSON.parse(text);
    return true;
  } catch {
    return false;
  }
}

function endOfString(json, start) {
  let at = start + 1;
  while (json[at] !== '"') {
    at += json[at] === '\\' ? 2 : 1;
  }
  return at + 1;
}

/** Renders a hex dump with 16 bytes per row, followed by their ASCII characters. */
export function bytesView(bytes) {
  const array = toArray(bytes.slice(0, BYTES_SHOWN_MAX));
  const rows = [];
  for (let at = 0; at < array.length; at += 16) {
    const row = Array.from(array.slice(at, at + 16));
    const digits = row.map(hex).join(' ').padEnd(47).replace(/^(.{23}) /, '$1  ');
    const characters = row.map(byte => byte >= 32 && byte < 127 ? String.fromCharCode(byte) : '·').join('');
    rows.push(`${at.toString(16).padStart(6, '0')}  ${digits}  ${characters}`);
  }
  const more = bytes.length - array.length;
  return [
    h('pre', {class: 'value', tabindex: 0, 'aria-label': 'Value'}, rows.join('\n')),
    more > 0 && h('p', {class: 'quiet'}, `${count(more, 'more byte')}. Save the value to see them all.`),
  ];
}

/**
 * Renders the diff between two strings. Long unchanged sections are collapsed. A carriage return is shown as
 * an escape, and so is a final line feed that only one of the strings has.
 *
 * @param nothing the message to show if there is no difference
 */
export function diffView(one, other, nothing) {
  const marksEnd = one.endsWith('\n') !== other.endsWith('\n');
  const lines = text => linesOf((marksEnd ? text.replace(/\n$/, '\\u{a}') : text).replaceAll('\r', '\\u{d}'));
  const steps = diff(lines(one), lines(other));
  if (steps.every(step => step.kind === 'same')) {
    return h('p', {class: 'notice'}, nothing);
  }
  const rows = [];
  for (let at = 0; at < steps.length;) {
    let end = at + 1;
    while (end < steps.length && (steps[end].kind === 'same') === (steps[at].kind === 'same')) {
      end++;
    }
    const part = steps.slice(at, end);
    rows.push(part[0].kind === 'same' ? same(part, at === 0, end === steps.length) : changed(part));
    at = end;
  }
  const view = h('pre', {class: 'value diff', tabindex: 0, 'aria-label': 'Difference'}, rowsPart(rows.flat(), 0));
  return steps.gaveUp
    ? h('div', {}, notice('', 'Too many lines differ to match them. All lines from the first change to the last are shown as replaced.'), view)
    : view;
}

/** Renders the next rows of a diff. A row is either a step, or {folded} with a list of unchanged steps. */
function rowsPart(rows, from) {
  const elements = [];
  let to = from;
  for (let chars = 0; to < rows.length && to - from < PART_LINES && chars < PART_CHARS; to++) {
    const row = rows[to];
    const element = row.folded
      ? fold(`${count(row.folded.length, 'line')} without changes`, () => rowsPart(row.folded, 0))
      : lineView(row);
    chars += element.textContent.length;
    elements.push(element);
  }
  const label = `Show more: ${count(rows.length - to, 'line')} left`;
  return to < rows.length ? [...elements, fold(label, () => rowsPart(rows, to))] : elements;
}

function same(part, first, last) {
  const from = first ? 0 : LINES_AROUND;
  const to = part.length - (last ? 0 : LINES_AROUND);
  return to - from < LINES_AROUND
    ? part
    : [...part.slice(0, from), {folded: part.slice(from, to)}, ...part.slice(to)];
}

function changed(part) {
  const olds = part.filter(step => step.kind === 'old');
  const news = part.filter(step => step.kind === 'new');
  // Pair each old line with its replacement, so that the changed part can be highlighted.
  if (olds.length === news.length) {
    olds.forEach((old, i) => {
      old.other = news[i].text;
      news[i].other = old.text;
    });
  }
  return olds.concat(news);
}

function lineView({kind, text, other}) {
  const tag = {old: 'del', new: 'ins', same: 'span'}[kind];
  return h(tag, {class: 'line'}, other ? marked(text, other) : stretch(text) || ' ');
}

/** Renders part of a line, omitting the middle if it is very long. */
function stretch(text) {
  const half = STRETCH_CHARS_MAX / 2;
  return text.length <= STRETCH_CHARS_MAX ? visible(text) : [
    visible(text.slice(0, half)),
    h('span', {class: 'quiet'}, ` … ${count(text.length - 2 * half, 'character')} not shown … `),
    visible(text.slice(-half)),
  ];
}

/** Renders a line, highlighting the part between the prefix and the suffix that it shares with `other`. */
function marked(text, other) {
  const shortest = Math.min(text.length, other.length);
  let start = 0;
  while (start < shortest && text[start] === other[start]) {
    start++;
  }
  let end = 0;
  while (end < shortest - start && text.at(-1 - end) === other.at(-1 - end)) {
    end++;
  }
  return start + end < text.length / 4 && text.length <= STRETCH_CHARS_MAX
    ? stretch(text)
    : [stretch(text.slice(0, start)), h('mark', {}, stretch(text.slice(start, text.length - end))),
      stretch(text.slice(text.length - end))];
}
