const client = require("redis")
  .createClient({ url: "redis://db" })
  .on("error", () => {});
const lock = require("redis-lock")(client);
const TIMEOUT_MS = 2000;

exports.start = () => client.connect();
exports.acquire = async () => ({ done: await lock("m", TIMEOUT_MS), endMs: Date.now() + TIMEOUT_MS });
exports.holds = (grant) => Date.now() < grant.endMs;
exports.release = (grant) => grant.done();
