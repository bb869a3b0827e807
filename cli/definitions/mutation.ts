/** The command that tests scenarios with mutants of the code under test. */
import { type Command, command } from "../../runtime/command/definition.ts";
import { OUTPUT, RESULTS_FOLDER, SET, VALIDATE, WORKERS } from "./flags.ts";
import { enabled, list, text, toggle, zeroOrMore } from "../../runtime/command/flags.ts";

export const MUTATE: Command = command({
  name: "mutate",
  summary: "plant small bugs and report those that a campaign misses",
  positionals: { scenarios: zeroOrMore("names, globs, or files that export scenarios") },
  flags: {
    files: list("the code to mutate: a file, a directory or a glob; !glob excludes"),
    sample: text("how many mutants to draw, or all (default 30)"),
    "sample-seed": text("the seed of the sample (default: seedbed)"),
    only: list("test these mutants instead of a sample: ids or file:line, separated by commas"),
    budget: text("processor time for each mutant, and for the baseline (default 10s)"),
    seeds: text("at most this many seeds for each scenario (default: no limit)"),
    base: text("prefix of the seeds of the runs (default: the seed of the sample)"),
    "min-score": text("exit with 1 if less than this percentage is killed (default 100)"),
    corpus: enabled("also run the repros of the corpus (--no-corpus: only new seeds)"),
    set: SET,
    grep: text("run only scenarios whose name matches this regular expression", "g"),
    all: toggle("let globs match scenarios that are not run by default"),
    validate: VALIDATE,
    workers: WORKERS,
    out: RESULTS_FOLDER,
    resume: text("continue the interrupted mutation test in this directory"),
    ...OUTPUT,
  },
  run: async (args) => (await import("../commands/mutate.ts")).mutateCommand(args),
});
