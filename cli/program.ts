/**
 * The commands and their flags, for yargs. What a command executes is loaded when it is called: `--help` needs none of
 * it.
 */
import yargs, { type Argv } from "yargs";
import type { DashboardArguments } from "./commands/dashboard.ts";
import type { WorkArguments } from "./commands/work.ts";
import { UsageError } from "../runtime/errors.ts";
import { toolVersion } from "../runtime/version.ts";
import { queueFlag } from "./queue-flag.ts";
import { addRuns } from "./run-flags.ts";
import { addTla } from "./tla-flags.ts";
import { common, FLAG, list, STRATEGY, text, VALIDATE } from "./flags.ts";
import { demandWords, explained } from "./words.ts";

const COLOR = {
  type: "boolean",
  describe: "colour, whatever the terminal says (--no-color: none)",
  global: true,
} as const;
/** Runs one command line and returns its exit code. Throws UsageError for what is wrong with it. */
export async function main(words: readonly string[]): Promise<number> {
  const known = demandWords(words);
  let exitCode = 0;
  const finish = (code: number): void => {
    exitCode = code;
  };
  const parser = yargs([...known])
    .scriptName("seedbed")
    .usage("$0 <command>: deterministic simulation and fault injection for stateful distributed systems")
    .parserConfiguration({
      "parse-numbers": false,
      "parse-positional-numbers": false,
      "camel-case-expansion": true,
      "boolean-negation": true,
      "greedy-arrays": false,
    })
    .strict()
    .exitProcess(false)
    .version(toolVersion())
    .alias("h", "help")
    .option("color", COLOR)
    .demandCommand(1, "A command is missing.")
    .completion("completion", "print a script for shell completion (bash, zsh)")
    .epilogue(
      "Exit codes: 0 held, 1 failed, 2 unknown, 3 nondeterminism, 4 nothing matched, 64 usage, 70 internal error, 130 interrupted.",
    )
    .fail((message, error) => {
      // What yargs itself throws, also around an error of a coerce function, is about the words of the user.
      if (error && error.name !== "YError") throw error;
      throw new UsageError(explained(message ?? error.message, words));
    });
  addCampaign(parser, finish);
  addRuns(parser, finish);
  addOthers(parser, finish);
  addTla(parser, finish);
  await parser.parseAsync();
  return exitCode;
}

function addCampaign(parser: Argv, finish: (code: number) => void): void {
  parser.command(
    "campaign [scenarios..]",
    "run many seeds",
    (command) =>
      common(
        command
          .positional("scenarios", {
            type: "string",
            array: true,
            default: [] as string[],
            describe: "names, globs, or files that export scenarios",
          })
          .option("seed", list("seed", "exactly this seed (repeatable)"))
          .option("seeds", text("seeds", "A..B: exactly these; N: this many for each scenario"))
          .option("base", text("base", "what the seeds of --seeds N are derived from"))
          .option("set", list("set", "hold a setting: name=value (repeatable)"))
          .option("time-limit", text("time-limit", "start no run after this: 60s, 5m"))
          .option("run-timeout", text("run-timeout", "kill a run that takes longer, and name its seed (default 30s)"))
          .option("workers", { ...text("workers", "processes, or a share of the cores: 4, 50%"), alias: "j" })
          .option("bail", { ...FLAG, alias: "x", describe: "stop at the first failure" })
          .option("max-failures", text("max-failures", "stop after this many"))
          .option("last-failed", { ...FLAG, describe: "only what failed in the last campaign" })
          .option("grep", { ...text("grep", "only scenarios whose name matches"), alias: "g" })
          .option("nemesis", text("nemesis", "only these kinds of faults: partition,kill"))
          .option("plan", text("plan", "a plan for every run"))
          .option("strategy", STRATEGY)
          .option("queue", queueFlag("redis://host: hand the runs to machines that call work"))
          .option("until", text("until", "go on until runs show little that is new: new<0.001"))
          .option("shard", text("shard", "only this part of the runs: 1/4 to 4/4, or 0/4 to 3/4; merge combines them"))
          .option("reporter", text("reporter", "progress, dot, json, junit, github, html"))
          .option("dashboard", { ...FLAG, describe: "show the dashboard while the campaign runs" })
          .option("out", text("out", "the folder for the results"))
          .option("resume", text("resume", "go on with the campaign in this folder"))
          .option("all", { ...FLAG, describe: "also scenarios that run only by name" })
          .option("monitors", {
            type: "boolean",
            default: true,
            describe: "--no-monitors: only what clients can see is checked",
          })
          .option("shrink", {
            type: "boolean",
            default: true,
            describe: "--no-shrink: do not make the first failure of each kind smaller at the end",
          })
          .option("shrink-attempts", text("shrink-attempts", "exactly this many runs for each kind, whatever the time"))
          .option("shrink-budget", text("shrink-budget", "at most this time for all kinds (default 30s)"))
          .option("validate", VALIDATE)
          .option("verify-determinism", { ...FLAG, describe: "execute every run twice, in other processes" }),
      ),
    async (args) => finish(await (await import("./commands/campaign.ts")).campaignCommand(args)),
  );
}

