/** The entry point of the child process that runs one crash check for cli/crash-runner.ts. */
import { type Task, TaskFailure } from "../../run/crash/boot.ts";
import { checkTasks } from "../../run/crash/check-tasks.ts";
import { UsageError } from "../../runtime/command/errors.ts";
import { runAs } from "../../runtime/guards/guards.ts";
import type { CrashJob, CrashMessage } from "./messages.ts";
import { scriptTasks } from "./scripts.ts";

function send(message: CrashMessage): void {
  runAs(null, () => process.send?.(message));
}

async function check(job: CrashJob): Promise<CrashMessage> {
  let boot = 0;
  const announced =
    (task: Task): Task =>
    async (host, context) => {
      send({ type: "boot", boot: ++boot });
      if (job.stuck?.boot === boot) throw new TaskFailure(job.stuck.reason);
      // Skip the boots after the stuck boot: they belong to shrinking, and could get stuck too. Skipped boots pass, so
      // the failure stays unshrunk.
      if (job.stuck === undefined || boot < job.stuck.boot) await task(host, context);
    };
  try {
    const { workload, recovery, names } = scriptTasks(job);
    const tasks = { workload: announced(workload), recovery: announced(recovery), names };
    return { type: "report", report: await checkTasks(tasks, job.options) };
  } catch (error) {
    const isUsage = error instanceof UsageError;
    return { type: "error", isUsage, message: isUsage ? error.message : String((error as Error)?.stack ?? error) };
  }
}

process.once("disconnect", () => process.exit());
process.once("message", (job: CrashJob) => void check(job).then(send));
