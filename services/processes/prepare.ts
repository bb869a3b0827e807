/** Runs a project's own migration and seed commands, and saves the data and files that they leave. */
import type { RealTimeOptions } from "../../run/real-time.ts";
import { UsageError } from "../../runtime/command/errors.ts";
import { commandError } from "./advice.ts";
import type { Launch } from "./definition.ts";
import { firstPortOf } from "./programs.ts";
import { endText } from "./sandbox.ts";
import { type Prepared, Stack } from "./stack.ts";
import { WORK_MS_MAX } from "./time-limit.ts";
import { workspaceOf } from "./workspace.ts";

/** Runs the `prepare` commands in a sandbox, and returns the resulting state. Rejects with UsageError if one fails. */
export async function prepare(
  launch: Launch,
  { isIsolated = true, onProgress, signal }: RealTimeOptions & { readonly signal?: AbortSignal },
): Promise<Prepared> {
  onProgress?.("setting up the sandbox and the servers");
  const workspace = await workspaceOf(launch, isIsolated);
  const stack = new Stack(launch, { workspace, isIsolated });
  const work = async (): Promise<Prepared> => {
    await stack.renew(["prepare"]);
    // Start only the first server now. Each other server starts when a command first connects to it.
    await [...stack.servers.values()][0]!.start();
    for (const command of launch.prepare ?? []) {
      onProgress?.(`running ${command}`);
      const timeout = stack.host.timers.sleep(1000 * WORK_MS_MAX);
      const end = await Promise.race([stack.run("prepare", command, firstPortOf(launch)), timeout]);
      const what = end === undefined ? `did not end within ${WORK_MS_MAX / 60_000} minutes` : endText(end);
      if (end !== 0) throw commandError(stack, { name: "prepare", command }, what);
    }
    if (!isIsolated && launch.prepare?.length && stack.proxy.used.size === 0)
      throw new UsageError(
        "--prepare did not connect to a private server, so it may have used another. Let it use $DATABASE_URL.",
      );
    const images = new Map<string, string | undefined>();
    for (const [kind, server] of stack.servers) images.set(kind, await server.save());
    return { workspace, isIsolated, images, used: stack.proxy.used };
  };
  try {
    signal?.throwIfAborted();
    signal?.addEventListener("abort", () => stack.fail(signal.reason));
    return await Promise.race([work(), stack.failed]);
  } finally {
    await stack.close();
  }
}
