// Loaded into a measured process. Answers "time" with its processor time, and "memory" with what a collection leaves.
process.on("message", (question) => {
  if (question === "memory") globalThis.gc();
  const { user, system } = process.cpuUsage();
  const { heapUsed, external, rss } = process.memoryUsage();
  process.send({ cpuUs: user + system, liveBytes: heapUsed + external, residentBytes: rss });
});
process.on("disconnect", () => process.exit());
