const { default: Redlock } = require("redlock");
const redis = new (require("ioredis"))("redis://db").on("error", () => {});
const redlock = new Redlock([redis]).on("error", () => {});

exports.acquire = () => redlock.acquire(["m"], 2000);
exports.holds = (lock) => Date.now() < lock.expiration;
// By default, the release of an expired lock is retried for two seconds.
exports.release = (lock) => redlock.release(lock, { retryCount: 0 });
