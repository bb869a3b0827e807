const redis = new (require("ioredis"))("redis://db").on("error", () => {});
const lock = require("redis-lock")(redis);
const TIMEOUT_MS = 5000;

exports.acquire = () =>
  new Promise((resolve) => lock("m", TIMEOUT_MS, (done) => resolve({ done, expiry: Date.now() + TIMEOUT_MS })));
exports.holds = ({ expiry }) => Date.now() < expiry;
// This version does not call back if the lock has expired, so the release does not wait.
exports.release = ({ done }) => done(() => {});
