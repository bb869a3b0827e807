/**
 * Runs a command line of the compiled tool in the test's own process, which loads the tool only once. That saves a
 * second or more for each command. Signals, pipes, the terminal and concurrent commands need `seedbed` of seedbed.ts.
 */
import * as path from "node:path";
import { pathToFileURL } from "node:url";
import { inject, vi } from "vitest";
import { importNatively } from "../setup/strip-types.mjs";
import { type Options, type ProcessResult, temporaryFolder } from "./seedbed.ts";

/** A module of the compiled package, by its path in dist/. */
export function importCompiled(file: string) {
  return importNatively(pathToFileURL(path.resolve(inject("compiledMain")!, "../..", file)).href);
}

/** Each command loads the scenario files again. */
export async function inProcess(args: readonly string[], options: Omit<Options, "onErr"> = {}): Promise<ProcessResult> {
  const { cwd = temporaryFolder(), env } = options;
  const { main } = await importCompiled("cli/program.js");
  const { EXIT, UsageError } = await importCompiled("runtime/command/errors.js");
  const { forgetUserFiles } = await importCompiled("runtime/user-code/reload.js");
  const before = process.cwd();
  const output = { stdout: "", stderr: "" };
  const spies = (["stdout", "stderr"] as const).map((name) =>
    vi.spyOn(process[name], "write").mockImplementation((text) => {
      output[name] += String(text);
      return true;
    }),
  );
  const plain = { FORCE_COLOR: undefined, NO_COLOR: undefined, GITHUB_ACTIONS: undefined };
  for (const [name, value] of Object.entries({ ...plain, ...env })) vi.stubEnv(name, value);
  process.chdir(cwd);
  try {
    return { code: await main(args), ...output };
  } catch (error) {
    if (!(error instanceof UsageError)) throw error;
    return { code: EXIT.usage, stdout: output.stdout, stderr: `${output.stderr}seedbed: ${error.message}\n` };
  } finally {
    forgetUserFiles();
    process.chdir(before);
    vi.unstubAllEnvs();
    for (const spy of spies) spy.mockRestore();
  }
}
