/**
 * `seedbed live`: restarts this command in new Linux namespaces. The isolated process then performs the run (see
 * cli/live).
 */
import { isolatedScratch, runIsolated } from "../../run/live/isolation.ts";
import { EXIT } from "../../runtime/command/errors.ts";
import { ownProgram } from "../../runtime/processes/spawn.ts";
import { abortOnSignals } from "../abort-on-signals.ts";
import type { LiveArguments } from "../live/request.ts";
import { makeTerminal } from "../terminal.ts";

export async function liveCommand(args: LiveArguments): Promise<number> {
  const scratch = isolatedScratch();
  if (scratch !== null) return (await import("../live/conduct.ts")).conductLive(args, scratch);
  const interrupt = new AbortController();
  abortOnSignals(interrupt);
  const command = [process.execPath, ...ownProgram("../main", import.meta.url), ...process.argv.slice(2)];
  const code = await runIsolated(command, interrupt.signal);
  if (interrupt.signal.aborted) return EXIT.interrupted;
  if (Object.values<number>(EXIT).includes(code)) return code;
  makeTerminal(args).err(`seedbed: the process of the live run ended unexpectedly, with code ${code}.\n`);
  return EXIT.internal;
}
