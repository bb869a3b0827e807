// Every flag of `campaign`, and the pairs of them that the table leaves out. ways.test.ts compares this with the tool.

/** The flags that choose or change runs, with their values. Null omits a flag, true gives it, and false is `--no-`. */
export const CROSSED = {
  seed: [null, true],
  seeds: [null, "24", "1..24"],
  // These make ordinary seeds look like the names of guided and aimed runs.
  base: [null, "ci/coverage/7", "x/aimed"],
  "last-failed": [null, true],
  grep: [null, "^echo$"],
  "corpus-runs": [null, "3"],
  set: [null, "latencyUs=700"],
  plan: [null, "plan.json"],
  nemesis: [null, "pause"],
  strategy: [null, "targeted", "coverage"],
  monitors: [null, false],
  "design-rules": [null, false],
  validate: [null, "all", false],
  "run-timeout": [null, "5m"],
  "verify-determinism": [null, true],
  coverage: [null, true],
  "coverage-files": [null, "echo.scenario.mjs"],
  verbose: [null, true],
  "time-limit": [null, "30m"],
  until: [null, "new<0.001"],
  bail: [null, true],
  "max-failures": [null, "2"],
  shrink: [null, false],
  "shrink-attempts": [null, "40"],
  "shrink-budget": [null, "5m"],
  baseline: [null, "baseline.json"],
  "cost-limit": [null, "1.25"],
  "save-baseline": [null, "saved.json"],
  workers: ["1", "2"],
  // Two shards run, and `merge` compares them with the baseline. With "compared", each shard does that too.
  shard: [null, "plain", "compared"],
  resume: [null, true],
  queue: [null, true],
  watch: [null, true],
};

/** The other flags, by the reason why they are not crossed. */
export const NOT_CROSSED = {
  "changes only the output": ["out", "reporter", "dashboard", "json", "quiet"],
  "chooses only among built-in scenarios": ["all"],
  "needs a git repository": ["changed"],
  "needs a service or real processes": ["episodes", "exhaustive", "isolation"],
};

/** What else differs between rows. */
export const SITUATIONS = {
  // The only runs that show the bug: some of the campaign's own, an entry of the corpus, or seeds of the baseline.
  bug: ["seed", "entry", "baseline"],
  // A second bug is a known failure. It must fail no campaign, and must not excuse the first.
  known: [null, true],
  // Every row replays its failure, and then gives it to this command.
  command: ["shrink", "explain", "keep"],
};

// In the lists below, "name" stands for any value but null, and "name=value" for one value.

/** The tool refuses each of these flags together with any in its list. */
export const REFUSED = {
  seed: ["seeds"],
  "last-failed": ["seed", "seeds", "base", "shard", "resume"],
  plan: ["strategy"],
  "strategy=coverage": ["seed", "seeds=1..24", "last-failed", "shard", "queue"],
  bail: ["max-failures"],
  coverage: ["resume", "queue"],
  "coverage-files": ["resume", "queue"],
  watch: ["resume", "queue", "shard", "coverage", "coverage-files", "last-failed", "save-baseline"],
  "cost-limit": ["baseline=null"],
};

/** Pairs that no row can have. */
export const IMPOSSIBLE = {
  // These flags leave out the corpus.
  "bug=entry": ["seed", "seeds=1..24", "set", "plan", "nemesis"],
  "bug=baseline": ["baseline=null"],
  "shard=compared": ["baseline=null"],
  // The seeds would be random.
  "base=null": ["seeds=24", "strategy=coverage"],
};

/** The words for a row's flags. `actual` replaces values that only stand for something, such as an address. */
export function wordsOf(row, actual = {}) {
  const seed = row.seed ? Array.from({ length: 24 }, (_, index) => `s${index}`) : null;
  const values = { ...row, seed, ...actual };
  return Object.keys(CROSSED).flatMap((name) => [values[name] ?? []].flat().map((value) => wordOf(name, value)));
}

function wordOf(name, value) {
  if (typeof value === "string") return `--${name}=${value}`;
  return value ? `--${name}` : `--no-${name}`;
}
