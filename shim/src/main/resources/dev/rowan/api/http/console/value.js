// Values as people read them: YAML, JSON, text or bytes, and differences between two of them.

import {hex, toArray} from './bytes.js';
import {diff} from './diff.js';
import {h, notice} from './elements.js';
import {count, number} from './format.js';

/** Beyond this, a text is shown without colours, which take an element for each line. */
const COLOURED_LINES_MAX = 4000;

/** How much is shown at a time. The browser takes seconds to lay out ten times as much. */
const PART_LINES = 10000;
const PART_CHARS = 500000;

/** The limits of JSON with indentation: those that the server has for YAML. */
const DEPTH_MAX = 320;
const INDENTED_CHARS_MAX = 8 << 20;

/** Characters of a line of a difference, before, within and after the part that differs. */
const STRETCH_CHARS_MAX = 2000;

/** Characters at the beginning of a line in which a field's name is looked for. */
const NAME_CHARS_MAX = 300;

const BYTES_SHOWN_MAX = 64 * 1024;
const LINES_AROUND = 3;

const YAML_INDENT = /^\s*(?:- ){0,320}/;
const YAML_FIELD = /^(?:[^\s#:'"][^:#]*|"[^"]*"|'[^']*')(?=:(?: |$))/;
const YAML_BLOCK = /(?:^|: )[|>][+-]?$/;

/** Characters that would make a text read as another one. */
const REORDERING = /[\u202a-\u202e\u2066-\u2069]/g;

/** A text in lines, with the names of YAML's and JSON's fields set off. A long one comes in parts. */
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
      // Only a line that is too long by itself is cut, and not within a character.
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

/** A button that is replaced by the elements that it stands for. */
function fold(label, make) {
  const button = h('button', {type: 'button', class: 'fold', click: () => {
    const elements = make();
    button.replaceWith(...elements);
    // The focus would start at the top of the page again.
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
  // Lines of a block, such as a script in a ConfigMap, are text that may look like fields.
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
      // A block in a list may begin below its dash.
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
 * Breaks JSON into lines. Numbers stay as they are, however large. Returns the text, which stays as it
 * is if it isn't JSON, or if it is beyond a limit: `why` then names the limit.
 */
export function indentJson(text) {
  if (!/^\s*[[{]/.test(text) || text.length > INDENTED_CHARS_MAX || !isJson(text)) {
    return {text};
  }
  const parts = [];
  let length = 0;
  let depth = 0;
  const line = () => '\n' + '  '.repeat(depth);
  // No pattern takes a whole string: the browser's stack would overflow on a long one.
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

/** Bytes in rows of 16, with their characters. */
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
 * The difference between two texts. Long parts without changes are folded.
 *
 * @param nothing says that there is none
 */
export function diffView(one, other, nothing) {
  const steps = diff(linesOf(one), linesOf(other));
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
    ? h('div', {}, notice('', 'Too many lines differ to match them. All from the first change to the last are shown as replaced.'), view)
    : view;
}

/** Elements for the next rows of a difference. A row is a step, or {folded} with unchanged steps. */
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
  // Lines that replace each other show which part of them differs.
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

/** A part of a line. A very long one lacks its middle. */
function stretch(text) {
  const half = STRETCH_CHARS_MAX / 2;
  return text.length <= STRETCH_CHARS_MAX ? visible(text) : [
    visible(text.slice(0, half)),
    h('span', {class: 'quiet'}, ` … ${count(text.length - 2 * half, 'character')} not shown … `),
    visible(text.slice(-half)),
  ];
}

/** A line whose part between what it shares with another one is marked. */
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
