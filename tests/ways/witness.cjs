// Preloaded into every process, so that the system can record what it did without the tool's knowledge.
// It takes these functions before the guards forbid them in runs.
const { existsSync, openSync, writeSync } = require("node:fs");
const { wait } = Atomics;

const { WAYS_EVIDENCE, WAYS_GATE, WAYS_GATE_AFTER } = process.env;
const RUNS_BEFORE_GATE = 4;
const evidence = openSync(WAYS_EVIDENCE, "a");
const cell = new Int32Array(new SharedArrayBuffer(4));
let runs = 0;
let hasFailed = false;

const sleep = (ms) => wait(cell, 0, 0, ms);

function record(event, tag) {
  writeSync(evidence, `${event} ${tag}\n`);
  if (event === "failed") hasFailed = true;
}

globalThis.witness = {
  record,
  sleep,
  /** While the gate's file exists, a run may wait here, so that its campaign can be killed before it ends. */
  begin(tag) {
    record("ran", tag);
    const isDue = WAYS_GATE_AFTER === "failure" ? hasFailed : ++runs > RUNS_BEFORE_GATE;
    if (WAYS_GATE === undefined || !isDue) return;
    openSync(`${WAYS_GATE}-reached`, "w");
    while (existsSync(WAYS_GATE)) sleep(50);
  },
};
