/**
 * `npm run bench -- search COMMIT…`: how soon the default campaigns find catalogued bugs of the core.
 * It takes the 40 bugs whose ids have the lowest SHA-256; tune with `--others` or `--bug ID`. Needs Linux.
 */
import { execFile, execSync, spawn, spawnSync } from "node:child_process";
import { createHash } from "node:crypto";
import * as fs from "node:fs";
import * as os from "node:os";
import * as path from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { parseArgs, promisify } from "node:util";
import { applyPatch } from "../../campaign/bugs/patch.ts";
import { integerOf } from "../../runtime/command/values.ts";
import { UsageError } from "../../runtime/command/errors.ts";
import type { Bug } from "../../scenarios/bug.ts";
import { BUGS_BY_SYSTEM, patchPath } from "../../scenarios/bugs.ts";
import { repository } from "../package/pack.ts";

const COMMANDS: { readonly [system: string]: readonly string[] } = {
  kv: ["kv"],
  crdt: ["crdt*"],
  membership: ["membership", "balancer"],
  balancer: ["membership", "balancer"],
  stack: ["stack"],
};
const HELD_OUT = 40;
const SEEDBED = ["runtime/boot.mjs", "cli/main.ts"];

export async function benchSearch(args: string[]): Promise<void> {
  const { values, positionals: commits } = parseArgs({
    args,
    options: {
      others: { type: "boolean", default: false },
      bug: { type: "string", multiple: true },
      base: { type: "string", multiple: true, default: ["bench"] },
      seconds: { type: "string", default: "60" },
    },
    allowPositionals: true,
  });
  if (commits.length === 0) throw new UsageError("search needs a commit, such as HEAD");
  const secondsMax = integerOf("--seconds", values.seconds, 1);
  const hashOf = ({ id }: Bug): string => createHash("sha256").update(id).digest("hex");
  const all = Object.entries(COMMANDS)
    .flatMap(([system, scenarios]) => BUGS_BY_SYSTEM[system]!.map((bug) => ({ bug, scenarios })))
    .sort((x, y) => (hashOf(x.bug) < hashOf(y.bug) ? -1 : 1));
  const chosen = all.filter(({ bug }, i) => values.bug?.includes(bug.id) ?? i >= HELD_OUT === values.others);

  const copies = commits.map(copyOf);
  const rows: (number | null)[][] = [];
  for (const { bug, scenarios } of chosen) {
    const undos = await Promise.all(copies.map((copy) => plant(copy, bug)));
    for (const base of values.base) {
      // At the same time, so that all commits meet the same load.
      const found = await Promise.all(copies.map((copy) => search(copy, { bug, scenarios, base, secondsMax })));
      rows.push(found.map(({ seconds }) => seconds));
      const cells = found.map(({ seconds, what }) => `${seconds?.toFixed(1) ?? "missed"} ${what}`);
      console.log([bug.id, base, ...cells].join("\t"));
    }
    for (const undo of undos) undo();
  }
  for (const [i, commit] of commits.entries()) {
    const sum = (some: typeof rows): string =>
      some.reduce((total, row) => total + (row[i] ?? secondsMax), 0).toFixed(0);
    const common = rows.filter((row) => !row.includes(null));
    const count = rows.filter((row) => row[i] !== null).length;
    console.log(
      `${commit}: ${count} of ${rows.length} in ${sum(rows)} s; the ${common.length} common in ${sum(common)} s`,
    );
    const logs = rows.reduce((total, row) => total + Math.log((row[i] ?? secondsMax) / (row[0] ?? secondsMax)), 0);
    if (i > 0)
      console.log(`  geometric mean of the ratios to ${commits[0]}: ${Math.exp(logs / rows.length).toFixed(2)}`);
  }
}

function copyOf(commit: string): string {
  const copy = fs.mkdtempSync(path.join(os.tmpdir(), "seedbed-bench-search-"));
  process.once("exit", () => fs.rmSync(copy, { recursive: true, force: true }));
  execSync('git archive "$COMMIT" | tar -x -C "$COPY" --anchored --exclude "corpus/*" && cp -a node_modules "$COPY"', {
    cwd: repository,
    env: { ...process.env, COMMIT: commit, COPY: copy },
  });
  return copy;
}

