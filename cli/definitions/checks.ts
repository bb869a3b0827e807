/** The commands that check recorded histories, crash states and TLA+ specifications. */
import { type CommandGroup, command } from "../../runtime/command/definition.ts";
import { OUTPUT, QUIET, RUN_INPUT, TARGET, HISTORY } from "./flags.ts";
import { enabled, JSON_OUTPUT, list, oneOrMore, required, text, toggle } from "../../runtime/command/flags.ts";

const SPEC = { spec: required("a .tla file") };

const MODEL = {
  config: text("a TLC configuration (default: the .cfg file next to the specification, or its CONFIG section)"),
  library: list("also look for modules in this directory"),
  "time-limit": text("stop after this time: 60s, 5m"),
  "max-distinct": text("stop at this many distinct states"),
  "max-generated": text("stop at this many generated states"),
  "max-depth": text("explore behaviours of at most this many states"),
  "max-memory": text("stop at about this many MiB (default 3072)"),
  ...OUTPUT,
};

const TLA_COMMANDS = [
  command({
    name: "check",
    summary: "model-check a specification, with TLC's semantics",
    positionals: SPEC,
    flags: {
      ...MODEL,
      continue: toggle("continue after a violation, to count all states"),
      "depth-first": toggle("search depth-first: counterexamples come sooner, but are longer"),
      itf: text("write the counterexample to this file, as ITF JSON"),
      simulate: toggle("take random walks instead of exploring all states; this can only find errors"),
      walks: text("with --simulate: the number of walks (default 1000)"),
      seed: text("with --simulate: an integer that determines the walks (default 1)"),
    },
    run: async (args) => (await import("../commands/tla-check.ts")).tlaCheckCommand(args),
  }),
  command({
    name: "translate",
    summary: "write the TLA+ translation of a PlusCal algorithm into its module",
    positionals: SPEC,
    flags: { check: toggle("write nothing; exit with 1 if the translation is missing or out of date"), ...OUTPUT },
    run: async (args) => (await import("../commands/tla-translate.ts")).tlaTranslateCommand(args),
  }),
  command({
    name: "coverage",
    summary: "count how often model checking takes each action",
    positionals: SPEC,
    flags: MODEL,
    run: async (args) => (await import("../commands/tla-coverage.ts")).tlaCoverageCommand(args),
  }),
  command({
    name: "cross-check",
    summary: "compare the verdict and state counts with TLC's (set TLA2TOOLS_JAR to its jar)",
    positionals: SPEC,
    flags: MODEL,
    run: async (args) => (await import("../commands/tla-cross-check.ts")).tlaCrossCheckCommand(args),
  }),
  command({
    name: "validate",
    summary: "replay a run and check each step against the scenario's specification",
    positionals: { target: TARGET },
    flags: { ...RUN_INPUT, ...OUTPUT },
    run: async (args) => (await import("../commands/tla-validate.ts")).tlaValidateCommand(args),
  }),
];

export const CHECKING: CommandGroup = {
  title: "Run a checker",
  commands: [
    command({
      name: "check",
      summary: "check recorded histories, such as Jepsen's",
      positionals: { files: oneOrMore("history files") },
      flags: { ...HISTORY, ...OUTPUT },
      run: async (args) => (await import("../commands/check.ts")).supervisedCheckCommand(args),
    }),
    command({
      name: "crash-check",
      summary: "verify a script's files in every state after a crash",
      positionals: { script: required("a Node script that writes files, and prints a line for each completed step") },
      flags: {
        verify: text("a script that reads those lines from stdin after a crash, and exits non-zero if data is lost"),
        checks: text("check at most this many crashes of the script (default 2000)"),
        "recovery-checks": text("check at most this many crashes of the verifier (default: as --checks)"),
        "power-loss": enabled("check power losses as well as kills (--no-power-loss: only kills)"),
        "sector-bytes": text("the sector size: a power of two from 16 to 4096 (default 512)"),
        seed: text("determines timing, random numbers and any selection of states (default 1)"),
        env: list("an environment variable of both scripts: NAME=value"),
        files: list("a project file or directory that the scripts may read"),
        "run-timeout": text("the processor time that one run of a script may take (default 30s)"),
        json: JSON_OUTPUT,
        quiet: QUIET,
      },
      run: async (args) => (await import("../commands/crash-check.ts")).crashCheckCommand(args),
    }),
    { name: "tla", summary: "check TLA+ specifications, and runs against them", subcommands: TLA_COMMANDS },
  ],
};
