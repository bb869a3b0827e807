/**
 * Sets up the coordinator for `campaign --queue`, whose runs other machines execute. The queue's modules are loaded
 * only when it is used.
 */
import { filesOf, sourcesOf } from "../store/resume.ts";
import type { Coordinator, CoordinatorOptions } from "./coordinator.ts";
import type { ChosenRuns } from "../runs/choose.ts";
import { portable } from "../../runtime/sources/sources.ts";
import { toolVersion } from "../../runtime/sources/version.ts";
import * as path from "node:path";

type QueueOptions = CoordinatorOptions & { readonly runMsMax?: number };

/**
 * Calls `use` with a coordinator, or without one if `url` is undefined. Always closes the coordinator afterwards, which
 * releases the workers. Throws UsageError if the queue cannot be used.
 */
export async function withQueue<Result>(
  url: string | undefined,
  chosen: ChosenRuns,
  options: QueueOptions,
  use: (coordinator?: Coordinator) => Promise<Result>,
): Promise<Result> {
  if (url === undefined) return use();
  let coordinator: Coordinator | undefined;
  try {
    coordinator = await coordinatorFor(url, chosen, options);
    return await use(coordinator);
  } finally {
    await coordinator?.close();
  }
}

async function coordinatorFor(url: string, chosen: ChosenRuns, options: QueueOptions): Promise<Coordinator> {
  const { connect } = await import("./connection.ts");
  const { Coordinator: Class } = await import("./coordinator.ts");
  const files = filesOf(chosen);
  const campaign = {
    version: toolVersion(),
    runMsMax: options.runMsMax,
    sources: sourcesOf(files),
    files: files.map((file) => portable(path.relative(process.cwd(), file))),
  };
  const connection = await connect(url, options.notice);
  try {
    return await Class.start(connection, campaign, options);
  } catch (error) {
    connection.redis.disconnect();
    throw error;
  }
}
