/**
 * Runs the Seedbed command line in a child process. A campaign in a test then behaves as in a terminal, unaffected by
 * the test runner's mocks, fake timers and module loader.
 */
import { spawn } from "node:child_process";
import { ownProgram } from "../../runtime/processes/spawn.ts";

export type ToolResult = { readonly code: number | null; readonly stdout: string; readonly stderr: string };

export type ToolContext = { readonly cwd: string; readonly signal: AbortSignal };

export function runTool(words: readonly string[], context: ToolContext): Promise<ToolResult> {
  return runNode([...ownProgram("../main", import.meta.url), ...words], context);
}

/**
 * Runs Node with these arguments and collects its output. Aborting `signal` terminates the process, and with it its
 * runner processes.
 */
export function runNode(words: readonly string[], { cwd, signal }: ToolContext): Promise<ToolResult> {
  // Start no process if the test has already been cancelled.
  if (signal.aborted) return Promise.resolve({ code: null, stdout: "", stderr: "" });
  const child = spawn(process.execPath, words, {
    cwd,
    // The IPC channel lets the child detect that the test runner has exited, for whatever reason.
    stdio: ["ignore", "pipe", "pipe", "ipc"],
    env: { ...process.env, NODE_OPTIONS: "", GITHUB_ACTIONS: "" },
  });
  const stop = (): void => void child.kill("SIGTERM");
  signal.addEventListener("abort", stop);
  // A worker of the pool "forks" may outlive a vitest that was killed.
  process.once("disconnect", stop);
  const texts = { stdout: "", stderr: "" };
  for (const name of ["stdout", "stderr"] as const) {
    child[name]!.setEncoding("utf8").on("data", (text: string) => {
      texts[name] += text;
    });
  }
  return new Promise((resolve, reject) => {
    child.on("error", reject);
    child.on("close", (code) => {
      signal.removeEventListener("abort", stop);
      process.off("disconnect", stop);
      resolve({ code, ...texts });
    });
  });
}