type Search = {
  readonly bug: Bug;
  readonly scenarios: readonly string[];
  readonly base: string;
  readonly secondsMax: number;
};
type Found = { readonly seconds: number | null; readonly what: string };

/** Returns a function that removes the bug. */
async function plant(copy: string, bug: Bug): Promise<() => void> {
  const read = (file: string): string => fs.readFileSync(path.join(copy, file), "utf8");
  const patched = applyPatch(read(patchPath(bug)), read);
  const originals = [...patched.keys()].map((file) => [file, read(file)] as const);
  for (const [file, text] of patched) fs.writeFileSync(path.join(copy, file), text);
  // The first command builds the bundle, which is not a part of the search. It keeps none of sources that are brand new.
  await sleep(100);
  await promisify(execFile)(process.execPath, [...SEEDBED, "--version"], { cwd: copy });
  return () => {
    for (const [file, text] of originals) fs.writeFileSync(path.join(copy, file), text);
  };
}

async function search(copy: string, { bug, scenarios, base, secondsMax }: Search): Promise<Found> {
  const flags = "--seeds unlimited --time-limit 1h --bail --no-shrink --workers 1 --out out".split(" ");
  const command = [...SEEDBED, "campaign", ...scenarios, ...flags, "--base", `${base}-${bug.id}`];
  // The shell outlives the campaign, and so keeps the processor time of all its processes.
  const script = '"$@" >/dev/null 2>&1; echo $?; read line';
  const shell = spawn("sh", ["-c", script, "sh", process.execPath, ...command], { cwd: copy });
  let [exitCode, seconds] = ["", 0];
  shell.stdout.on("data", (data) => (exitCode += data));
  for (let hasEnded = false; !hasEnded && seconds < secondsMax; await sleep(250)) {
    hasEnded = exitCode !== "";
    seconds = Math.max(
      seconds,
      treeOf(shell.pid!).reduce((sum, each) => sum + each.seconds, 0),
    );
  }
  spawnSync("sh", [
    "-c",
    `kill -9 ${treeOf(shell.pid!)
      .map(({ pid }) => pid)
      .join(" ")}`,
  ]);
  if (!fs.existsSync(path.join(copy, "out/results.jsonl"))) {
    const why = exitCode === "" ? `did not start in ${secondsMax} s` : `exited with ${exitCode.trim()}`;
    throw new Error(`${bug.id}: the campaign ${why}, and has no results`);
  }
  const lines = fs.readFileSync(path.join(copy, "out/results.jsonl"), "utf8").trim().split("\n");
  const failed = lines.find((line) => line.includes('"verdict":"failed"'));
  const property = failed === undefined ? "" : JSON.parse(failed.slice(failed.indexOf("{"))).properties[0]?.name;
  fs.rmSync(path.join(copy, "out"), { recursive: true, force: true, maxRetries: 5 });
  const isFound = failed !== undefined && seconds < secondsMax;
  return { seconds: isFound ? seconds : null, what: `(${lines.length} runs) ${property}` };
}

/** A process and its descendants. `seconds` is user and system time, with that of children that have ended. */
function treeOf(root: number): { readonly pid: number; readonly seconds: number }[] {
  const processes = fs.readdirSync("/proc").flatMap((name) => {
    try {
      const fields = fs
        .readFileSync(`/proc/${Number(name)}/stat`, "utf8")
        .split(") ")
        .at(-1)!
        .split(" ")
        .map(Number);
      return { pid: Number(name), parent: fields[1], seconds: fields.slice(11, 15).reduce((x, y) => x + y) / 100 };
    } catch {
      return []; // not a process, or one that has just ended
    }
  });
  const tree = processes.filter(({ pid }) => pid === root);
  for (const { pid } of tree) tree.push(...processes.filter(({ parent }) => parent === pid));
  return tree;
}
