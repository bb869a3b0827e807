/** The commands that examine one run. */
import { type CommandGroup, command } from "../../runtime/command/definition.ts";
import { HISTORY, ISOLATION, OUTPUT, QUIET, RUN_INPUT, TARGET, VALIDATE, WORKERS } from "./flags.ts";
import {
  enabled,
  JSON_OUTPUT,
  list,
  optional,
  required,
  text,
  toggle,
  zeroOrMore,
} from "../../runtime/command/flags.ts";

const REPRO = required("a repro file: repro.json or shrunk.json");
const FAILURE = "the number of a failure of the last campaign, or a repro file";
const SCENARIO_FILE = text("the file that exports the repro's scenario, if it has moved");

export const DEBUGGING: CommandGroup = {
  title: "Examine a failure further",
  commands: [
    command({
      name: "replay",
      summary: "run a failure or one seed again",
      positionals: { target: optional(`${FAILURE}, or a scenario with --seed (default: 1)`) },
      flags: {
        scenario: SCENARIO_FILE,
        ...RUN_INPUT,
        validate: VALIDATE,
        ...OUTPUT,
        until: text("stop at this virtual time, in ms, and print each node's state, log and durable files"),
        inspect: toggle("wait for a debugger on loopback, and stop at the first line of your code"),
        "break-at": text('like --inspect, but stop in the handler of this event: its number, or "violation"'),
        "inspect-port": text("the debugger's port (default 9229; 0: any free port)"),
        times: text("for real processes: the number of replays (default 3)"),
        isolation: ISOLATION,
      },
      run: async (args) => (await import("../commands/replay.ts")).replayCommand(args),
    }),
    command({
      name: "shrink",
      summary: "remove faults and operations that a failure does not need",
      positionals: { target: required(FAILURE) },
      flags: {
        scenario: SCENARIO_FILE,
        out: text("output file (default: shrunk.json next to the repro)"),
        "shrink-attempts": text("stop after this many runs"),
        "shrink-budget": text("stop after this time, and keep the smallest failure: 30s, 5m"),
        "time-limit": text("same as --shrink-budget"),
        workers: WORKERS,
        ...OUTPUT,
      },
      run: async (args) => (await import("../commands/shrink.ts")).shrinkCommand(args),
    }),
    command({
      name: "explain",
      summary: "find the faults and the steps that led to a failure",
      positionals: { target: optional(`${FAILURE}, or a scenario with --seed (default: 1)`) },
      flags: {
        scenario: SCENARIO_FILE,
        ...RUN_INPUT,
        all: toggle("list every step of every layer, instead of a selection"),
        shrink: enabled(
          "first shrink an unshrunk failure for up to 30 processor seconds (--no-shrink, --json: do not)",
        ),
        workers: WORKERS,
        json: JSON_OUTPUT,
        quiet: QUIET,
      },
      run: async (args) => (await import("../commands/explain.ts")).explainCommand(args),
    }),
    command({
      name: "report",
      summary: "write an HTML report of a run, a campaign or a history",
      positionals: {
        target: optional(
          `${FAILURE}, a scenario with --seed, a history file, or a campaign's directory (default: the last campaign)`,
        ),
        histories: zeroOrMore("further history files"),
      },
      flags: {
        scenario: SCENARIO_FILE,
        ...RUN_INPUT,
        out: text("output file (default: report.html or shrunk.html next to the repro)"),
        ...HISTORY,
        around: text("an event number that the report of a long run must include"),
        explain: enabled("explain the failure, which takes up to 30 s (--no-explain: do not)"),
        open: toggle("open the report in the browser"),
        ...OUTPUT,
        json: toggle("print the verdict and the file name as JSON"),
      },
      run: async (args) => (await import("../commands/report.ts")).reportCommand(args),
    }),
    command({
      name: "show",
      summary: "print the events that led to a failure",
      positionals: { target: TARGET },
      flags: {
        scenario: SCENARIO_FILE,
        ...RUN_INPUT,
        around: text("print the causes of this event number, and the events near it"),
        follow: list(
          "print every step that carries, stores or replaces this value or key, or those of an operation (op7)",
        ),
        host: list("print only the records of this host"),
        type: list("print only messages of this type"),
        only: text("print only these kinds of records: client, net, disk, host, nemesis, log, observe, …"),
      },
      run: async (args) => (await import("../commands/show.ts")).showCommand(args),
    }),
    command({
      name: "diff",
      summary: "find the first event at which two runs differ",
      positionals: { first: REPRO, second: required("the repro file to compare it with") },
      run: async (args) => (await import("../commands/diff.ts")).diffCommand(args),
    }),
    command({
      name: "export",
      summary: "convert a run for Perfetto, ShiViz, Jepsen and others",
      positionals: { target: TARGET },
      flags: {
        scenario: SCENARIO_FILE,
        ...RUN_INPUT,
        format: text("perfetto, shiviz, porcupine, edn (Jepsen) or itf (Apalache)"),
        out: text("output file (default: stdout)"),
      },
      run: async (args) => (await import("../commands/export.ts")).exportCommand(args),
    }),
  ],
};
