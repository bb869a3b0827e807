/**
 * `seedbed tla check`: explores every state of a specification with TLC's semantics, or takes random walks through its
 * states.
 */
import * as fs from "node:fs";
import { reportLines, toJson } from "../report/tla/check.ts";
import { UsageError } from "../../runtime/command/errors.ts";
import { type EngineRun, exitCodeOf } from "../../tla/runner/engine.ts";
import { findModel } from "../../tla/runner/model-files.ts";
import type { CheckMode, SimulateMode } from "../../tla/runner/protocol.ts";
import { makeTerminal } from "../terminal.ts";
import { breadthFirst, optional, runModel, type TlaModelArguments } from "../tla-model.ts";

export type TlaCheckArguments = TlaModelArguments & {
  readonly continue: boolean;
  readonly depthFirst: boolean;
  readonly itf?: string | undefined;
  readonly simulate: boolean;
  readonly walks?: string | undefined;
  readonly seed?: string | undefined;
};

const WALKS_DEFAULT = 1000;
const WALK_DEPTH_DEFAULT = 100;
const SEED_MAX = 0xffffffff;

export async function tlaCheckCommand(args: TlaCheckArguments): Promise<number> {
  const terminal = makeTerminal(args);
  const files = findModel(args);
  const run = await runModel(files, modeOf(args), args);
  const reported = { files, ...run };
  if (args.json) terminal.out(`${JSON.stringify(toJson(reported), null, 2)}\n`);
  else for (const line of reportLines(reported, terminal.style, args.verbose)) terminal.out(`${line}\n`);
  if (args.itf !== undefined) writeItf(args.itf, run, (text) => terminal.err(text));
  return exitCodeOf(run.report);
}

function modeOf(args: TlaCheckArguments): CheckMode | SimulateMode {
  if (!args.simulate) {
    for (const [flag, value] of [
      ["--walks", args.walks],
      ["--seed", args.seed],
    ]) {
      if (value !== undefined) throw new UsageError(`${flag} requires --simulate.`);
    }
    return {
      ...breadthFirst(args),
      order: args.depthFirst ? "depth" : "breadth",
      continueAfterViolation: args.continue,
    };
  }
  for (const [flag, isGiven] of [
    ["--continue", args.continue],
    ["--depth-first", args.depthFirst],
    ["--max-distinct", args.maxDistinct !== undefined],
    ["--max-generated", args.maxGenerated !== undefined],
  ] as const) {
    if (isGiven) throw new UsageError(`${flag} cannot be given with --simulate.`);
  }
  const seed = optional("--seed", args.seed, 0) ?? 1;
  if (seed > SEED_MAX) throw new UsageError(`--seed: expected at most ${SEED_MAX}, found ${seed}.`);
  return {
    kind: "simulate",
    walks: optional("--walks", args.walks, 1) ?? WALKS_DEFAULT,
    depthMax: optional("--max-depth", args.maxDepth, 1) ?? WALK_DEPTH_DEFAULT,
    seed,
  };
}

function writeItf(file: string, { report }: EngineRun, print: (text: string) => void): void {
  const shown = report.violations.find(({ itf }) => itf !== undefined);
  if (shown === undefined) {
    print(`seedbed: ${file} was not written: there is no counterexample.\n`);
    return;
  }
  try {
    fs.writeFileSync(file, `${JSON.stringify(shown.itf, null, 2)}\n`);
  } catch (error) {
    throw new UsageError(
      `--itf: ${file} cannot be written: ${(error as NodeJS.ErrnoException).code ?? String(error)}.`,
    );
  }
}
