/**
 * `npm run test:majors [-- A..B]` runs the same seeds on every supported major of Node. The running major has one
 * worker, and the others have two, with the scenarios in another order. Every digest must be the same, and the tests of
 * SUITES must pass on each other major. With `--quick`, it only compares a few digests between the running and the
 * newest major, and tests the production host on the newest.
 */
import { spawnSync } from "node:child_process";
import * as fs from "node:fs";
import * as os from "node:os";
import * as path from "node:path";
import { LISTED } from "../../scenarios/index.ts";
import { readLines } from "../../campaign/store/store.ts";
import { table } from "../../cli/report/style.ts";
import { sweep } from "../sweep.ts";
import { type Column, differences } from "./compare.ts";
import { MAJORS, type NodeBinary, nodeOf, repository } from "./nodes.ts";

const SEEDS_DEFAULT = sweep("1..3", "1..10");

/**
 * Tests whose answer depends on the Node that runs them, as arguments of vitest: frozen digests, what the guards make of
 * Node's own functions, the production host, and published packages on Node's own library.
 */
const FILTERS = {
  golden: ["tests/golden"],
  guards: ["--project", "!long", "tests/guards"],
  host: ["--project", "!long", "tests/conformance"],
  guests: [
    "tests/guests/packages.long",
    "tests/guests/harmless.long",
    "library/key-pairs",
    "-t",
    "every package outlives|is noticed|those of Node|encrypted key",
  ],
} as const;
type Suite = keyof typeof FILTERS;
const SUITES = Object.keys(FILTERS) as Suite[];

const QUICK = { seeds: "1..2", names: ["kv", "crdt-sets", "membership", "balancer", "lesson-stale-read"] };

type Row = { readonly node: NodeBinary; readonly workers: number; readonly column: Column; readonly seconds: number };

/** Default scenarios and the lessons, which fail: failures must be the same everywhere too. */
function scenarioNames(): string[] {
  return LISTED.filter((each) => each.default || each.name.startsWith("lesson-")).map(({ name }) => name);
}

function passes(node: NodeBinary, suite: Suite): boolean {
  const vitest = path.join(repository, "node_modules", "vitest", "vitest.mjs");
  const { status, stdout, stderr } = spawnSync(node.execPath, [vitest, "run", ...FILTERS[suite]], {
    cwd: repository,
    encoding: "utf8",
    // The schedule takes its costs from the scheduled tests alone.
    env: { ...process.env, CI: "1", NO_COLOR: "1", SEEDBED_TEST_RECORD: undefined },
  });
  if (status !== 0) process.stderr.write(`tests/${suite} on Node ${node.version}:\n${stdout}\n${stderr}\n`);
  return status === 0;
}

/** The starter of `init`: loading a user's file goes through other hooks of Node on each major. */
function writeStarter(): string {
  const folder = fs.mkdtempSync(path.join(os.tmpdir(), "seedbed-majors-"));
  const { status } = spawnSync(process.execPath, ["runtime/boot.mjs", "cli/main.ts", "init", folder], {
    cwd: repository,
  });
  if (status !== 0) throw new Error(`init ended with ${status}`);
  return folder;
}

function campaign(node: NodeBinary, workers: number, seeds: string, names: readonly string[]): Row {
  const out = fs.mkdtempSync(path.join(os.tmpdir(), "seedbed-majors-"));
  const startMs = performance.now();
  const { status, stderr } = spawnSync(
    node.execPath,
    ["runtime/boot.mjs", "cli/main.ts", "campaign", ...names, "--seeds", seeds]
      .concat(["--workers", String(workers), "--quiet", "--json", "--no-shrink"])
      .concat(["--out", path.join(out, "store")]),
    { cwd: repository, encoding: "utf8", maxBuffer: 1 << 28 },
  );
  // 1: the lessons fail. Anything but a verdict is an error.
  if (status === null || status > 2)
    throw new Error(`the campaign on Node ${node.version} ended with ${status}:\n${stderr}`);
  const { lines } = readLines(path.join(out, "store", "results.jsonl"), (message) => {
    throw new Error(message);
  });
  fs.rmSync(out, { recursive: true, force: true });
  const digests = new Map(lines.map(({ scenario, seed, digest }) => [`${scenario} ${seed}`, digest]));
  return {
    node,
    workers,
    column: { name: `${node.major}/${workers}`, digests },
    seconds: (performance.now() - startMs) / 1000,
  };
}

function outcomeText(hasPassed: boolean | undefined): string {
  return hasPassed === undefined ? "not run" : hasPassed ? "pass" : "FAIL";
}

function main(seeds: string, isQuick: boolean): number {
  const [running, newest] = [Number.parseInt(process.versions.node, 10), MAJORS.at(-1)!];
  const majors = isQuick ? [running === newest ? MAJORS[0] : running, newest] : MAJORS;
  const suites: readonly Suite[] = isQuick ? ["host"] : SUITES;
  const passed = new Map<string, boolean>();
  const rows: Row[] = [];
  const starter = writeStarter();
  const names = [...(isQuick ? QUICK.names : scenarioNames()), path.join(starter, "register.scenario.ts")];
  for (const major of majors) {
    const node = nodeOf(major);
    // The scheduled tests include the suites on the running Node.
    if (major !== running) for (const suite of suites) passed.set(`${suite} ${node.version}`, passes(node, suite));
    const workers = major === running && !isQuick ? 1 : 2;
    rows.push(campaign(node, workers, seeds, workers === 1 ? names : names.toReversed()));
    process.stderr.write(`Node ${node.version}, ${workers} workers: ${rows.at(-1)!.seconds.toFixed(0)} s\n`);
  }
  fs.rmSync(starter, { recursive: true, force: true });
  const found = differences(rows.map(({ column }) => column));
  const head = ["node", "workers", ...suites, "runs", "seconds", "digests equal to the first row"];
  const first = rows[0]!.column.digests;
  const body = rows.map(({ node, workers, column, seconds }) => [
    node.version,
    String(workers),
    ...suites.map((suite) => outcomeText(passed.get(`${suite} ${node.version}`))),
    String(column.digests.size),
    seconds.toFixed(1),
    String([...column.digests].filter(([run, digest]) => digest !== null && first.get(run) === digest).length),
  ]);
  for (const line of table([head, ...body])) process.stdout.write(`${line}\n`);
  for (const { run, found: digests } of found.slice(0, 20)) {
    const told = digests.map((digest, i) => `${rows[i]!.column.name}: ${digest}`).join("  ");
    process.stdout.write(`DIFFERS  ${run}  ${told}\n`);
  }
  process.stdout.write(found.length === 0 ? "all digests equal\n" : `${found.length} runs differ\n`);
  return found.length === 0 && [...passed.values()].every(Boolean) ? 0 : 1;
}

const [argument = SEEDS_DEFAULT] = process.argv.slice(2);
process.exitCode = argument === "--quick" ? main(QUICK.seeds, true) : main(argument, false);
