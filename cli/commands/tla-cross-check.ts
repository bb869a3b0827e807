/**
 * `seedbed tla cross-check`: checks the same model with Seedbed's model checker and with TLC, and compares the results.
 */
import * as fs from "node:fs";
import { reportLines, toJson } from "../report/tla/check.ts";
import { differenceLines } from "../report/tla/cross-check.ts";
import { EXIT, quoted, UsageError } from "../../runtime/command/errors.ts";
import { compareWithTlc } from "../../tla/runner/compare.ts";
import { exitCodeOf } from "../../tla/runner/engine.ts";
import { findModel, type ModelFiles } from "../../tla/runner/model-files.ts";
import { INTERRUPTED } from "../../tla/runner/protocol.ts";
import { runTlc, type TlcLimits, type TlcResult } from "../../tla/runner/tlc.ts";
import { makeTerminal } from "../terminal.ts";
import { breadthFirst, memoryBytesMax, runModel, timeLimitMsOf, type TlaModelArguments } from "../tla-model.ts";

export async function tlaCrossCheckCommand(args: TlaModelArguments): Promise<number> {
  const terminal = makeTerminal(args);
  const files = findModel(args);
  const jar = process.env["TLA2TOOLS_JAR"];
  const ours = await runModel(files, breadthFirst(args), args);
  const reported = { files, ...ours };
  if (jar === undefined || jar === "") {
    const missing =
      "TLC was not run: TLA2TOOLS_JAR is not set (set it to the path of tla2tools.jar, from github.com/tlaplus/tlaplus).";
    if (args.json) terminal.out(`${JSON.stringify({ ...toJson(reported), tlc: null, agrees: null }, null, 2)}\n`);
    else for (const line of reportLines(reported, terminal.style)) terminal.out(`${line}\n`);
    terminal.err(`seedbed: ${missing}\n`);
    return ours.report.stopped === INTERRUPTED ? EXIT.interrupted : EXIT.unknown;
  }
  if (!fs.existsSync(jar)) throw new UsageError(`TLA2TOOLS_JAR: there is no file ${quoted(jar)}.`);
  const untranslated = ours.report.pluscal?.find(({ translation }) => translation === "missing");
  if (untranslated !== undefined)
    throw new UsageError(`TLC does not read PlusCal. Run "seedbed tla translate" on ${untranslated.module}.tla first.`);
  if (ours.report.stopped !== undefined) {
    for (const line of reportLines(reported, terminal.style)) terminal.err(`${line}\n`);
    terminal.err("seedbed: TLC was not run: Seedbed's own check did not finish.\n");
    return exitCodeOf(ours.report);
  }
  const timeLimitMs = timeLimitMsOf(args);
  const tlc = await runTlcInterruptibly(files, jar, {
    timeLimitMs: timeLimitMs === undefined ? undefined : timeLimitMs - ours.wallMs,
    heapBytesMax: args.maxMemory === undefined ? undefined : memoryBytesMax(args),
  });
  if (tlc === null) return EXIT.interrupted;
  const comparison = compareWithTlc(ours.report, tlc);
  if (args.json)
    terminal.out(
      `${JSON.stringify({ ...toJson(reported), tlc, agrees: comparison.agrees, differences: comparison.differences }, null, 2)}\n`,
    );
  else for (const line of differenceLines(reported, tlc, comparison, terminal.style)) terminal.out(`${line}\n`);
  return comparison.agrees === null ? EXIT.unknown : comparison.agrees ? EXIT.held : EXIT.failed;
}

/** Runs TLC on the model. Returns null if the user interrupted it. Throws UsageError if Java cannot be started. */
async function runTlcInterruptibly(files: ModelFiles, jar: string, limits: TlcLimits): Promise<TlcResult | null> {
  let isInterrupted = false;
  let stop: () => void = () => {};
  const onSignal = (): void => {
    isInterrupted = true;
    stop();
  };
  process.on("SIGINT", onSignal).on("SIGTERM", onSignal);
  try {
    const tlc = await runTlc(files, jar, limits, (end) => (stop = end));
    return isInterrupted ? null : tlc;
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    if (code !== "ENOENT" && code !== "EACCES") throw error;
    throw new UsageError(`TLC needs java, which cannot be started (${code}).`);
  } finally {
    process.off("SIGINT", onSignal).off("SIGTERM", onSignal);
  }
}
