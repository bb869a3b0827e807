/** The entry point of the child process that check-runner.ts starts. It checks one history file for each message. */
import { type CheckRequest, type FileResult, tryWithModel } from "./check-file.ts";

export type CheckJob = CheckRequest & { readonly file: string };

export type CheckReply = { readonly result: FileResult } | { readonly isOutOfMemory: true };

/** Matches the RangeError messages with which V8 reports that an array, a string or a hash table cannot grow. */
const CANNOT_GROW = /allocation failed|maximum size exceeded|invalid (typed )?(array|string) (buffer )?length/i;

async function reply({ file, ...request }: CheckJob): Promise<CheckReply> {
  try {
    return { result: await tryWithModel(file, request) };
  } catch (error) {
    if (error instanceof RangeError && CANNOT_GROW.test(error.message)) return { isOutOfMemory: true };
    throw error;
  }
}

process.on("message", async (job: CheckJob) => process.send?.(await reply(job)));
