/** Defines the command `seedbed live` and its flags. */
import { type CommandGroup, command } from "../../runtime/command/definition.ts";
import { PLAN, QUIET, RESULTS_FOLDER } from "./flags.ts";
import { JSON_OUTPUT, list, required, text } from "../../runtime/command/flags.ts";

export const LIVE: CommandGroup = {
  title: "Test real servers",
  commands: [
    command({
      name: "live",
      summary: "inject faults into real processes (Linux)",
      positionals: { target: required("a built-in target, or a file that exports one") },
      flags: {
        workload: text("a workload of the target (default: its first)"),
        duration: text("how long operations and faults go on (default 30s, or until --plan ends)"),
        rate: text("operations per second of all clients (default: the target's, or 50)"),
        faults: text("kinds to generate, with commas: partition, loss, kill, pause, wipe; or none"),
        plan: PLAN,
        seed: text("the seed of the settings, operations and plan (default: random)"),
        set: list("fix a setting, such as nodes or clients: name=value"),
        out: RESULTS_FOLDER,
        json: JSON_OUTPUT,
        quiet: QUIET,
      },
      run: async (args) => (await import("../commands/live.ts")).liveCommand(args),
    }),
  ],
};
