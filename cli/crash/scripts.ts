/** A script and its verifier, run as guests, as the tasks of a crash check. */
import * as path from "node:path";
import { type Task, type TaskContext, TaskFailure } from "../../run/crash/boot.ts";
import type { Tasks } from "../../run/crash/check-tasks.ts";
import { PRINTED_MAX } from "../../runtime/guests/boot.ts";
import { guest } from "../../runtime/guests/guest.ts";
import type { Host, Program } from "../../sim/host.ts";
import type { CrashJob } from "./messages.ts";

const LAST_LINES = 8;
const LAST_CHARACTERS = 1_000;

/** Throws UsageError if a file cannot be loaded. */
export function scriptTasks({ script, verifier, env, files }: CrashJob): Tasks {
  const programOf = (entry: string, stdin: string): Program =>
    guest(entry, {
      env,
      stdin,
      isScript: true,
      seesProject: false,
      reordersFileCalls: true,
      files: files.map((file) => path.relative(path.dirname(entry), file).replaceAll(path.sep, "/")),
    });
  const writer = programOf(script, "");
  // Reports a syntax error before any simulation starts.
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

/** Rejects, with the last output, unless the exit code is 0. */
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
    // In an event of its own, so that an error at the top level is an uncaught error of the guest.
    host.timers.after(0, () => program({ ...host, exit }));
  });
}
