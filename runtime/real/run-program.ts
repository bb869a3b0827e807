/** Runs a Program as the whole process: handles signals, uncaught errors, log lines and the exit code. */
import type { PlainData, Program } from "../../sim/host.ts";
import { StartError } from "./errors.ts";
import { assemble, type OpenHost } from "./host.ts";
import type { Ending } from "./life.ts";
import { type LogRecord, logLine } from "./log.ts";
import { type AnyHostOptions, type HostOptions, NO_DIRECTORY } from "./options.ts";

export type ProgramOptions = HostOptions & {
  /** How long a program may take to stop after its `onStop` handler has returned true. Default: 10 s. */
  readonly stopTimeoutUs?: number;
  /** Called after the boot has ended, instead of `process.exit(exitCode)`. */
  readonly onEnd?: (ending: Ending, exitCode: number) => void;
};

export type RunningProgram = OpenHost & {
  /** Stops gracefully, as SIGTERM does. Returns `ended`. */
  stop(): Promise<Ending>;
};

const EXIT_CODES = { stopped: 0, exited: 1, crashed: 70, violated: 70 } as const;
const SIGNALS = ["SIGTERM", "SIGINT"] as const;

function printRecord(record: LogRecord): void {
  process.stderr.write(logLine(record));
}

/**
 * Boots a program on real sockets, files and clocks, and exits the process when the boot ends. Resolves once the
 * program has been called. Rejects with StartError if it cannot start. Log lines go to stderr unless `onLog` is given.
 */
export function runProgram(program: Program, options: ProgramOptions): Promise<RunningProgram> {
  return run(program, options);
}

/** Like `runProgram`, for a program that keeps nothing between its boots. It has no disk. */
export function runStateless(program: Program, options: Omit<ProgramOptions, "directory">): Promise<RunningProgram> {
  return run(program, { ...options, directory: NO_DIRECTORY });
}

async function run(
  program: Program,
  options: AnyHostOptions & Omit<ProgramOptions, "directory">,
): Promise<RunningProgram> {
  const { stopTimeoutUs = 10_000_000, onLog = printRecord, onEnd = (_ending, code) => process.exit(code) } = options;
  if (!Number.isSafeInteger(stopTimeoutUs) || stopTimeoutUs < 0)
    throw new StartError("options", `The option stopTimeoutUs must be an integer from 0, not ${stopTimeoutUs}.`);
  const { opened, life, askToStop, releaseLock } = await assemble({ ...options, onLog }, false);
  const { host, log } = opened;

  let isStopping = false;
  const cutShort = (reason: string): void => life.end({ kind: "exited", reason });
  const stop = (): Promise<Ending> => {
    if (isStopping) return opened.ended;
    isStopping = true;
    life.call(() => {
      log("info", "stopping");
      if (askToStop()) host.timers.after(stopTimeoutUs, () => cutShort("The program did not stop in time."));
      else life.end({ kind: "stopped", reason: "asked to stop" });
    });
    return opened.ended;
  };
  const exit = (reason: string): void => life.end({ kind: isStopping ? "stopped" : "exited", reason });
  const onSignal = (): void => void (isStopping ? cutShort("A second signal ended the program.") : stop());
  const onException = (error: unknown): void => life.uncaught(error);
  const onRejection = (error: unknown, promise: Promise<unknown>): void => life.uncaught(error, promise);
  // Ignore errors on stderr: a log reader that closes its pipe must not crash the server.
  const ignore = (): void => {};
  const listen = (verb: "on" | "off"): void => {
    const events: NodeJS.EventEmitter = process;
    for (const signal of SIGNALS) events[verb](signal, onSignal);
    events[verb]("uncaughtException", onException)[verb]("unhandledRejection", onRejection)[verb]("exit", releaseLock);
    (process.stderr as NodeJS.EventEmitter)[verb]("error", ignore);
  };
  listen("on");
  void opened.ended.then((ending) => {
    log(ending.kind === "stopped" ? "info" : "error", ending.kind, detailsOf(ending));
    listen("off");
    onEnd(ending, EXIT_CODES[ending.kind]);
  });

  const running = { ...opened, host: { ...host, exit }, stop };
  const directory = options.directory === NO_DIRECTORY ? undefined : options.directory;
  log("info", "started", { ...host.boot, directory, pid: process.pid });
  life.call(program, running.host);
  return running;
}

function detailsOf({ kind, reason, error }: Ending): PlainData {
  if (!(error instanceof Error)) return { reason };
  return { reason, stack: error.stack, details: kind === "violated" ? (error.cause as PlainData) : undefined };
}
