// A set behind Sentinel. BUG=wait ignores the result of WAIT, and BUG=deaf does not listen to Sentinel's announcements.
const Redis = require("ioredis");

const { BUG } = process.env;
const redis = new Redis({
  sentinels: [{ host: "redis", port: 26379 }],
  name: "mymaster",
  failoverDetector: BUG !== "deaf",
});
redis.on("error", () => {});
// ioredis gives up if an announcement arrives while it asks Sentinel for the primary.
redis.on("end", () => redis.connect().catch(() => {}));

// WAIT covers only the writes of its own connection, so a read makes one too.
exports.read = () =>
  durably([
    ["smembers", "items"],
    ["incr", "reads"],
  ]);
exports.add = (item) =>
  durably([
    ["sadd", "items", item],
    ["incr", "adds"],
  ]);

async function durably(commands) {
  const replies = await redis.pipeline([...commands, ["wait", 1, 100]]).exec();
  for (const [error] of replies) if (error) throw error;
  if (replies.at(-1)[1] === 0 && BUG !== "wait") throw new Error("The replica lacks the write.");
  return replies[0][1];
}