function addOthers(parser: Argv, finish: (code: number) => void): void {
  parser.command(
    "check <files..>",
    "judge recorded histories",
    (command) =>
      common(
        command
          .positional("files", { type: "string", array: true, demandOption: true, describe: "history files" })
          .option("format", text("format", "instead of detecting it"))
          .option("model", text("model", "the model or checker, where the file does not say"))
          .option("option", list("option", "an option of the checker: name=value (repeatable)")),
      ),
    async (args) => finish(await (await import("./commands/check.ts")).supervisedCheckCommand(args)),
  );
  parser.command(
    "list",
    "scenarios, faults, checkers, formats",
    (command) => command.option("json", { ...FLAG, describe: "one JSON document" }),
    async (args) => finish(await (await import("./commands/list.ts")).listCommand(args)),
  );
  parser.command("bugs", "historic bugs, and what finds them", (command) =>
    command
      .command(
        "$0",
        "list the museum",
        (list) => list.option("json", { ...FLAG, describe: "one JSON document, with the patches" }),
        async (args) => finish((await import("./commands/bugs.ts")).bugsListCommand(args)),
      )
      .command(
        "run [ids..]",
        "build each bug and count the seeds that a campaign needs to find it",
        (run) =>
          run
            .positional("ids", { type: "string", array: true, default: [] as string[], describe: "ids; default: all" })
            .option("seeds", text("seeds", "give a start up after this many (default 1000)"))
            .option("strategy", STRATEGY)
            .option("budget", text("budget", "give a start up after this much processor time: 30s"))
            .option("starts", text("starts", "how many searches for each bug (default 3)"))
            .option(
              "client-seeds",
              text("client-seeds", "after the first catch, try this many more for one that clients see (default 300)"),
            )
            .option(
              "by",
              text("by", "who judges: checks (the default), or specification, the validation of runs alone"),
            )
            .option("workers", { ...text("workers", "processes, or a share of the cores"), alias: "j" })
            .option("quiet", { ...FLAG, alias: "q", describe: "no progress" })
            .option("json", { ...FLAG, describe: "one JSON document" }),
        async (args) => finish(await (await import("./commands/bugs-run.ts")).bugsRunCommand(args)),
      ),
  );
  parser.command(
    "merge <folders..>",
    "put the shards of a campaign together: one store, one report",
    (command) =>
      common(
        command
          .positional("folders", {
            type: "string",
            array: true,
            demandOption: true,
            describe: "what campaign --shard wrote",
          })
          .option("out", text("out", "the folder for the results"))
          .option("partial", { ...FLAG, describe: "also when shards are missing or were interrupted" }),
      ),
    async (args) => finish(await (await import("./commands/merge.ts")).mergeCommand(args)),
  );
  const keep = [
    "put repros into corpus/<scenario>.jsonl of the working folder, one a line",
    (command: Argv) =>
      command.positional("repros", { type: "string", array: true, demandOption: true, describe: "repro.json files" }),
    async (args: { repros: string[] }) => finish((await import("./commands/corpus.ts")).corpusAddCommand(args)),
  ] as const;
  parser.command("keep <repros..>", ...keep);
  parser.command(
    "work",
    "execute runs for a campaign --queue, until it is over",
    (command) =>
      command
        .option("queue", queueFlag("redis://host"))
        .option("workers", { ...text("workers", "processes, or a share of the cores: 4, 50%"), alias: "j" })
        .option("quiet", { ...FLAG, alias: "q", describe: "print nothing" }),
    async (args) => finish(await (await import("./commands/work.ts")).workCommand(args as WorkArguments)),
  );
  parser.command(
    "dashboard [folder]",
    "look at campaigns in the terminal while they run",
    (command) =>
      command.positional("folder", {
        type: "string",
        default: ".seedbed/runs",
        describe: "a store, or what holds some",
      }),
    async (args) =>
      finish(await (await import("./commands/dashboard.ts")).dashboardCommand(args as DashboardArguments)),
  );
  parser.command("corpus", "seeds that once failed, run first forever", (command) =>
    command.command("add <repros..>", ...keep).demandCommand(1, "A command is missing: corpus add."),
  );
  parser.command(
    "lesson",
    "see in a minute how a failure is found, made small and explained",
    (command) => command,
    async ({ color }) =>
      finish(await (await import("./commands/lesson.ts")).lessonCommand({ color: color as boolean | undefined })),
  );
  parser.command(
    "try <service>",
    "strike a Node program as it is, and write the scenario to go on with",
    (command) =>
      command
        .positional("service", { type: "string", demandOption: true, describe: "what `node FILE` would start" })
        .option("client", text("client", "a file that exports invoke(operation); default: one is written"))
        .option("replicas", text("replicas", "hosts that run the service (default 1)"))
        .option("env", list("env", "an environment variable of the service: NAME=value (repeatable)"))
        .option("durable", { ...FLAG, describe: "also judge that nothing accepted is forgotten" })
        .option("seeds", text("seeds", "how many runs (default 30)"))
        .option("base", text("base", "what the seeds are derived from"))
        .option("workers", { ...text("workers", "processes, or a share of the cores"), alias: "j" }),
    async (args) => finish(await (await import("./commands/try.ts")).tryCommand(args as never)),
  );
  parser.command(
    "init [folder]",
    "write a starter: a system, a scenario, a CI file",
    (command) => command.positional("folder", { type: "string", default: ".", describe: "where to" }),
    async (args) => finish((await import("./commands/init.ts")).initCommand(args)),
  );
  parser.command(
    "doctor",
    "versions, and whether this machine is deterministic",
    (command) => command.option("json", { ...FLAG, describe: "one JSON document" }),
    async (args) => finish(await (await import("./commands/doctor.ts")).doctorCommand(args)),
  );
}
