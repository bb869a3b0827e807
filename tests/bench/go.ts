/**
 * The speed of Go programs in the built package, in processor time: three members of etcd, and 25 broadcast nodes.
 *
 * etcd's sources are those of Debian's golang-etcd-server-dev. SEEDBED_GOPATH names another GOPATH that has them.
 */
import { execFileSync } from "node:child_process";
import * as fs from "node:fs";
import * as os from "node:os";
import * as path from "node:path";
import { UsageError } from "../../runtime/command/errors.ts";
import { GOPATH_ENV, sourceInGopath } from "../../runtime/guests/go/go.fixture.ts";
import { installedGo } from "../../runtime/guests/go/toolchain.ts";
import { engineFlags } from "../../runtime/processes/spawn.ts";
import { builtPackage } from "./built.ts";
import { headline, row } from "./measure.ts";

type Run = {
  readonly verdict: string;
  readonly virtualUs: number;
  readonly processorUs: number;
  readonly messages: number;
};

const WARM_UP_RUNS = 3;
const RUNS = 10;
const HEAP_MB = 2048;

/** `against`: another checkout, installed and built, which runs the broadcast nodes too. */
export async function benchGo(against?: string): Promise<void> {
  if (against !== undefined && !fs.existsSync(path.join(against, "dist/index.js")))
    throw new UsageError(`--against: ${against} has no dist/index.js. Run npm run build there.`);
  if (installedGo() === null) return row("Go", "skipped", "no toolchain");
  const source = sourceInGopath("go.etcd.io/etcd");
  if (source === null) row("etcd", "skipped", "install golang-etcd-server-dev, or set SEEDBED_GOPATH");
  else measureEtcd(source);
  const [ours] = runsOf(builtPackage(), "broadcast", 1);
  headline(
    "25 broadcast nodes: processor s",
    seconds(ours!.processorUs),
    `${ours!.messages} messages, in a new process`,
  );
  if (against === undefined) return;
  const [theirs] = runsOf(path.resolve(against), "broadcast", 1);
  const note = `which takes ${seconds(theirs!.processorUs)} s for ${theirs!.messages} messages; at most 0.4, aim 0.15`;
  headline(
    "25 broadcast nodes: share of the other checkout",
    (ours!.processorUs / theirs!.processorUs).toFixed(2),
    note,
  );
}

const seconds = (us: number): string => (us / 1e6).toFixed(1);

function measureEtcd(source: string): void {
  const runs = runsOf(builtPackage(), "etcd", WARM_UP_RUNS + RUNS, { ...GOPATH_ENV, ETCD_SOURCE: source });
  const sum = (key: "virtualUs" | "processorUs"): number =>
    runs.slice(WARM_UP_RUNS).reduce((all, run) => all + run[key], 0);
  headline(
    "etcd: virtual seconds a processor second, warm",
    (sum("virtualUs") / sum("processorUs")).toFixed(1),
    `${seconds(sum("processorUs") / RUNS)} s a run; the first takes ${seconds(runs[0]!.processorUs)} s; at least 8, aim 20`,
  );
}

/** In a new process like a runner of a campaign, in a project that has `built` as its package. The build of the Go program is not counted. */
function runsOf(built: string, name: string, count: number, env: object = {}): Run[] {
  const cwd = fs.mkdtempSync(path.join(os.tmpdir(), "seedbed-bench-"));
  try {
    fs.cpSync(path.join(import.meta.dirname, "go"), cwd, { recursive: true });
    fs.mkdirSync(path.join(cwd, "node_modules"));
    fs.symlinkSync(built, path.join(cwd, "node_modules/seedbed"));
    const args = [
      ...engineFlags({ heapMbMax: HEAP_MB, isMemoryWatched: true }),
      "measure.mjs",
      `${name}.scenario.mjs`,
      String(count),
    ];
    const output = execFileSync(process.execPath, args, { cwd, env: { ...process.env, ...env }, encoding: "utf8" });
    const runs = output
      .trim()
      .split("\n")
      .map((line) => JSON.parse(line) as Run);
    const failed = runs.findIndex(({ verdict }) => verdict !== "held");
    if (failed >= 0) throw new Error(`${name}, seed ${failed + 1}: the run is ${runs[failed]!.verdict}.`);
    return runs;
  } finally {
    fs.rmSync(cwd, { recursive: true, force: true });
  }
}
