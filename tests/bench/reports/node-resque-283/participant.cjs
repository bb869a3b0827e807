const { Scheduler } = require("node-resque");
const redis = new (require("ioredis"))("redis://db", { maxRetriesPerRequest: null }).on("error", () => {});
// Each process has a new name, as the default has with a new process id.
const name = require("node:crypto").randomUUID();
const scheduler = new Scheduler({ connection: { redis }, name, timeout: 1000, masterLockTimeout: 3 });
scheduler.on("error", (error) => console.error(error.message));

exports.start = () => scheduler.connect().then(() => scheduler.start());
exports.isLeader = () => scheduler.master;
