#!/usr/bin/env node
/**
 * The entry point of the command line. It runs one command, prints errors, and ensures the documented exit codes. It
 * loads no large module before the signal handlers are installed.
 */
import * as path from "node:path";
import { fileURLToPath } from "node:url";
import { EXIT, UsageError } from "../runtime/command/errors.ts";
import { maskArguments, printable } from "../runtime/text/printable.ts";
import { printVersion } from "../runtime/sources/commit.ts";
import { jsonErrorPrinter } from "./json-error.ts";

const words = process.argv.slice(2);
const printJsonError = jsonErrorPrinter(words);
/**
 * The original `process.exit`. While a scenario file is loading, the global one is replaced by a function that throws.
 */
const exit = process.exit.bind(process);
let isOutputLost = false;

function printError(text: string): void {
  process.stderr.write(printable(maskArguments(text, process.argv)));
}

function reportUsageError(message: string): void {
  printError(`seedbed: ${message}\n`);
  printJsonError(message);
  process.exitCode = EXIT.usage;
}

/**
 * Handles write errors on stdout. If the pipe was closed (`seedbed list | head`), the command continues silently and
 * exits with the code of its verdict. Any other error, such as a full disk, is reported once and sets the exit code to
 * `EXIT.internal`; a campaign's stored results are unaffected.
 */
function watchOutput(): void {
  process.stdout.on("error", (error: NodeJS.ErrnoException) => {
    if (error.code === "EPIPE" || error.code === "ERR_STREAM_DESTROYED" || isOutputLost) return;
    isOutputLost = true;
    printError(`seedbed: stdout cannot be written: ${error.code ?? error.message}. Its output is lost.\n`);
  });
  // Ignore write errors on stderr, because lost progress output does not change the result.
  process.stderr.on("error", () => {});
  process.on("exit", () => {
    if (isOutputLost) process.exitCode = EXIT.internal;
  });
}

/**
 * Makes SIGINT and SIGTERM exit with `EXIT.interrupted` whenever the command has no listener of its own: before it
 * installs one, and after its one-time listener has fired.
 */
function watchSignals(): void {
  for (const signal of ["SIGINT", "SIGTERM"] as const) {
    process.on(signal, () => {
      if (process.listenerCount(signal) === 1) exit(EXIT.interrupted);
    });
  }
}

/**
 * Terminates this process when its parent disconnects. This applies if a test runner started it with an IPC channel
 * (cli/vitest/tool.ts).
 */
function watchParent(): void {
  // The parent process may already have exited while this process was starting.
  if (process.connected === false) process.exit(EXIT.interrupted);
  if (process.channel === undefined) return;
  // Emit the SIGTERM event directly if it has listeners, because on Windows a real signal would run no handler.
  process.on("disconnect", () => process.emit("SIGTERM", "SIGTERM") || process.kill(process.pid, "SIGTERM"));
  process.channel.unref();
}

/**
 * Handles uncaught errors and rejections. An error without Seedbed's frames in its stack is reported as a usage error:
 * it comes from work that a scenario file started at its top level.
 */
function handleUncaughtErrors(): void {
  const root = path.dirname(path.dirname(fileURLToPath(import.meta.url)));
  const onUncaught = (error: unknown): void => {
    const frames = error instanceof Error ? (error.stack ?? "").split("\n").filter((line) => /^\s+at /.test(line)) : [];
    const isOurs = frames.some((line) => line.includes(root) && !line.replace(root, "").includes("node_modules"));
    if (isOurs) reportError(error);
    else {
      const message = error instanceof Error ? error.message : String(error);
      const place = frames[0] === undefined ? "" : ` (${frames[0].trim()})`;
      reportUsageError(
        `${message}${place}: thrown outside of any run. A scenario file must not start anything at its top level.`,
      );
    }
    exit();
  };
  process.on("uncaughtException", onUncaught).on("unhandledRejection", onUncaught);
}

/**
 * Returns the location and message of a syntax error in a TypeScript source, as reported by type stripping, Node's
 * module linker or tsx. Returns null for other errors, and unless Seedbed runs from a clone.
 */
function syntaxErrorOf(error: unknown): string | null {
  if (!import.meta.url.endsWith(".ts")) return null;
  const { name, message = "", stack = "" } = Object(error) as Partial<Error>;
  if (name === "TransformError") return message.replace(/^.*\n/, "").replaceAll("ERROR: ", "");
  const place = name === "SyntaxError" ? /^(?:file:\/\/)?(.*\.ts:\d+)\n/.exec(stack)?.[1] : undefined;
  return place === undefined ? null : `${place}: ${message}`;
}

/** Prints the error to stderr and sets the matching exit code. */
function reportError(thrown: unknown): void {
  const syntax = syntaxErrorOf(thrown);
  const error = syntax === null ? thrown : new UsageError(`syntax error in ${syntax}`);
  const isStartError = error instanceof Error && error.name === "StartError";
  if (error instanceof UsageError || (isStartError && (error as NodeJS.ErrnoException).code === "options")) {
    reportUsageError((error as Error).message);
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

/** True for `seedbed serve`, whose production host handles signals and uncaught errors itself. */
const isServing = words.find((word) => !word.startsWith("-")) === "serve";
watchOutput();
if (!isServing) {
  watchSignals();
  handleUncaughtErrors();
}
watchParent();
try {
  // Handle --version without loading the argument parser, because scripts call it often.
  if (words.length === 1 && words[0] === "--version") await printVersion();
  else {
    // Skip the heap watcher for long-running commands such as `organize`, because its thread wakes up periodically, and
    // for `check`, whose child process does the work.
    if (!isServing && words[0] !== "organize" && words[0] !== "check" && !words.includes("--help"))
      (await import("./heap-watch.ts")).watchHeap();
    const { main } = await import("./program.ts");
    process.exitCode = await main(words);
  }
} catch (error) {
  reportError(error);
  // Exit explicitly after an internal error: the failed command may have left a child process or a timer that would
  // keep this process alive.
  if (process.exitCode === EXIT.internal)
    process.stdout.write("", () => process.stderr.write("", () => process.exit()));
}
