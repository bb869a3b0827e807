// The rows of the table: a covering array, in which each accepted pair of values occurs at least once.
import { createHash } from "node:crypto";
import { CROSSED, IMPOSSIBLE, REFUSED, SITUATIONS } from "./flags.mjs";

export const FACTORS = { ...SITUATIONS, ...CROSSED };

/** A choice is one value of one factor. */
export const CHOICES = Object.entries(FACTORS).flatMap(([name, values]) => values.map((value) => ({ name, value })));

/** Each row is the best of so many candidates for each entry of FIXED_SEEDS. */
const CANDIDATES = 8;

/** Each row has one of these. A random base would make it depend on luck, and `--until` alone does not bound its runs. */
const FIXED_SEEDS = [
  { seed: true },
  { seeds: "1..24" },
  { "last-failed": true },
  ...CROSSED.base.slice(1).flatMap((base) => [
    { base, seeds: "24" },
    { base, until: null },
  ]),
].map((flags) => CHOICES.filter(({ name, value }) => flags[name] === value));

/** These entry points have few options, which are written here as the flags that they stand for. */
const OTHER_ROWS = [
  {
    via: "library",
    bug: "seed",
    command: "keep",
    workers: "2",
    known: true,
    validate: "all",
    "verify-determinism": true,
  },
  {
    via: "library",
    bug: "seed",
    command: "shrink",
    workers: "1",
    monitors: false,
    "design-rules": false,
    "run-timeout": "5m",
  },
  { via: "vitest", bug: "seed", command: "explain", workers: "1", seeds: "1..24", known: true, "run-timeout": "5m" },
  // Only counted seeds include the corpus. They are random here, but none of them has the bug.
  { via: "vitest", bug: "entry", command: "keep", workers: "2", seeds: "24" },
];

/** Pairs do not ensure that `merge` itself runs a failing seed under the flags of its shards. */
const MERGE_ROW = {
  bug: "baseline",
  command: "explain",
  seeds: "1..24",
  monitors: false,
  "design-rules": false,
  "run-timeout": "5m",
  baseline: "baseline.json",
  "cost-limit": "1.25",
  workers: "1",
  shard: "plain",
};

export function rankOf(text) {
  return createHash("sha256").update(text).digest().readUInt32BE();
}

/** Whether REFUSED or IMPOSSIBLE has this pair of choices. */
export function isListed(lists, x, y) {
  const termsOf = ({ name, value }) => (value === null ? [`${name}=null`] : [name, `${name}=${value}`]);
  const has = (key, item) => termsOf(key).some((term) => termsOf(item).some((other) => lists[term]?.includes(other)));
  return has(x, y) || has(y, x);
}

export function rowsOf() {
  const goesWith = (x, y) => x.name !== y.name && !isListed(REFUSED, x, y) && !isListed(IMPOSSIBLE, x, y);
  const partnersOf = () => new Map(CHOICES.map((x) => [x, new Set(CHOICES.filter((y) => goesWith(x, y)))]));
  const accepted = partnersOf();
  const uncovered = partnersOf();
  const gainOf = (x, chosen) => chosen.filter((y) => uncovered.get(x).has(y)).length;

  /** Adds the choice that covers most for each name in turn. Null if that leads to a dead end. */
  function complete(given, names) {
    const chosen = [...new Set(given)];
    if (chosen.some((x) => chosen.some((y) => x !== y && !accepted.get(x).has(y)))) return null;
    for (const name of names.filter((each) => given.every((x) => x.name !== each))) {
      const fitting = CHOICES.filter((x) => x.name === name && chosen.every((y) => accepted.get(x).has(y)));
      if (fitting.length === 0) return null;
      fitting.sort((x, y) => gainOf(y, chosen) - gainOf(x, chosen) || uncovered.get(y).size - uncovered.get(x).size);
      chosen.push(fitting[0]);
    }
    return chosen;
  }

  const rows = [];
  for (;;) {
    const [first] = CHOICES.toSorted((x, y) => uncovered.get(y).size - uncovered.get(x).size);
    const [second] = uncovered.get(first);
    if (second === undefined) return [...rows, ...OTHER_ROWS, MERGE_ROW];
    const orders = Array.from({ length: CANDIDATES }, (_, index) => shuffledNames(`${rows.length} ${index}`));
    const candidates = orders
      .flatMap((names) => FIXED_SEEDS.map((seeds) => complete([first, second, ...seeds], names)))
      .filter((each) => each !== null);
    const worthOf = (chosen) => chosen.reduce((sum, x) => sum + gainOf(x, chosen), 0) / costOf(rowOf(chosen));
    const [best] = candidates.sort((x, y) => worthOf(y) - worthOf(x));
    if (best === undefined) throw new Error(`No row was found for ${JSON.stringify([first, second])}.`);
    rows.push(rowOf(best));
    for (const x of best) for (const y of best) uncovered.get(x).delete(y);
  }
}

/** Roughly how many commands a row takes. */
function costOf({ shard, resume, queue }) {
  return 3 + (shard ? 3 : 0) + 2 * (resume ? 2 : 1) * (queue ? 1.5 : 1);
}

function shuffledNames(seed) {
  const ranked = Object.keys(FACTORS).map((name) => ({ name, rank: rankOf(`${seed} ${name}`) }));
  return ranked.sort((x, y) => x.rank - y.rank).map(({ name }) => name);
}

function rowOf(chosen) {
  return Object.fromEntries(Object.keys(FACTORS).map((name) => [name, chosen.find((x) => x.name === name).value]));
}

export function nameOf(row) {
  const given = Object.entries(row).filter(([, value]) => value !== null);
  return given.map(([name, value]) => ({ true: name, false: `no-${name}` })[value] ?? `${name}=${value}`).join(" ");
}
