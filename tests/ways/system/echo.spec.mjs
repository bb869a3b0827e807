// Runs the campaign of a row through vitest.
import { simulate } from "seedbed/vitest";
import { echo } from "./echo.scenario.mjs";

// `simulate` starts the tool without NODE_OPTIONS, which preloads the witness.
process.env.WAYS_NODE_OPTIONS = process.env.NODE_OPTIONS;
process.env.WAYS_NODE = process.execPath;
process.execPath = "./node-with-witness";

const row = JSON.parse(process.env.WAYS_ROW);
simulate("echo", echo, {
  seeds: Number(row.seeds) || row.seeds,
  workers: Number(row.workers),
  timeLimitMs: 600_000,
  ...(row["run-timeout"] && { runTimeoutMs: 300_000 }),
});
