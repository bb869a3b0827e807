/**
 * Imports a user's file. If its top-level code exits, hangs or leaves an unhandled rejection, the result is an error
 * that names the file. The file can never determine Seedbed's exit code.
 */
import { spawnSync } from "node:child_process";
import * as fs from "node:fs";
import * as path from "node:path";
import { pathToFileURL } from "node:url";
import { preloadRequired, prepareForUserFiles } from "../runtime/user-code/user-files.ts";
import { importsOf } from "../runtime/user-code/imports.ts";
import { loadQuery } from "../runtime/user-code/reload.ts";
import { quoted, UsageError } from "../runtime/command/errors.ts";

/**
 * Default time limit for importing a user's file. Compiling a large project takes seconds, so a longer import is stuck.
 */
const LOAD_MS_MAX = 30_000;

export type LoadOptions = {
  /** Wall-clock milliseconds that the file's top-level code may take. Default: 30 seconds. */
  readonly loadMsMax?: number;
};

/** Imports a user's file and returns its exports by name. Throws UsageError. */
export async function loadUserFile(file: string, options: LoadOptions = {}): Promise<Record<string, unknown>> {
  const absolute = path.resolve(file);
  const found = fs.statSync(absolute, { throwIfNoEntry: false });
  if (found === undefined)
    throw new UsageError(`There is no file ${quoted(file)}, so no scenario can be loaded from it.`);
  if (!found.isFile()) throw new UsageError(`${file} is not a file, so no scenario can be loaded from it.`);
  await prepareForUserFiles(absolute);
  await preloadRequired(absolute);
  const before = process.exitCode;
  try {
    return await watched(`${pathToFileURL(absolute).href}${loadQuery()}`, options.loadMsMax ?? LOAD_MS_MAX);
  } catch (error) {
    throw new UsageError(`${file} cannot be loaded: ${messageOf(error)}${syntaxPlace(error, absolute)}`);
  } finally {
    process.exitCode = before;
  }
}

/**
 * Returns " (file:line)" for a syntax error, or an empty string. It runs `node --check`, because Node reports the
 * position of a syntax error in an ES module only if the error ends the process.
 */
function syntaxPlace(error: unknown, file: string): string {
  const files = error instanceof SyntaxError ? importsOf(file).files.filter((each) => /\.m?js$/.test(each)) : [];
  for (const each of files) {
    const { stderr } = spawnSync(process.execPath, ["--check", each], { encoding: "utf8" });
    const line = stderr?.includes(messageOf(error)) ? /:(\d+)$/m.exec(stderr)?.[1] : undefined;
    if (line !== undefined) return ` (${path.relative(".", each)}:${line})`;
  }
  return "";
}

function messageOf(error: unknown): string {
  try {
    return error instanceof Error ? error.message || error.name : String(error);
  } catch {
    return "it threw a value that has no text";
  }
}

class Exited extends Error {}

/**
 * Imports a module. Rejects if its top-level code throws, calls `process.exit`, never settles or exceeds `loadMsMax`.
 */
async function watched(url: string, loadMsMax: number): Promise<Record<string, unknown>> {
  const { exit } = process;
  let fail: (error: Error) => void = () => {};
  const trouble = new Promise<never>((_resolve, reject) => {
    fail = reject;
  });
  trouble.catch(() => {});
  const onIdle = (): void => fail(new Error("a top-level await never settles."));
  const onError = (error: unknown): void => fail(new Error(`it threw an uncaught exception: ${messageOf(error)}`));
  const timer = setTimeout(
    () => fail(new Error(`its top level had not finished after ${loadMsMax / 1000} s; it must only define scenarios.`)),
    loadMsMax,
  );
  // The timer must not keep the event loop alive, because an empty loop reveals at once that the import will never
  // settle.
  timer.unref();
  process.exit = (code) => {
    const error = new Exited(`its top level calls process.exit(${code ?? ""}); it must only define scenarios.`);
    fail(error);
    throw error;
  };
  process.on("beforeExit", onIdle).on("unhandledRejection", onError).on("uncaughtException", onError);
  try {
    const exported = (await Promise.race([import(url), trouble])) as Record<string, unknown>;
    // Wait one turn of the event loop, because unhandled rejections are reported only after the import's microtasks.
    await Promise.race([new Promise((resolve) => setImmediate(resolve)), trouble]);
    return exported;
  } finally {
    clearTimeout(timer);
    process.off("beforeExit", onIdle).off("unhandledRejection", onError).off("uncaughtException", onError);
    process.exit = exit;
  }
}
