import { Queue } from "bullmq";
import { connect } from "./bullmq-connection.mjs";
import { invoking } from "./operations.mjs";

const connection = connect();
const queue = new Queue("jobs", { connection }).on("error", () => {});
const VARIANTS = [{}, {}, { delay: 300 }, { priority: 1 }];

export const invoke = invoking({
  add: (value) => queue.add("job", value, { jobId: `job${value}`, ...VARIANTS[value % VARIANTS.length] }),
  ping: () => connection.ping(),
  // Lists each finished job once per start. A job that stalled too often may have failed without ever starting, and is
  // listed once.
  read: async () => {
    const starts = (await connection.hvals("starts")).map(Number);
    const valuesOf = async (state) => (await queue.getRanges([state], 0, -1)).map((id) => Number(id.slice("job".length)));
    const completed = await valuesOf("completed");
    const failed = await valuesOf("failed");
    const finished = starts.filter((value) => completed.includes(value) || failed.includes(value));
    return [...finished, ...failed.filter((value) => !starts.includes(value))];
  },
});
