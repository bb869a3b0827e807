/** Loaded into a server. At each SIGUSR2 it prints its longest pause since the last one, in wall and processor time. */
import * as fs from "node:fs";

/** Of the main thread alone: those of the garbage collector and of syncs do not hold it up. */
const processorMs = () => Number(fs.readFileSync("/proc/thread-self/schedstat", "utf8").split(" ")[0]) / 1e6;

let last = { wallMs: performance.now(), processorMs: processorMs() };
let longest = { wallMs: 0, processorMs: 0 };

setInterval(() => {
  const now = { wallMs: performance.now(), processorMs: processorMs() };
  for (const clock of ["wallMs", "processorMs"]) longest[clock] = Math.max(longest[clock], now[clock] - last[clock]);
  last = now;
}, 10).unref();

process.on("SIGUSR2", () => {
  process.stderr.write(`pauses ${JSON.stringify(longest)}\n`);
  longest = { wallMs: 0, processorMs: 0 };
});
