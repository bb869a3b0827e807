/**
 * Defines the commands for getting started (`try`, `flows`, `record`, `init`) and those about Seedbed itself (`lesson`,
 * `bugs`, `doctor`).
 */
import { type Command, type CommandGroup, command } from "../../runtime/command/definition.ts";
import { START } from "./campaigns.ts";
import { BASE, ISOLATION, QUIET, STRATEGY, WORKERS } from "./flags.ts";
import { JSON_OUTPUT, list, text, toggle, withDefault, zeroOrMore } from "../../runtime/command/flags.ts";

const PROBING = {
  setup: list("a migration or seed script, or an .sql file, to run first"),
  files: list("a project file or directory that the programs read"),
  env: list("an environment variable in addition to .env: NAME=value"),
  engine: text("what serves as Postgres: installed, seedbed or pglite (default: the first that can)"),
};

const PROCESSES = {
  start: list("run this command as a real process, in any language; repeat it for workers"),
  prepare: list("with --start: a command that migrates or seeds the private database"),
  server: list("with --start: a server to provide, and its address if unusual: mysql, postgres@db:5433"),
  startup: text("with --start: how long the application may take to listen (default 1m)"),
  isolation: ISOLATION,
};

export const STARTING: CommandGroup = {
  title: "Test a service",
  commands: [
    START,
    command({
      name: "try",
      summary: "test a service and its database under faults",
      positionals: { programs: zeroOrMore("entry files, as in `node FILE` (default: from package.json)") },
      flags: {
        client: text("a file that exports invoke(operation) (default: generate one)"),
        replicas: list("number of hosts for all programs, or for one: 3, worker=3"),
        ...PROBING,
        flows: list("a HAR, Postman, .http or flows file with requests (default: those in the project)"),
        durable: toggle("also check that no acknowledged write is lost"),
        exhaustive: toggle("skip no schedule of the episodes, however long that takes"),
        "accept-gaps": list("let a kind of gap pass, such as budget; the verdict names the kinds"),
        seeds: text("number of runs (default 30)"),
        base: BASE,
        workers: WORKERS,
        "run-timeout": text("kill a run that takes longer (default 30s); above 5m, it also extends the probe's limit"),
        ...PROCESSES,
        budget: text(
          "with --start: how long to race each write with other requests; its other checks get multiples of this (default 15s)",
        ),
      },
      run: async (args) => (await import("../commands/try.ts")).tryCommand(args),
    }),
    command({
      name: "flows",
      summary: "run a service's flows once, and show what each step does",
      positionals: { targets: zeroOrMore("a scenario file, or entry files as for try (default: the project's)") },
      flags: {
        flow: list("run only the flow with this name"),
        probe: toggle("find the servers and routes again, as try does; implied by the next four flags"),
        ...PROBING,
        isolation: ISOLATION,
        verbose: toggle("show whole bodies, headers and the log of every step"),
        json: JSON_OUTPUT,
      },
      run: async (args) => (await import("../commands/flows.ts")).flowsCommand(args),
    }),
    command({
      name: "record",
      summary: "keep the requests of tests or clicks as flows for try",
      positionals: { command: zeroOrMore("the command and its arguments, after --: seedbed record -- npm test") },
      flags: {
        out: text("the flows file (default: <name>.flows.json next to package.json)"),
        ...PROCESSES,
        env: list("with --start: an environment variable: NAME=value"),
        files: list("with --start: a file or directory outside of the project that the commands need"),
        port: text("with --start: the local port to record at (default: a free one)"),
      },
      run: async (args) => (await import("../commands/record-processes.ts")).recordEither(args),
    }),
    command({
      name: "init",
      summary: "create an example system, scenario and CI workflow",
      positionals: { folder: withDefault("the directory to write to", ".") },
      flags: {
        workload: text(
          "start from a ready workload, such as key-value, lock or queue; model for any other API; replicated for invariants",
        ),
        go: toggle("write the workload's participant in Go: key-value, lock or queue"),
        typescript: toggle("with --workload model: write TypeScript that uses a Host and rpc, not a Node program"),
      },
      run: async (args) => (await import("../commands/init.ts")).initCommand(args),
    }),
  ],
};

/** The shell completion command. It has no `run` function, because yargs implements it. */
export const COMPLETION: Command = { name: "completion", summary: "print a completion script for bash or zsh" };

const bugsList = command({
  name: "list",
  summary: "list the bug catalogue",
  flags: { json: toggle("print one JSON document, with the patches") },
  run: async (args) => (await import("../commands/bugs.ts")).bugsListCommand(args),
});

const bugsRun = command({
  name: "run",
  summary: "apply each bug and count the seeds needed to find it",
  positionals: { ids: zeroOrMore("bug ids (default: all)") },
  flags: {
    correct: toggle("run the catalogue of correct changes instead: no seed may fail (default 20 seeds, 1 start)"),
    seeds: text("end a search after this many seeds (default 1000)"),
    strategy: STRATEGY,
    budget: text("end a search after this much processor time: 30s"),
    starts: text("number of searches for each bug (default 3)"),
    "client-seeds": text(
      "after the first failure, try this many more seeds for one that clients can see (default 300)",
    ),
    by: text("what must detect the bug: checks (default), or specification for TLA+ validation alone"),
    workers: WORKERS,
    quiet: QUIET,
    json: JSON_OUTPUT,
  },
  run: async (args) => (await import("../commands/bugs-run.ts")).bugsRunCommand(args),
});

export const OTHER: CommandGroup = {
  title: "Other",
  commands: [
    command({
      name: "lesson",
      summary: "watch Seedbed find, shrink and explain a bug",
      run: async ({ color }) => (await import("../commands/lesson.ts")).lessonCommand({ color }),
    }),
    {
      ...bugsList,
      name: "bugs",
      summary: "list the bug catalogue, or measure detection (bugs run)",
      subcommands: [bugsList, bugsRun],
    },
    command({
      name: "doctor",
      summary: "print versions and test determinism on this machine",
      flags: { json: JSON_OUTPUT },
      run: async (args) => (await import("../commands/doctor.ts")).doctorCommand(args),
    }),
    COMPLETION,
  ],
};
