/** The commands that run scenarios and manage campaigns. */
import { type Command, type CommandGroup, command } from "../../runtime/command/definition.ts";
import {
  BASE,
  ISOLATION,
  OUTPUT,
  PLAN,
  queue,
  RESULTS_FOLDER,
  RUN_INPUT,
  CHANGED,
  SET,
  STRATEGY,
  VALIDATE,
  WORKERS,
  DESIGN_RULES,
} from "./flags.ts";
import {
  enabled,
  JSON_OUTPUT,
  list,
  oneOrMore,
  required,
  text,
  toggle,
  withDefault,
  zeroOrMore,
} from "../../runtime/command/flags.ts";
import { MAELSTROM } from "./maelstrom.ts";
import { MUTATE } from "./mutation.ts";

const REPORTER = text("output formats: progress (default), dot, json, junit, github, html");
const BASELINE = {
  baseline: text("a baseline file, or an earlier campaign's directory: compare kinds of failure and costs"),
  "cost-limit": text("fail if a cost has risen by more than this ratio: 1.25"),
  "save-baseline": text("write this campaign's baseline to this file"),
};

const CAMPAIGN_INPUT = {
  positionals: { scenarios: zeroOrMore("names, globs, or files that export scenarios") },
  flags: {
    seed: list("run exactly this seed"),
    seeds: text(
      "N: this many for each scenario, and a few more if they test too little; unlimited: until --time-limit or --bail; A..B: these, and any needed runs without faults, but not the corpus",
    ),
    base: BASE,
    set: SET,
    "time-limit": text("start no more runs after this time: 60s, 5m"),
    "run-timeout": text("kill a run that takes longer, and report its seed (default: the scenario's, or 30s)"),
    workers: WORKERS,
    bail: toggle("stop at the first failure that is not known", "x"),
    "max-failures": text("stop after this many failures"),
    "corpus-runs": text("how many variations of each corpus entry to run (default: 7 to 100, by their cost)"),
    ...BASELINE,
    "last-failed": toggle("repeat only the failures of the last campaign"),
    grep: text("run only scenarios whose name matches this regular expression", "g"),
    nemesis: text("inject only these kinds or families of faults: partition,crash,clock"),
    episodes: text("only: run nothing but a service's episodes; skip: only random faults"),
    exhaustive: toggle("skip no schedule of the episodes, however long that takes"),
    isolation: ISOLATION,
    plan: PLAN,
    strategy: STRATEGY,
    queue: queue("distribute the runs to `seedbed work` processes through Redis"),
    until: text("stop when a run is expected to find less new behaviour than this: new<0.001"),
    shard: text("run one part of the campaign: 1/4 to 4/4, or 0/4 to 3/4; see merge"),
    reporter: REPORTER,
    dashboard: toggle("show the dashboard while the campaign runs"),
    changed: CHANGED,
    coverage: toggle("report which lines and branches of the code under test were executed"),
    "coverage-files": list("measure the coverage of the files that match this glob; !glob excludes"),
    out: RESULTS_FOLDER,
    resume: text("continue the interrupted campaign in this directory"),
    all: toggle("include scenarios that are not run by default"),
    monitors: enabled("check monitors and invariants (--no-monitors keeps agree and assertions)"),
    "design-rules": DESIGN_RULES,
    shrink: enabled("shrink one short failure of each kind (--no-shrink: do not)"),
    "shrink-attempts": text("shrink each kind of failure for this many runs, with no time limit"),
    "shrink-budget": text("real time for all shrinking (default: up to 30 s of processor time)"),
    validate: VALIDATE,
    "verify-determinism": toggle("execute every run twice, in different processes, and compare"),
    ...OUTPUT,
  },
};

const campaign = command({
  name: "campaign",
  summary: "run scenarios with many seeds and report failures",
  ...CAMPAIGN_INPUT,
  flags: { ...CAMPAIGN_INPUT.flags, watch: toggle("run the campaign again whenever a file of the test changes") },
  run: async (args) =>
    args.watch
      ? (await import("../watch/watch.ts")).watchCampaign(args)
      : (await import("../commands/campaign.ts")).campaignCommand(args),
});

