/**
 * `seedbed check` of the built package as a whole command, in processor time, beside a program that only calls
 * `JSON.parse` on each line. The history has ten clients that get and put 1,000 keys. SEEDBED_BENCH_SIZE sets the number
 * of operations in the middle row, which is 100,000 by default. It needs Linux.
 */
import { spawnSync } from "node:child_process";
import * as fs from "node:fs";
import * as os from "node:os";
import * as path from "node:path";
import type { HistoryEvent } from "../../checkers/history.ts";
import { Random } from "../../sim/random.ts";
import { builtMain } from "./built.ts";
import { headline, median, treeMs } from "./measure.ts";

const SIZE = Number(process.env["SEEDBED_BENCH_SIZE"] ?? 100_000);
const CLIENTS = 10;
const KEYS = 1_000;

type Format = { readonly start: string; readonly end: string; line(event: HistoryEvent): string };

export const FILE_FORMATS: Readonly<Record<string, Format>> = {
  "JSON lines": { start: "", end: "", line: (event) => `${JSON.stringify(event)}\n` },
  JSON: {
    start: "[",
    end: "]",
    line: ({ timeUs, ...rest }) => `${rest.index > 0 ? "," : ""}\n${JSON.stringify({ ...rest, time: 1_000 * timeUs })}`,
  },
  EDN: {
    start: "",
    end: "",
    line: ({ index, timeUs, process, type, f, key, value }) =>
      `{:index ${index}, :time ${1_000 * timeUs}, :type :${type}, :process ${process}, :f :${f}, :key "${key}", :value ${JSON.stringify(value).replace("null", "nil")}}\n`,
  },
};

const PARSE_LINES = `for (const line of fs.readFileSync(process.argv[1], "utf8").split("\\n")) if (line) JSON.parse(line);`;
/**
 * Reports the peak memory of each process. The command kills its child, which therefore reports with each reply. The
 * peak is VmHWM, because on Linux `maxRSS` begins at the size of the parent process.
 */
const REPORT_PEAK = `const fs = require("fs");
const peak = () => /VmHWM:\\s*(\\d+)/.exec(fs.readFileSync("/proc/self/status", "utf8"))[1];
const report = () => fs.appendFileSync(__filename + ".peaks", peak() + "\\n");
const { send } = process;
if (send) process.send = (reply) => (report(), send.call(process, reply));
else process.on("exit", report);`;

/** Prints the figures. */
export async function benchCheckFiles(main: string = builtMain()): Promise<void> {
  const folder = fs.mkdtempSync(path.join(os.tmpdir(), "seedbed-bench-"));
  const [file, reporter] = [path.join(folder, "history"), path.join(folder, "peak.cjs")];
  fs.writeFileSync(reporter, REPORT_PEAK);
  const measure = (words: string[], rounds: number): { seconds: number; mb: number } => {
    const env = { ...process.env, NODE_OPTIONS: `--require ${reporter}` };
    const times = Array.from({ length: rounds }, () => {
      fs.rmSync(`${reporter}.peaks`, { force: true });
      const beforeMs = treeMs(process.pid);
      const { status, stderr } = spawnSync(process.execPath, words, { env, encoding: "utf8" });
      if (status !== 0) throw new Error(`${words.join(" ")} ended with ${status}: ${stderr}`);
      return (treeMs(process.pid) - beforeMs) / 1e3;
    });
    const peaks = fs.readFileSync(`${reporter}.peaks`, "utf8").split("\n").map(Number);
    return { seconds: median(times), mb: Math.max(...peaks) / 1e3 };
  };
  try {
    for (const operations of [SIZE / 10, SIZE, 10 * SIZE]) {
      const rounds = operations < SIZE ? 3 : 1;
      const results = [];
      let parsing: number | undefined;
      for (const format of Object.values(FILE_FORMATS)) {
        writeHistory(file, format, operations);
        parsing ??= measure(["-e", PARSE_LINES, file], rounds).seconds;
        results.push(measure([main, "check", file, "--model", "kv"], rounds));
      }
      const times = results.map(({ seconds }) => seconds.toFixed(2)).join("; ");
      const note = `parsing ${parsing!.toFixed(2)} s; ${Math.max(...results.map(({ mb }) => mb)).toFixed(0)} MB`;
      headline(`${operations.toLocaleString("en")} operations`, `${times} s`, note);
    }
  } finally {
    fs.rmSync(folder, { recursive: true, force: true });
  }
}

/** Writes a linearizable history. Each operation takes effect when it completes. */
export function writeHistory(file: string, { start, end, line }: Format, operations: number): void {
  const random = new Random("1", "history");
  const store = new Map<string, string>();
  const open = new Map<number, Pick<HistoryEvent, "f" | "value"> & { key: string }>();
  let text = start;
  fs.writeFileSync(file, "");
  for (let index = 0, invoked = 0; index < 2 * operations; ) {
    const process = random.below(CLIENTS);
    let call = open.get(process);
    if (call === undefined && invoked === operations) continue;
    const type = open.delete(process) ? "ok" : "invoke";
    if (call === undefined) {
      const isPut = random.below(2) === 0;
      call = { f: isPut ? "put" : "get", key: `k${random.below(KEYS)}`, value: isPut ? `v${invoked}` : null };
      open.set(process, call);
      invoked += 1;
    } else if (call.f === "put") store.set(call.key, call.value as string);
    else call = { ...call, value: store.get(call.key) ?? null };
    text += line({ index, timeUs: 100 * index, process, type, ...call });
    if (++index % 10_000 > 0) continue;
    fs.appendFileSync(file, text);
    text = "";
  }
  fs.appendFileSync(file, text + end);
}
