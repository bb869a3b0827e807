/** Runs the `go` command with a time limit. A scenario loads synchronously, so this blocks. */
import { spawn, spawnSync } from "node:child_process";
import * as fs from "node:fs";
import { quoted, UsageError } from "../../../command/errors.ts";

export type GoCommand = {
  readonly command: string;
  readonly cwd: string;
  /** Environment variables to set on top of the user's environment. */
  readonly env: NodeJS.ProcessEnv;
};

export type Progress = {
  readonly title: string;
  /** Path of the file that receives the command's stderr, from which progress is counted. */
  readonly log: string;
};

/** Thrown when a `go` command fails. The message is its output, and `verb` is the subcommand, such as "build". */
export class GoFailure extends Error {
  readonly verb: string;
  constructor(verb: string, output: string) {
    super(output);
    this.verb = verb;
  }
}

const LIMIT_VARIABLE = "SEEDBED_GO_BUILD_SECONDS";
const LIMIT_SECONDS = 900;
const OUTPUT_BYTES_MAX = 256 << 20;
/** Matches the line that `go build -v` prints when it starts to compile a package. */
const PACKAGE_LINE = /^[^\s:]+\n/gm;

/**
 * Script that prints build progress. It runs in a child process because this one is blocked, exits with its parent, and
 * prints nothing for the first 5 s.
 */
const REPORTER = `
  const [title, log] = process.argv.slice(1);
  const report = () => {
    const count = require("node:fs").readFileSync(log, "utf8").match(${PACKAGE_LINE})?.length ?? 0;
    console.error(title + ": " + count + " compiled in " + Math.round(process.uptime()) + " s");
    setTimeout(report, 15_000);
  };
  setTimeout(report, 5000);
  process.stdin.on("end", () => process.exit()).resume();`;

/**
 * Runs a `go` command and returns its stdout. Throws GoFailure if it fails, and UsageError if it exceeds the time
 * limit.
 */
export function runGo({ command, cwd, env }: GoCommand, args: readonly string[], progress?: Progress): string {
  const seconds = limitSeconds();
  const log = progress && fs.openSync(progress.log, "w");
  const reporter =
    progress &&
    spawn(process.execPath, ["-e", REPORTER, progress.title, progress.log], {
      env: {},
      stdio: ["pipe", "ignore", "inherit"],
    }).on("error", () => {}); // Progress output is optional, so ignore a failure to start the reporter.
  const { status, stdout, stderr, error } = spawnSync(command, args, {
    cwd,
    env: { ...process.env, ...env },
    encoding: "utf8",
    stdio: ["ignore", "pipe", log ?? "pipe"],
    timeout: Math.ceil(seconds * 1000),
    killSignal: "SIGKILL",
    maxBuffer: OUTPUT_BYTES_MAX,
  });
  reporter?.kill();
  if (log !== undefined) fs.closeSync(log);
  if (status === 0) return stdout;
  if ((error as NodeJS.ErrnoException | undefined)?.code === "ETIMEDOUT")
    throw new UsageError(
      `\`go ${args[0]}\` did not finish within ${seconds} s in ${cwd}.\nGo keeps what it has compiled, so run the command again, or raise ${LIMIT_VARIABLE}.`,
    );
  const output = progress ? fs.readFileSync(progress.log, "utf8").replace(PACKAGE_LINE, "") : stderr;
  throw new GoFailure(args[0]!, (output || error?.message || "It was ended by a signal.").trimEnd());
}

function limitSeconds(): number {
  const given = process.env[LIMIT_VARIABLE] || String(LIMIT_SECONDS);
  if (Number(given) > 0 && Number.isFinite(Number(given))) return Number(given);
  throw new UsageError(`${LIMIT_VARIABLE}: expected a positive number of seconds, found ${quoted(given)}.`);
}
