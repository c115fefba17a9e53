// A line-by-line diff, using the algorithm from Eugene W. Myers, "An O(ND) Difference Algorithm and Its
// Variations".

/** If more lines than this differ, all of them are treated as replaced, because the search is quadratic. */
const CHANGES_MAX = 1500;

/**
 * The search also gives up after comparing this many characters, because repetitive text matches everywhere.
 */
const COMPARED_MAX = 50_000_000;

/**
 * Returns the steps that turn one list of lines into another, each as {kind: 'same' | 'old' | 'new', text}.
 * The result's `gaveUp` property is true if the search hit a limit.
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
 * Returns, for each number of edits, the furthest position in the old text that can be reached on each
 * diagonal. A diagonal is the number of old lines consumed minus the number of new lines: -2, 0 or 2 after
 * two edits.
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

/** Returns true if the last edit on a diagonal inserts a new line, and false if it deletes an old line. */
function inserts(before, i) {
  return i === 0 || (i < before.length && before[i - 1] < before[i]);
}

/** Reconstructs the steps by backtracking from the end. */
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

/** Reorders each hunk so that the deleted lines come before the inserted lines. */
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
