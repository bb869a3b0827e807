/**
 * `npm run bench:shrinking -- --against <checkout> [name …]`: plants each bug of planted.ts in copies of this checkout and of
 * another installed one, and times `seedbed shrink` and `seedbed explain` of the same repro in both, on one worker. It
 * needs Linux, for the processor time of workers.
 */
import { spawnSync } from "node:child_process";
import * as fs from "node:fs";
import * as os from "node:os";
import * as path from "node:path";
import type { InputSize } from "../../campaign/failures/repro.ts";
import { OWN_CHECKOUT } from "./campaign.ts";
import { PLANTED, type Planted } from "./planted.ts";

type Measured = { readonly shrink: number; readonly explain: number; readonly size: InputSize };

const LEFT_OUT = /^(\.|node_modules$|dist$|docs$|tests$|corpus$|examples$)/;

/** Returns the exit code. */
export function compareShrinking(against: string, names: readonly string[]): number {
  const bugs = PLANTED.filter(({ name }) => names.length === 0 || names.includes(name));
  if (bugs.length < names.length || !fs.existsSync(path.join(against, "node_modules"))) {
    process.stderr.write(
      `--against takes an installed checkout, and names of ${PLANTED.map(({ name }) => name).join(", ")}\n`,
    );
    return 64;
  }
  const print = (...cells: readonly string[]): void => void process.stdout.write(`| ${cells.join(" | ")} |\n`);
  print("bug", "shrink + explain, processor s", "the other commit", "ratio", "faults + operations", "the other commit");
  print(...Array.from({ length: 6 }, () => "---"));
  let [ownSum, otherSum] = [0, 0];
  for (const bug of bugs) {
    const [own, other] = measureBoth(bug, path.resolve(against));
    ownSum += total(own);
    otherSum += total(other);
    const times = [own, other].map(({ shrink, explain }) => `${shrink.toFixed(1)} + ${explain.toFixed(1)}`);
    const sizes = [own, other].map(({ size }) => `${size.faults + (size.messages ?? 0)} + ${size.operations}`);
    print(bug.name, ...times, (total(own) / total(other)).toFixed(2), ...sizes);
  }
  print("all", ownSum.toFixed(1), otherSum.toFixed(1), (ownSum / otherSum).toFixed(2), "", "");
  return 0;
}

const total = ({ shrink, explain }: Measured): number => shrink + explain;

function measureBoth(bug: Planted, against: string): readonly [Measured, Measured] {
  const folder = fs.mkdtempSync(path.join(os.tmpdir(), "seedbed-bench-"));
  try {
    const own = planted(bug, OWN_CHECKOUT, path.join(folder, "own"));
    const other = planted(bug, against, path.join(folder, "other"));
    // The older commit records the failure, as the newer one reads its repros. Both copies are bundled before they are timed.
    seedbed(other, 1, "campaign", bug.scenario, "--seed", bug.seed, "--no-shrink", "--out", "found");
    seedbed(own, 0, "list");
    const repro = path.join(other, "found", "failures", `${bug.scenario}-${bug.seed}`, "repro.json");
    return [measure(own, repro), measure(other, repro)];
  } finally {
    fs.rmSync(folder, { recursive: true, force: true });
  }
}

function planted({ name, file, from, to }: Planted, checkout: string, copy: string): string {
  for (const entry of fs.readdirSync(checkout).filter((each) => !LEFT_OUT.test(each)))
    fs.cpSync(path.join(checkout, entry), path.join(copy, entry), { recursive: true });
  fs.symlinkSync(path.join(checkout, "node_modules"), path.join(copy, "node_modules"));
  const parts = fs.readFileSync(path.join(copy, file), "utf8").split(from);
  if (parts.length !== 2) throw new Error(`${name} does not fit ${path.join(checkout, file)}`);
  fs.writeFileSync(path.join(copy, file), parts.join(to));
  return copy;
}

function measure(copy: string, repro: string): Measured {
  const shrink = seedbed(copy, 1, "shrink", repro, "--out", "shrunk.json", "--workers", "1");
  const explain = seedbed(copy, 1, "explain", "shrunk.json", "--workers", "1");
  return { shrink, explain, size: JSON.parse(fs.readFileSync(path.join(copy, "shrunk.json"), "utf8")).shrunk.after };
}

/** A command exits without waiting for its workers, so their time would be missing from its own. */
const COUNTING = `--import=data:text/javascript,${encodeURIComponent(`
  import cp from "node:child_process";
  import fs from "node:fs";
  const note = (pid) => fs.appendFileSync("ticks", fs.readFileSync("/proc/" + pid + "/stat", "utf8"));
  const { kill } = cp.ChildProcess.prototype;
  cp.ChildProcess.prototype.kill = function (signal) {
    if (this.exitCode === null && this.signalCode === null) note(this.pid);
    return kill.call(this, signal);
  };
  process.on("exit", () => note(process.pid));`)}`;

/** The processor seconds of a command and its workers. */
function seedbed(copy: string, exitCode: number, ...words: readonly string[]): number {
  const ticks = path.join(copy, "ticks");
  fs.rmSync(ticks, { force: true });
  const command = [COUNTING, "runtime/boot.mjs", "cli/main.ts", ...words];
  const { status, stderr } = spawnSync(process.execPath, command, { cwd: copy, encoding: "utf8", maxBuffer: 1 << 28 });
  if (status !== exitCode) throw new Error(`seedbed ${words.join(" ")} ended with ${status}:\n${stderr.slice(-2000)}`);
  const lines = fs.readFileSync(ticks, "utf8").trim().split("\n");
  const byProcess = new Map(lines.map((line) => [line.split(" ")[0], line.split(") ")[1]!.split(" ").slice(11, 13)]));
  return [...byProcess.values()].flat().reduce((sum, hundredths) => sum + Number(hundredths) / 100, 0);
}
