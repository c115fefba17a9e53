// The difference between two texts, line by line, as Eugene W. Myers finds it in "An O(ND) Difference
// Algorithm and Its Variations".

/** If more lines than this differ, all count as replaced: the search takes their square. */
const CHANGES_MAX = 1500;

/** So do they after this many characters are compared: texts that repeat themselves match everywhere. */
const COMPARED_MAX = 50_000_000;

/**
 * The steps from one list of lines to another: {kind: 'same' | 'old' | 'new', text}. The list has `gaveUp` if
 * the search ended at a limit.
 */
export function diff(one, other) {
  let start = 0;
  while (start < one.length && start < other.length && one[start] === other[start]) {
    start++;
  }
  let end = 0;
  while (end < one.length - start && end < other.length - start && one.at(-1 - end) === other.at(-1 - end)) {
    end++;
  }
  const oneMiddle = one.slice(start, one.length - end);
  const otherMiddle = other.slice(start, other.length - end);
  const furthest = search(oneMiddle, otherMiddle);
  const found = [
    ...lines('same', one.slice(0, start)),
    ...(furthest
      ? sorted(steps(oneMiddle, otherMiddle, furthest))
      : [...lines('old', oneMiddle), ...lines('new', otherMiddle)]),
    ...lines('same', one.slice(one.length - end)),
  ];
  return Object.assign(found, {gaveUp: !furthest && oneMiddle.length > 0 && otherMiddle.length > 0});
}

function lines(kind, texts) {
  return texts.map(text => ({kind, text}));
}

/**
 * Returns a list for each number of changes: how far into the old text one gets with them on each
 * diagonal. A diagonal is the number of old lines minus that of new lines: -2, 0, 2 for two changes.
 */
function search(one, other) {
  const furthest = [];
  let compared = 0;
  for (let changes = 0; changes <= CHANGES_MAX; changes++) {
    const before = furthest.at(-1);
    const now = new Int32Array(changes + 1);
    furthest.push(now);
    for (let i = 0; i <= changes; i++) {
      const diagonal = 2 * i - changes;
      let x = changes === 0 ? 0 : inserts(before, i) ? before[i] : before[i - 1] + 1;
      while (x < one.length && x - diagonal < other.length && one[x] === other[x - diagonal]) {
        compared += one[x++].length + 1;
      }
      if (compared > COMPARED_MAX) {
        return null;
      }
      now[i] = x;
      if (x >= one.length && x - diagonal >= other.length) {
        return furthest;
      }
    }
  }
  return null;
}

/** Whether the last change on a diagonal adds a new line. Otherwise it removes an old one. */
function inserts(before, i) {
  return i === 0 || (i < before.length && before[i - 1] < before[i]);
}

/** Walks back from the end. */
function steps(one, other, furthest) {
  const found = [];
  let x = one.length;
  let i = (one.length - other.length + furthest.length - 1) / 2;
  for (let changes = furthest.length - 1; changes > 0; changes--) {
    const before = furthest[changes - 1];
    const insertion = inserts(before, i);
    const from = insertion ? before[i] : before[i - 1];
    for (; x > from + (insertion ? 0 : 1); x--) {
      found.push({kind: 'same', text: one[x - 1]});
    }
    i -= insertion ? 0 : 1;
    const diagonal = 2 * i - (changes - 1);
    found.push(insertion
      ? {kind: 'new', text: other[from - diagonal]}
      : {kind: 'old', text: one[from]});
    x = from;
  }
  return [...found, ...lines('same', one.slice(0, x).reverse())].reverse();
}

/** Puts the old lines of each place before the new ones. */
function sorted(all) {
  const result = [];
  let added = [];
  for (const step of all) {
    if (step.kind === 'new') {
      added.push(step);
    } else {
      if (step.kind === 'same') {
        result.push(...added);
        added = [];
      }
      result.push(step);
    }
  }
  return [...result, ...added];
}
