/**
 * `npm run bench -- search COMMIT…`: how soon the default campaigns find catalogued bugs of the core.
 * It takes the 40 bugs whose ids have the lowest SHA-256; tune with `--others` or `--bug ID`. Needs Linux.
 */
import { execFile, execSync } from "node:child_process";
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
import { byHash, SEEDBED, search } from "./timed-search.ts";

const COMMANDS: { readonly [system: string]: readonly string[] } = {
  kv: ["kv"],
  crdt: ["crdt*"],
  membership: ["membership", "balancer"],
  balancer: ["membership", "balancer"],
  stack: ["stack"],
};
const HELD_OUT = 40;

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
  const all = Object.entries(COMMANDS)
    .flatMap(([system, scenarios]) => BUGS_BY_SYSTEM[system]!.map((bug) => ({ bug, scenarios })))
    .sort((x, y) => byHash(x.bug, y.bug));
  const chosen = all.filter(({ bug }, i) => values.bug?.includes(bug.id) ?? i >= HELD_OUT === values.others);

  const copies = commits.map(copyOf);
  const rows: (number | null)[][] = [];
  for (const { bug, scenarios } of chosen) {
    const undos = await Promise.all(copies.map((copy) => plant(copy, bug)));
    for (const base of values.base) {
      // At the same time, so that all commits meet the same load.
      const found = await Promise.all(copies.map((copy) => search(copy, { id: bug.id, scenarios, base, secondsMax })));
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
