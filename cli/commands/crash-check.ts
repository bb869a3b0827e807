/** `seedbed crash-check`: verifies every crash state of an unmodified Node script. */
import * as fs from "node:fs";
import { CHECKS_MAX, SECTOR_SIZES } from "../../run/crash/check-tasks.ts";
import { exitOfVerdict, quoted, shownPath, UsageError } from "../../runtime/command/errors.ts";
import { millisecondsOf, integerOf, pairs } from "../../runtime/command/values.ts";
import { checkScripts } from "../crash-runner.ts";
import { makeTerminal } from "../terminal.ts";

export type CrashCheckArguments = {
  readonly script: string;
  readonly verify?: string | undefined;
  readonly checks?: string | undefined;
  readonly recoveryChecks?: string | undefined;
  readonly powerLoss: boolean;
  readonly sectorBytes?: string | undefined;
  readonly seed?: string | undefined;
  readonly env: readonly string[];
  readonly files: readonly string[];
  readonly runTimeout?: string | undefined;
  readonly json: boolean;
  readonly quiet: boolean;
  readonly color?: boolean | undefined;
};

export async function crashCheckCommand(args: CrashCheckArguments): Promise<number> {
  if (args.verify === undefined)
    throw new UsageError("--verify is missing. Give a script that exits non-zero if data is lost after a crash.");
  const { checks = "2000", recoveryChecks = checks, sectorBytes = "512" } = args;
  if (!SECTOR_SIZES.map(String).includes(sectorBytes))
    throw new UsageError(`--sector-bytes: expected a power of two from 16 to 4096, found ${quoted(sectorBytes)}.`);
  const job = {
    script: scriptPath(args.script),
    verifier: scriptPath(args.verify),
    env: pairs("--env", args.env),
    files: args.files.map(realPath),
    options: {
      seed: args.seed,
      checksMax: checkCount("--checks", checks, 1),
      recoveryChecksMax: checkCount("--recovery-checks", recoveryChecks, 0),
      sectorBytes: Number(sectorBytes),
      hasPowerLoss: args.powerLoss,
    },
  };
  const timeoutMs = millisecondsOf("--run-timeout", args.runTimeout ?? "30s");
  const terminal = makeTerminal(args);
  const status = terminal.isLive && !terminal.isQuiet ? terminal.status : (): void => {};
  const onProgress = (boots: number): void => status(`${boots} runs`);
  const { text, ...report } = await checkScripts(job, { timeoutMs, onProgress }).finally(() => status(""));
  const paint = terminal.style[({ held: "green", failed: "red", unknown: "yellow" } as const)[report.verdict]];
  terminal.out(`${args.json ? JSON.stringify(report, null, 2) : text.replace(/^\w+/, (word) => paint(word))}\n`);
  return exitOfVerdict(report.verdict);
}

function checkCount(flag: string, text: string, min: number): number {
  const count = integerOf(flag, text, min);
  if (count > CHECKS_MAX) throw new UsageError(`${flag}: expected at most ${CHECKS_MAX}, found ${count}.`);
  return count;
}

function realPath(file: string): string {
  try {
    return fs.realpathSync(file);
  } catch (error) {
    throw new UsageError(`${shownPath(file)} cannot be read: ${(error as NodeJS.ErrnoException).code}.`);
  }
}

function scriptPath(file: string): string {
  const real = realPath(file);
  if (!fs.statSync(real).isFile()) throw new UsageError(`${shownPath(file)} is not a file; a script is expected.`);
  return real;
}
