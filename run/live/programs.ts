/** Finds and runs the programs that a live run needs. */
import { execFile } from "node:child_process";
import * as fs from "node:fs";
import * as path from "node:path";

/**
 * This machine cannot perform a live run, for example because a program is missing. The command line prints the
 * message, and exits with code 69.
 */
export class CannotRun extends Error {
  constructor(message: string) {
    super(message);
    this.name = "StartError";
  }
}

const UTIL_LINUX = "apt-get install util-linux";

export const TOOLS: { readonly [program: string]: string } = {
  unshare: UTIL_LINUX,
  nsenter: UTIL_LINUX,
  setpriv: UTIL_LINUX,
  ip: "apt-get install iproute2",
  nft: "apt-get install nftables",
};

/** Folders that are searched in addition to PATH, because an ordinary user's PATH often lacks them. */
const SYSTEM_FOLDERS = ["/usr/sbin", "/sbin"];
const TOOL_MS_MAX = 30_000;

/** Returns the absolute path of a program. If it is not found, throws CannotRun, with `advice` on how to install it. */
export function findProgram(program: string, advice: string | undefined = TOOLS[program]): string {
  const isPath = program.includes("/");
  const folders = isPath ? ["."] : [...(process.env["PATH"] ?? "").split(":").filter(Boolean), ...SYSTEM_FOLDERS];
  const found = folders.map((folder) => path.resolve(folder, program)).find(isExecutable);
  if (found !== undefined) return found;
  const what = isPath ? "is not an executable file" : "was not found on PATH";
  const next = typeof advice === "string" ? ` To install it: ${advice}` : "";
  throw new CannotRun(`the program ${JSON.stringify(program)} ${what}.${next}`);
}

function isExecutable(file: string): boolean {
  try {
    fs.accessSync(file, fs.constants.X_OK);
    return fs.statSync(file).isFile();
  } catch {
    return false;
  }
}

/** Runs a program with `input` on its stdin, and resolves to its stdout. Rejects with CannotRun if it fails. */
export function runTool(program: string, words: readonly string[], input: string = ""): Promise<string> {
  return new Promise((resolve, reject) => {
    const child = execFile(findProgram(program), words, { timeout: TOOL_MS_MAX }, (error, stdout, stderr) => {
      if (error === null) resolve(stdout);
      else reject(new CannotRun(`${program} failed: ${(stderr.trim() || error.message).split("\n")[0]}`));
    });
    // Ignore errors on stdin: a program that exits without reading its input reports its own error.
    child.stdin?.on("error", () => {}).end(input);
  });
}
