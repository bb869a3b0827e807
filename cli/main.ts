#!/usr/bin/env node
/**
 * The entry: one command line, the promise of exit codes, and how errors are told. Loads nothing large before signals
 * have a handler.
 */
import * as path from "node:path";
import { fileURLToPath } from "node:url";
import { EXIT, UsageError } from "../runtime/command/errors.ts";
import { maskArguments, printable } from "../runtime/text/printable.ts";
import { printVersion } from "../runtime/sources/commit.ts";
import { jsonErrorPrinter } from "./json-error.ts";

const words = process.argv.slice(2);
const printJsonError = jsonErrorPrinter(words);
/** While a scenario file is loading, `process.exit` is replaced by a function that throws. */
const exit = process.exit.bind(process);
let isOutputLost = false;

function printError(text: string): void {
  process.stderr.write(printable(maskArguments(text, process.argv)));
}

function tellUsageError(message: string): void {
  printError(`seedbed: ${message}\n`);
  printJsonError(message);
  process.exitCode = EXIT.usage;
}

/**
 * A reader that has seen enough (`seedbed list | head`) closes the pipe: the command goes on quietly to the exit code
 * of its verdict. Results that cannot be written to a file (a full disk) are an error, told once; what a campaign
 * stores is not touched by it.
 */
function watchOutput(): void {
  process.stdout.on("error", (error: NodeJS.ErrnoException) => {
    if (error.code === "EPIPE" || error.code === "ERR_STREAM_DESTROYED" || isOutputLost) return;
    isOutputLost = true;
    printError(`seedbed: stdout cannot be written: ${error.code ?? error.message}. Its output is lost.\n`);
  });
  // Progress that nobody can read changes no result.
  process.stderr.on("error", () => {});
  process.on("exit", () => {
    if (isOutputLost) process.exitCode = EXIT.internal;
  });
}

/**
 * Until a command listens itself, and again once it has heard a first signal, a signal ends the process with the
 * promised code.
 */
function watchSignals(): void {
  for (const signal of ["SIGINT", "SIGTERM"] as const) {
    process.on(signal, () => {
      if (process.listenerCount(signal) === 1) exit(EXIT.interrupted);
    });
  }
}

/** Started by a test (cli/vitest/tool.ts): when the test runner is gone, nobody waits for the verdict. */
function watchParent(): void {
  // It may have gone while this process was starting.
  if (process.connected === false) process.exit(EXIT.interrupted);
  if (process.channel === undefined) return;
  // On Windows, a real signal would run no handler.
  process.on("disconnect", () => process.emit("SIGTERM", "SIGTERM") || process.kill(process.pid, "SIGTERM"));
  process.channel.unref();
}

/** What a scenario file started at its top level may throw long after it was loaded. */
function watchStrays(): void {
  const root = path.dirname(path.dirname(fileURLToPath(import.meta.url)));
  const onStray = (error: unknown): void => {
    const frames = error instanceof Error ? (error.stack ?? "").split("\n").filter((line) => /^\s+at /.test(line)) : [];
    const isOurs = frames.some((line) => line.includes(root) && !line.replace(root, "").includes("node_modules"));
    if (isOurs) tell(error);
    else {
      const message = error instanceof Error ? error.message : String(error);
      const place = frames[0] === undefined ? "" : ` (${frames[0].trim()})`;
      tellUsageError(
        `${message}${place}: thrown outside of any run. A scenario file must not start anything at its top level.`,
      );
    }
    exit();
  };
  process.on("uncaughtException", onStray).on("unhandledRejection", onStray);
}

/** In a clone, the place and text of an error with which the stripper, Node's linker or tsx refuses a source. */
function syntaxErrorOf(error: unknown): string | null {
  if (!import.meta.url.endsWith(".ts")) return null;
  const { name, message = "", stack = "" } = Object(error) as Partial<Error>;
  if (name === "TransformError") return message.replace(/^.*\n/, "").replaceAll("ERROR: ", "");
  const place = name === "SyntaxError" ? /^(?:file:\/\/)?(.*\.ts:\d+)\n/.exec(stack)?.[1] : undefined;
  return place === undefined ? null : `${place}: ${message}`;
}

/** Writes what went wrong to stderr and sets the exit code. */
function tell(thrown: unknown): void {
  const syntax = syntaxErrorOf(thrown);
  const error = syntax === null ? thrown : new UsageError(`syntax error in ${syntax}`);
  const isStartError = error instanceof Error && error.name === "StartError";
  if (error instanceof UsageError || (isStartError && (error as NodeJS.ErrnoException).code === "options")) {
    tellUsageError((error as Error).message);
    return;
  }
  if (isStartError) {
    printError(`seedbed: ${error.message}\n`);
    process.exitCode = EXIT.cannotStart;
    return;
  }
  process.exitCode = EXIT.internal;
  if (error instanceof Error && error.name === "StoreError") {
    printError(`seedbed: ${error.message}\n`);
    return;
  }
  const { code, path: file } = (error ?? {}) as NodeJS.ErrnoException;
  if (code === "ENOSPC" || code === "EDQUOT" || code === "EIO") {
    const where = file === undefined ? "" : ` (${file})`;
    printError(
      `seedbed: the results could not be written: ${code}${where}. Earlier results are kept. Free some space, then continue with --resume.\n`,
    );
    return;
  }
  printError(
    `seedbed: this is a bug in the tool.\n${error instanceof Error ? (error.stack ?? error.message) : String(error)}\n`,
  );
}

/** The production host handles a server's signals and uncaught errors. */
const isServing = words.find((word) => !word.startsWith("-")) === "serve";
watchOutput();
if (!isServing) {
  watchSignals();
  watchStrays();
}
watchParent();
try {
  // Scripts ask for it often, and it needs no parser.
  if (words.length === 1 && words[0] === "--version") await printVersion();
  else {
    // The organizer stays open all day, and the watcher's thread keeps waking up.
    if (!isServing && words[0] !== "organize" && !words.includes("--help"))
      (await import("./heap-watch.ts")).watchHeap();
    const { main } = await import("./program.ts");
    process.exitCode = await main(words);
  }
} catch (error) {
  tell(error);
  // The failed command may have left a runner or a timer behind, which would keep the process alive.
  if (process.exitCode === EXIT.internal)
    process.stdout.write("", () => process.stderr.write("", () => process.exit()));
}
