/** What `seedbed <command> --help` shows besides the flags themselves: examples, a page of the manual, and headings. */

export type Help = {
  /** Command lines without the leading `seedbed`, each with its purpose. */
  readonly examples: { readonly [line: string]: string };
  /** Path of the command's manual page, relative to docs/. */
  readonly page: string;
  /**
   * Maps each heading of the help text to the names of its flags, separated by spaces. Other flags are listed as
   * options.
   */
  readonly groups?: { readonly [heading: string]: string };
};

const CAMPAIGN_GROUPS = {
  "Common options": "seeds base time-limit bail set plan out verbose",
  "Which runs": "seed grep all corpus-runs last-failed changed shard resume",
  Faults: "nemesis strategy",
  "When to stop": "max-failures until run-timeout",
  Checks: "monitors design-rules validate verify-determinism coverage coverage-files",
  Shrinking: "shrink shrink-budget shrink-attempts",
  Workers: "workers queue",
  "Services only": "episodes exhaustive isolation",
  Comparison: "baseline cost-limit save-baseline",
  Output: "reporter dashboard json quiet",
};

const ONE_RUN = { "Without a repro": "seed set plan strategy" };
const REAL_PROCESSES = "Real processes, in any language";

/** The additional help of each top-level command, keyed by the command's name. */
export const HELP: { readonly [command: string]: Help } = {
  start: { examples: { start: "test the core systems" }, page: "guide/first-campaign.md", groups: CAMPAIGN_GROUPS },
  try: {
    examples: {
      try: "simulate the Node service in this directory",
      'try --start "bin/rails server"': "test any application as real processes",
    },
    page: "start/modes.md",
    groups: {
      "Both modes": "env files flows exhaustive accept-gaps workers",
      "Simulated Node services": "setup engine replicas client durable seeds base",
      [REAL_PROCESSES]: "start prepare server startup budget isolation",
    },
  },
  maelstrom: {
    examples: {
      "maelstrom test -w broadcast --bin node.js --time-limit 20 --nemesis partition": "one test, as in Maelstrom",
      "maelstrom test -w echo --bin ./cmd/echo --test-count 100": "a Go package, with many seeds",
    },
    page: "simulation/maelstrom.md",
  },
  flows: { examples: { "flows --flow checkout": "send the requests of one flow" }, page: "services/flows.md" },
  record: {
    examples: { "record -- npm test": "keep the requests that the tests send" },
    page: "services/flows.md",
    groups: { [REAL_PROCESSES]: "start prepare server startup env files port isolation" },
  },
  init: {
    examples: { "init --workload lock": "write a scenario and a toy lock to replace" },
    page: "simulation/workloads.md",
  },
  lesson: { examples: { lesson: "find the bug of a small register" }, page: "guide/first-campaign.md" },
  campaign: {
    examples: {
      "campaign kv --seeds 100": "test the built-in KV store",
      "campaign my.scenario.ts --bail": "test your system until a run fails",
      "campaign my.scenario.ts --watch": "test it again after each edit",
    },
    page: "reference/cli.md",
    groups: { ...CAMPAIGN_GROUPS, "After each edit": "watch" },
  },
  run: { examples: { "run kv --seed 7 --set nodes=3": "one run on three nodes" }, page: "simulation/scenarios.md" },
  list: { examples: { "list kv": "show its hosts, settings, faults and checks" }, page: "simulation/scenarios.md" },
  replay: {
    examples: {
      replay: "repeat the first failure of the last campaign",
      "replay lesson-stale-read --seed 13": "repeat one seed",
      "replay 2 --break-at violation": "stop at the violation, in Chrome or VS Code",
    },
    page: "guide/read-a-failure.md",
    groups: { ...ONE_RUN, Debugger: "inspect break-at inspect-port", "Real processes": "times isolation" },
  },
  shrink: {
    examples: { "shrink 1": "shrink failure 1 further, with no time limit" },
    page: "campaigns/shrinking.md",
  },
  explain: {
    examples: { "explain 2": "print the cause of failure 2 of the last campaign" },
    page: "guide/read-a-failure.md",
  },
  report: {
    examples: { "report --open": "show the last campaign in the browser" },
    page: "campaigns/report.md",
    groups: { ...ONE_RUN, "For a history": "format model option" },
  },
  show: {
    examples: { "show shrunk.json --host n1": "print what happened on n1" },
    page: "campaigns/report.md",
    groups: ONE_RUN,
  },
  diff: { examples: { "diff repro.json shrunk.json": "compare two runs" }, page: "campaigns/report.md" },
  export: {
    examples: { "export repro.json --format edn": "write the history for Jepsen's tools" },
    page: "campaigns/report.md",
    groups: ONE_RUN,
  },
  keep: {
    examples: {
      "keep 1": "later campaigns run failure 1 first",
      'keep 1 --known "bug 17"': "tolerate its kind of failure until it is fixed",
      "keep 1 --bug undo-fix.patch": "also store the bug, for corpus verify",
    },
    page: "guide/ci.md",
  },
  corpus: {
    examples: {
      "corpus list": "print each entry with its id",
      "corpus fixed 9c41e377": "end a known failure",
      "corpus verify --renew": "check that the entries still find their bugs",
    },
    page: "guide/regressions.md",
  },
  mutate: {
    examples: { "mutate my.scenario.ts --files src": "see which bugs the scenario would miss" },
    page: "campaigns/mutation.md",
    groups: {
      Mutants: "files sample sample-seed only min-score",
      "Runs for each mutant": "budget seeds base corpus set grep all validate",
    },
  },
  merge: { examples: { "merge part-0 part-1 --out whole": "combine two shards" }, page: "reference/store.md" },
  work: { examples: { "work --queue redis://localhost": "join a campaign" }, page: "campaigns/queue.md" },
  check: {
    examples: { "check history.edn --model cas-register": "check a Jepsen history" },
    page: "simulation/checkers.md",
  },
  "crash-check": {
    examples: { "crash-check save.js --verify verify.js": "crash the script at every write" },
    page: "services/crash-check.md",
  },
  tla: { examples: { "tla check Spec.tla": "explore all states of a specification" }, page: "simulation/tla.md" },
  live: {
    examples: { "live my.target.mjs --duration 10s": "test a cluster of real servers" },
    page: "services/live.md",
  },
  serve: { examples: { "serve etcd": "start one member on localhost:2379" }, page: "systems/serve.md" },
};
