// It finds the primary through Sentinel. With BUG, it does not wait for the replica.
const Redis = require("ioredis");

const sentinels = [{ host: "redis", port: 26379 }];
const redis = new Redis({ sentinels, name: "mymaster", autoResendUnfulfilledCommands: true });
redis.on("error", () => {});

exports.read = () => durably(["smembers", "items"]);
exports.add = (item) => durably(["sadd", "items", item]);

// One pipeline, so that a reconnection cannot come between the command and WAIT.
async function durably(command) {
  const replies = await redis.pipeline(process.env.BUG ? [command] : [command, ["wait", 1, 0]]).exec();
  for (const [error] of replies) if (error) throw error;
  return replies[0][1];
}
