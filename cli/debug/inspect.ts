/** `replay --inspect`: waits for a debugger on loopback, and stops the run in the code under test. */
import { once } from "node:events";
import * as inspector from "node:inspector";
import { createServer } from "node:net";
import { fileURLToPath } from "node:url";
import { post } from "../../campaign/coverage/collector.ts";
import { learnTiming } from "../../run/execute.ts";
import type { RunOptions } from "../../run/run-options.ts";
import type { RunOutcome } from "../../run/result.ts";
import type { Scenario } from "../../run/scenario.ts";
import { quoted, UsageError } from "../../runtime/command/errors.ts";
import { linkGuestMaps } from "../../runtime/guest-bridge/guest-scripts.ts";
import { registerHooks } from "../../runtime/loader/hooks.mjs";
import { prepareForUserFiles } from "../../runtime/user-code/user-files.ts";
import { interruptible } from "../interruptible.ts";
import { type Moment, withEvents } from "./events.ts";
import { inlineMapOf } from "./guest-maps.ts";
import { Probe } from "./probe.ts";
import { findStop, type Stop } from "./stop.ts";

export type InspectFlags = {
  readonly inspect?: boolean | undefined;
  readonly breakAt?: string | undefined;
  readonly inspectPort?: string | undefined;
};

/**
 * Executes a run under the debugger. `runnerEntry` is the runner module of a patched build (a mutant), if the repro
 * needs one. Throws UsageError.
 */
export type Inspect = (
  scenario: Scenario,
  run: (scenario: Scenario, more?: RunOptions) => Promise<RunOutcome>,
  runnerEntry?: URL,
) => Promise<RunOutcome>;

const LOOPBACK = "127.0.0.1";
const PORT = "9229";

/**
 * Validates the debugger flags, and returns the function that executes a run under the debugger. Must be called before
 * the scenario is loaded. Throws UsageError.
 */
export async function prepareInspection(flags: InspectFlags, print: (text: string) => void): Promise<Inspect> {
  const breakAt = breakAtOf(flags.breakAt);
  const { inspectPort = PORT } = flags;
  if (!/^\d{1,5}$/.test(inspectPort) || Number(inspectPort) > 65_535)
    throw new UsageError(`--inspect-port: expected a port, or 0 for any free one, found ${quoted(inspectPort)}.`);
  // Node or an editor may already have opened the inspector, possibly on an address other than loopback.
  inspector.close();
  await demandFree(Number(inspectPort));
  linkGuestMaps(inlineMapOf);
  await prepareForUserFiles();
  await registerHooks(new URL("../../runtime/loader/contents.mjs", import.meta.url));
  const probe = new Probe();
  return (given, run, runnerEntry = new URL("../runner", import.meta.url)) =>
    interruptible(async () => {
      const scenario = await learnTiming(given);
      const stop = await findStop(probe, { scenario, run, root: fileURLToPath(new URL("..", runnerEntry)) }, breakAt);
      probe.close();
      // Check the port again, because finding the event to stop at takes seconds.
      await demandFree(Number(inspectPort));
      if (stop !== null) print(`${stopText(stop)}\n`);
      print("Waiting for a debugger: open chrome://inspect in Chrome, or attach VS Code.\n");
      // Open the port and wait in one call. Otherwise a fast debugger's request to run could arrive before the wait,
      // and be lost.
      inspector.open(Number(inspectPort), LOOPBACK, true);
      const session = new inspector.Session();
      session.connect();
      try {
        return await run(withEvents(scenario, eventListener(session, stop)));
      } finally {
        session.disconnect();
        inspector.close();
      }
    });
}

/**
 * Throws UsageError if the port is in use. Node's inspector would only print a message, and then wait for a debugger
 * anyway.
 */
async function demandFree(port: number): Promise<void> {
  const server = createServer().listen(port, LOOPBACK);
  await once(server, "listening").catch(({ code }: NodeJS.ErrnoException) => {
    throw new UsageError(
      `--inspect-port: cannot listen on port ${port}: ${code}. Choose another, or 0 for any free one.`,
    );
  });
  await once(server.close(), "close");
}

function breakAtOf(text: string | undefined): number | "violation" | null {
  if (text === undefined || text === "violation") return text ?? null;
  if (/^#?[1-9]\d{0,8}$/.test(text)) return Number(text.replace("#", ""));
  throw new UsageError(`--break-at: expected "violation" or the number of an event, from 1, found ${quoted(text)}.`);
}

function stopText({ event, host, timeMs, remark }: Stop): string {
  const where = host === null ? "in the scenario" : `on ${host}`;
  return `The run will stop in event ${event}, ${where} at ${timeMs.toFixed(3)} ms.${remark === "" ? "" : ` ${remark}`}`;
}

/**
 * Returns an event listener that updates the global `$seedbed`. When the event of `stop` begins, the listener sets
 * breakpoints at `stop.entries`, and removes them when one is hit or the event ends.
 */
function eventListener(session: inspector.Session, stop: Stop | null): (moment: Moment | null) => void {
  const now = { event: 0, host: null, timeMs: 0 };
  // The property is not configurable, so that a guest program that reads it cannot claim it as its own global (see
  // runtime/guests/modules/scope.ts).
  Object.defineProperty(globalThis, "$seedbed", { value: now });
  const breakpoints: string[] = [];
  const clear = (): void => {
    for (const breakpointId of breakpoints.splice(0)) post(session, "Debugger.removeBreakpoint", { breakpointId });
  };
  session.on("Debugger.paused", clear);
  let pending = stop;
  return (moment) => {
    clear();
    Object.assign(now, moment ?? { host: null });
    if (pending === null || moment?.event !== pending.event) return;
    post(session, "Debugger.enable");
    // Ignore errors: V8 refuses a second breakpoint at the same position, and nested blocks may start at the same
    // position.
    for (const location of pending.entries)
      session.post("Debugger.setBreakpoint", { location }, (error, result) => {
        if (error === null) breakpoints.push(result.breakpointId);
      });
    pending = null;
  };
}
