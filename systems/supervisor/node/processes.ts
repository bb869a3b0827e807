/**
 * Processes that outlive the supervisor. Each is recognized by a word on its command line that no other process has,
 * so no process id is stored, and a reused id cannot mislead. It needs Linux's /proc.
 */
import { spawn } from "node:child_process";
import fs from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import { codeOf } from "../../../runtime/real/errors.ts";

/** A process. `start` is its start time, which distinguishes it from a later process with the same id. */
type Process = { readonly pid: number; readonly start: string };

const KILL_MS_MAX = 3_000;
const LOOK_MS = 20;

/**
 * Reads a file in /proc/PID. Returns null if the process is gone or belongs to another user. Other errors are thrown,
 * so that they are not mistaken for the process's end.
 */
function readProc(pid: number, file: string): string | null {
  try {
    return fs.readFileSync(`/proc/${pid}/${file}`, "utf8");
  } catch (error) {
    if (["ENOENT", "ESRCH", "EACCES", "EPERM"].includes(codeOf(error) ?? "")) return null;
    throw error;
  }
}

/** Returns a process's start time from /proc, or null if the process has ended. */
function startOf(pid: number): string | null {
  const status = readProc(pid, "stat");
  const fields = status?.slice(status.lastIndexOf(")") + 2).split(" ");
  return fields === undefined || fields[0] === "Z" ? null : (fields[19] ?? null);
}

function processesOf(pids: readonly number[]): Process[] {
  return pids.flatMap((pid) => {
    const start = startOf(pid);
    return start === null ? [] : { pid, start };
  });
}

function search(word: string): Process[] {
  const pids = fs.readdirSync("/proc").map(Number).filter(Number.isInteger);
  return processesOf(pids.filter((pid) => readProc(pid, "cmdline")?.split("\0").includes(word)));
}

export class Processes {
  readonly #known: Map<string, readonly Process[]> = new Map();

  /**
   * Starts a detached process, whose arguments must include the identifying `word`. Its output goes to `logFile`.
   * Rejects if the program cannot be started.
   */
  async start(word: string, [program = "", ...words]: readonly string[], logFile: string): Promise<void> {
    // Remove ETCD_* variables, because etcd refuses to start if both a variable and a flag set the same option.
    const env = Object.fromEntries(
      Object.entries(process.env).filter(([name]) => !/^ETCD_(?!UNSUPPORTED_ARCH$)/.test(name)),
    );
    const log = fs.openSync(logFile, "a", 0o600);
    try {
      // `detached` gives the child its own session, so that it gets no signals from the supervisor's terminal.
      const child = spawn(program, words, { env, detached: true, stdio: ["ignore", log, log] });
      child.unref();
      this.#known.set(word, processesOf(child.pid === undefined ? [] : [child.pid]));
      await new Promise((resolve, reject) => child.on("spawn", resolve).on("error", reject));
    } finally {
      fs.closeSync(log);
    }
  }

  /**
   * Returns the id of a running process with `word` among its arguments, or null. Several may match if the program is a
   * wrapper script.
   */
  pidOf(word: string): number | null {
    const known = this.#known.get(word);
    let running = known?.filter(({ pid, start }) => startOf(pid) === start) ?? [];
    if (running.length === 0 && known?.length !== 0) running = search(word);
    this.#known.set(word, running);
    return running[0]?.pid ?? null;
  }

  /**
   * Sends SIGKILL to every process with `word` among its arguments. Returns true once none runs, or false at the
   * timeout.
   */
  async kill(word: string): Promise<boolean> {
    for (let waitedMs = 0; waitedMs < KILL_MS_MAX; waitedMs += LOOK_MS) {
      const pid = this.pidOf(word);
      if (pid === null) return true;
      try {
        process.kill(pid, "SIGKILL");
      } catch (error) {
        if (codeOf(error) !== "ESRCH") throw error;
      }
      await sleep(LOOK_MS);
    }
    return false;
  }

  forget(word: string): void {
    this.#known.delete(word);
  }
}
