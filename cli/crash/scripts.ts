/**
 * Turns a script and its verifier into the tasks of a crash check. Both run as guests: unmodified Node programs on a
 * simulated host.
 */
import * as path from "node:path";
import { type Task, type TaskContext, TaskFailure } from "../../run/crash/boot.ts";
import type { Tasks } from "../../run/crash/check-tasks.ts";
import { PRINTED_MAX } from "../../runtime/guests/boot.ts";
import { guest } from "../../runtime/guests/guest.ts";
import type { Host, Program } from "../../sim/host.ts";
import type { CrashJob } from "./messages.ts";

const LAST_LINES = 8;
const LAST_CHARACTERS = 1_000;

/**
 * Returns the crash check's tasks: the script as the workload, and the verifier as the recovery. Throws UsageError if a
 * file cannot be loaded.
 */
export function scriptTasks({ script, verifier, env, files }: CrashJob): Tasks {
  const programOf = (entry: string, stdin: string): Program =>
    guest(entry, {
      env,
      stdin,
      isScript: true,
      seesProject: false,
      files: files.map((file) => path.relative(path.dirname(entry), file).replaceAll(path.sep, "/")),
    });
  const writer = programOf(script, "");
  // Load the verifier once now, so that a syntax error in it is reported before any simulation starts.
  programOf(verifier, "");
  const workload: Task = async (host, context) => {
    let rest = "";
    let printed = 0;
    await runToExit(host, context, writer, (stream, text) => {
      printed += text.length;
      if (stream !== "stdout") return;
      const lines = (rest + text).split("\n");
      rest = lines.pop()!;
      for (const line of lines) context.note(line);
    });
    if (printed > PRINTED_MAX) throw new TaskFailure(`it prints more than ${PRINTED_MAX} bytes`);
    if (rest !== "") context.note(rest);
  };
  const recovery: Task = (host, context) =>
    runToExit(host, context, programOf(verifier, context.notes.map((line) => `${line}\n`).join("")));
  return { workload, recovery, names: { workload: "the script", recovery: "the verifier" } };
}

/** Runs a program until it exits. Rejects with the program's last lines of output unless the exit code is 0. */
function runToExit(
  host: Host,
  context: TaskContext,
  program: Program,
  onPrint?: Parameters<TaskContext["onPrint"]>[0],
): Promise<void> {
  let output = "";
  context.onPrint((stream, text) => {
    output = (output + text).slice(-LAST_CHARACTERS);
    onPrint?.(stream, text);
  });
  return new Promise((resolve, reject) => {
    const exit = (reason: string): void => {
      const code = /^process\.exit\((.*)\)$/.exec(reason)?.[1];
      const cause = code === undefined ? `signal ${reason}` : `exit code ${code}`;
      const lastLines = output.trim() === "" ? [] : output.trimEnd().split("\n").slice(-LAST_LINES);
      if (code === "0") resolve();
      else reject(new TaskFailure([cause, ...lastLines].join("\n")));
      host.exit(reason);
    };
    // Start the program in a separate simulator event, so that an error in its top-level code counts as the program's
    // uncaught error.
    host.timers.after(0, () => program({ ...host, exit }));
  });
}
