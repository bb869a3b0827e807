/**
 * The command line as a process of its own. So a campaign in a test is what it is in the terminal, and neither the
 * mocks, the fake timers nor the module loader of the test runner reach into it.
 */
import { spawn } from "node:child_process";
import { ownProgram } from "../../runtime/processes/spawn.ts";

export type ToolResult = { readonly code: number | null; readonly stdout: string; readonly stderr: string };

export type ToolContext = { readonly cwd: string; readonly signal: AbortSignal };

export function runTool(words: readonly string[], context: ToolContext): Promise<ToolResult> {
  return runNode([...ownProgram("../main", import.meta.url), ...words], context);
}

/** Ends the process, and with it its runners, when the signal fires. */
export function runNode(words: readonly string[], { cwd, signal }: ToolContext): Promise<ToolResult> {
  // A test that was cancelled before it came here.
  if (signal.aborted) return Promise.resolve({ code: null, stdout: "", stderr: "" });
  const child = spawn(process.execPath, words, {
    cwd,
    // The channel tells the process when the test runner is gone, however it ended.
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
