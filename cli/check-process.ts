/** The entry point of the child process that check-runner.ts starts. It checks one history file for each message. */
import { setFlagsFromString } from "node:v8";
import { type CheckRequest, type FileResult, tryWithModel } from "./check-file.ts";
import type { HistoryPageOptions, HistorySource } from "./report/html/history-data.ts";

/** A file to check. With `page`, the result includes the history's HTML page. */
export type CheckJob = CheckRequest & { readonly file: string; readonly page?: HistoryPageOptions };

export type JobResult = FileResult & { readonly html?: string };

export type CheckReply = { readonly result: JobResult } | { readonly isOutOfMemory: true };

/** Matches the RangeError messages with which V8 reports that an array, a string or a hash table cannot grow. */
const CANNOT_GROW = /allocation failed|maximum size exceeded|invalid (typed )?(array|string) (buffer )?length/i;

async function reply({ file, page, ...request }: CheckJob): Promise<CheckReply> {
  try {
    if (page === undefined) return { result: await tryWithModel(file, request) };
    const sources: HistorySource[] = [];
    const result = await tryWithModel(file, { ...request, onChecked: (source) => sources.push(source) });
    if (sources[0] === undefined) return { result };
    const { historyPage } = await import("./report/html/history-data.ts");
    const { formatPage } = await import("./report/html/write-page.ts");
    return { result: { ...result, html: await formatPage(historyPage(sources[0], page)) } };
  } catch (error) {
    if (error instanceof RangeError && CANNOT_GROW.test(error.message)) return { isOutOfMemory: true };
    throw error;
  }
}

// Events live long, so V8 would learn to allocate directly in the old space. The short-lived objects of each key's check
// would then pile up there, and raise the peak memory by a third.
setFlagsFromString("--no-allocation-site-pretenuring");
process.on("message", async (job: CheckJob) => process.send?.(await reply(job)));