export const START: Command = command({
  name: "start",
  summary: "test the KV store, CRDTs, membership and balancer",
  ...CAMPAIGN_INPUT,
  flags: { ...CAMPAIGN_INPUT.flags, base: text("prefix of the seeds of --seeds N (default: seedbed)") },
  run: async (args) => (await import("../commands/start.ts")).startCommand(args),
});

export const RUNNING: CommandGroup = {
  title: "Run other simulations",
  commands: [
    campaign,
    command({
      name: "run",
      summary: "run one seed and print its operations",
      positionals: { scenario: required("a name, or a file that exports one scenario") },
      flags: { ...RUN_INPUT, validate: VALIDATE, ...OUTPUT },
      run: async (args) => (await import("../commands/run.ts")).runCommand(args),
    }),
    MAELSTROM,
    command({
      name: "list",
      summary: "list what is built in, or describe scenarios",
      positionals: { scenarios: zeroOrMore("names, globs or files of scenarios to describe") },
      flags: { json: JSON_OUTPUT, verbose: toggle("also show the fields and the effect of each fault kind", "v") },
      run: async (args) => (await import("../commands/list.ts")).listCommand(args),
    }),
  ],
};

const keep = command({
  name: "keep",
  summary: "save failures in corpus/ as regression tests",
  positionals: {
    repros: oneOrMore(
      "numbers of failures of the last campaign, repro files, or directories of failures; with --bug, also ids of entries",
    ),
  },
  flags: {
    known: text("the failure is not fixed yet, for this reason: campaigns tolerate its kind"),
    bug: text("a patch that brings the bug back, for corpus verify"),
  },
  run: async (args) => (await import("../commands/corpus.ts")).corpusAddCommand(args),
});

const IDS = { ids: oneOrMore("ids of entries, as corpus list prints them") };

const CORPUS: readonly Command[] = [
  { ...keep, name: "add" },
  command({
    name: "list",
    summary: "list the entries, with their ids and kinds of failure",
    flags: { json: JSON_OUTPUT },
    run: async (args) => (await import("../commands/corpus.ts")).corpusListCommand(args),
  }),
  command({
    name: "fixed",
    summary: "make known failures ordinary entries",
    positionals: IDS,
    run: async (args) => (await import("../commands/corpus.ts")).corpusFixedCommand(args),
  }),
  command({
    name: "verify",
    summary: "check that each entry still fails with the patch of its bug",
    positionals: { ids: zeroOrMore("ids of entries (default: all)") },
    flags: {
      renew: toggle("if only another run finds the bug, store that run, shrunk"),
      seeds: text("the most fresh seeds to try for each entry (default 1000)"),
      "time-limit": text("the longest search for each entry (default 2m)"),
      workers: WORKERS,
    },
    run: async (args) => (await import("../commands/corpus-verify.ts")).corpusVerifyCommand(args),
  }),
  command({
    name: "remove",
    summary: "remove entries",
    positionals: IDS,
    run: async (args) => (await import("../commands/corpus.ts")).corpusRemoveCommand(args),
  }),
];

export const MORE_CAMPAIGNS: CommandGroup = {
  title: "Manage campaigns",
  commands: [
    keep,
    { name: "corpus", summary: "list, verify, change and remove the entries of corpus/", subcommands: CORPUS },
    MUTATE,
    command({
      name: "merge",
      summary: "combine the shards of a campaign into one report",
      positionals: { folders: oneOrMore("directories written by campaign --shard") },
      flags: {
        out: RESULTS_FOLDER,
        ...BASELINE,
        reporter: REPORTER,
        partial: toggle("accept missing or interrupted shards"),
        ...OUTPUT,
      },
      run: async (args) => (await import("../commands/merge.ts")).mergeCommand(args),
    }),
    command({
      name: "work",
      summary: "execute runs for a campaign started with --queue",
      flags: { queue: queue("the campaign's Redis server"), workers: WORKERS, quiet: toggle("print nothing", "q") },
      run: async (args) => (await import("../commands/work.ts")).workCommand(args),
    }),
    command({
      name: "dashboard",
      summary: "watch campaigns in the terminal",
      positionals: { folder: withDefault("a campaign's directory, or a directory of campaigns", ".seedbed/runs") },
      run: async (args) => (await import("../commands/dashboard.ts")).dashboardCommand(args),
    }),
  ],
};
