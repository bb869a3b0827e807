/** `simulate`, which runs a campaign as a vitest test. */
import { unknownOptionText } from "../../sim/unknown-options.ts";
import type { Scenario } from "../../run/scenario.ts";
import { fileOf } from "../../run/scenario-file.ts";
import { EXIT, quoted, UsageError } from "../../runtime/command/errors.ts";
import { type CampaignDocument, failureText, warningsOf } from "./failure-text.ts";
import { flagsOf } from "./flags.ts";
import { freshFolder } from "./folder.ts";
import { otherDigest, otherModule } from "./same-code.ts";
import { runTool } from "./tool.ts";
import { vitest } from "./vitest.ts";
import { portable } from "../../runtime/sources/sources.ts";
import { testFile, workerState } from "../../runtime/user-code/vitest-worker.ts";
import { printable } from "../../runtime/text/printable.ts";

const { test, vi } = vitest;

export type SimulateOptions = {
  /**
   * A number of seeds, a range such as "1..500", or a list of seeds. Default: 50. A number means new seeds each time,
   * unless the environment variable CI is set: then the commit determines them, so a repeated job runs the same seeds.
   */
  readonly seeds?: number | string | readonly string[];
  /** Fixed values for settings of the scenario. The seed determines the others. */
  readonly settings?: { readonly [name: string]: boolean | number | string };
  /** No run starts after this many milliseconds. Default: 60,000. */
  readonly timeLimitMs?: number;
  /** A run that takes more milliseconds is killed, and the test fails with its seed. Default: 30,000. */
  readonly runTimeoutMs?: number;
  /** The number of processes. Default: the cores divided by vitest's `maxWorkers`, and at most `maxWorkers`. */
  readonly workers?: number;
};

const OPTIONS = ["seeds", "settings", "timeLimitMs", "runTimeoutMs", "workers"];
const TIME_LIMIT_MS = 60_000;
/**
 * Extra time in the test's timeout for the runs in progress at the time limit, and for shrinking and explaining a
 * failure.
 */
const AFTERWARDS_MS = 120_000;
/**
 * Extra time in the test's timeout for confirming and explaining an endless loop, which takes up to three minutes of
 * processor time, perhaps on a busy machine.
 */
const HANGS_MS = 600_000;

/**
 * Registers a vitest test that runs the scenario's corpus, then many seeds, in child processes. If a run fails, the
 * test reports the shrunk failure, its explanation and the command that replays it.
 *
 * The file that creates the scenario must export it, because the child processes load that file. It may be the test
 * file, whose tests they skip.
 */
export function simulate(name: string, scenario: Scenario, options: SimulateOptions = {}): void {
  const place = new Error(name);
  const file = fileOf(scenario);
  if (file === null) throw new UsageError("simulate: expected what scenario({ … }) or a workload returns.");
  const unknown = Object.keys(options).find((option) => !OPTIONS.includes(option));
  if (unknown !== undefined) throw new UsageError(unknownOptionText("simulate", unknown, OPTIONS));
  const timeLimitMs = options.timeLimitMs ?? TIME_LIMIT_MS;
  // The timeout allows for a hanging run to be tried twice, so that it is reported before vitest gives up.
  const timeout = timeLimitMs + 2 * (options.runTimeoutMs ?? 0) + HANGS_MS + AFTERWARDS_MS;
  test(name, { timeout, retry: 0 }, async ({ signal, task }) => {
    if (vi.isFakeTimers())
      throw new UsageError("simulate: the timers are fake (vi.useFakeTimers), and a campaign takes real time.");
    const context = { cwd: workerState().config.root, signal };
    const refuse = (difference: string | null): void => {
      if (difference !== null) throw failureAt(place, difference);
    };
    const unexported = `${quoted(scenario.name)} is not exported by ${file}. Export it: runs execute in child processes, which load it from that file.`;
    if (isPrivateToTest(scenario, portable(file))) refuse(unexported);
    refuse(await otherModule(file, context));
    const out = freshFolder(context.cwd, scenario.name, task);
    const words = ["campaign", file, "--grep", `^${scenario.name}$`, ...flagsOf(options, timeLimitMs), "--out", out];
    const { code, stdout, stderr } = await runTool([...words, "--json"], context);
    const isJson = stdout.startsWith("{") && code !== EXIT.internal;
    const document = isJson ? (JSON.parse(stdout) as CampaignDocument | { readonly error: unknown }) : undefined;
    const report = document === undefined || "error" in document ? undefined : document;
    for (const warning of report?.scenarios[0]?.specification?.warnings ?? []) console.warn(printable(warning));
    for (const warning of report === undefined ? [] : warningsOf(report)) console.warn(printable(warning));
    if (code === EXIT.held) return refuse(await otherDigest(scenario, { ...options, file, folder: out }));
    if (code === EXIT.nothingMatched && stdout === "") refuse(unexported);
    const text = report === undefined ? stderr.trim() : await failureText(report, context);
    throw failureAt(place, printable(text));
  });
}

/**
 * True if the scenario is defined in the test file but not exported. Workloads have default names, so the campaign
 * could otherwise run another scenario with the same name.
 */
function isPrivateToTest(scenario: Scenario, file: string): boolean {
  const exports = file === testFile() ? workerState().modules.get(file)?.exports : undefined;
  return exports !== undefined && !Object.values(exports).flat().includes(scenario);
}

/** Creates a test failure whose message is `text` and whose stack points to the test's call of `simulate`. */
function failureAt(place: Error, text: string): Error {
  const error = new Error(text);
  error.name = "SimulationFailure";
  const frames = (place.stack ?? "")
    .split("\n")
    .filter((line) => /^\s+at /.test(line) && !/[\\/]vitest[\\/]simulate\.[jt]s:/.test(line));
  error.stack = [`${error.name}: ${text}`, ...frames].join("\n");
  return error;
}
