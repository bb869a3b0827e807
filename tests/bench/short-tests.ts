/**
 * `npm run bench -- short-tests`: which catalogued bugs of the core the short tests in examples/basic/ find. It takes
 * the 30 bugs for tuning, or with `--held-out` the 15 that no change may be fitted to. Needs Linux.
 */
import { spawnSync } from "node:child_process";
import * as fs from "node:fs";
import * as os from "node:os";
import * as path from "node:path";
import { parseArgs } from "node:util";
import * as esbuild from "esbuild";
import { patchText } from "../../campaign/bugs/mutant.ts";
import { applyPatch } from "../../campaign/bugs/patch.ts";
import { UsageError } from "../../runtime/command/errors.ts";
import { integerOf } from "../../runtime/command/values.ts";
import { bugById } from "../../scenarios/bugs.ts";
import { BASIC_TESTS } from "../../scenarios/index.ts";
import { repository } from "../package/pack.ts";
import { byHash, SEEDBED, search } from "./timed-search.ts";

/**
 * A bug is eligible if its `mechanism` needs only calls that the short test makes, options that it sets, and kinds of
 * fault that it allows. Whether the test has a check that could notice the bug does not matter. That leaves out changes
 * of a Raft group, leases, expiry, users' state machines, full and rotten disks, documents, read contexts, operations
 * mode, trimming, the detector "ping", leaving, and wrong arguments. The list was made by reading, before any run.
 */
const ELIGIBLE: { readonly [test: string]: string } = {
  "kv-basic": `PUB-01 PUB-02 PUB-03 PUB-04 PUB-05 PUB-06 PUB-07 PUB-09 PUB-10 PUB-12
    RAFT-1 RAFT-2 RAFT-4 RAFT-5 RAFT-6 RAFT-7 RAFT-8 RAFT-9 RAFT-16 RAFT-17`,
  "crdt-basic": "PUB-22 PUB-23 PUB-24 PUB-25 RCRDT-1 RCRDT-2 RCRDT-5 DUR-1 DUR-2 DUR-3 DECODE-1",
  "membership-basic": `PUB-26 PUB-27 HPV-1 HPV-2 HPV-3 SWIM-1 LEAVE-4
    LASHUP-1 LASHUP-2 LASHUP-3 LASHUP-4 LASHUP-10 LASHUP-11 LASHUP-13`,
};
/** Of the eligible bugs in the order of their hashes, the first `drawn` count, and the first `heldOut` are set aside. */
const COUNTS = { drawn: 45, heldOut: 15 };

export async function benchShortTests(args: string[]): Promise<void> {
  const { values } = parseArgs({
    args,
    options: {
      "held-out": { type: "boolean", default: false },
      bug: { type: "string", multiple: true },
      base: { type: "string", multiple: true, default: ["bench"] },
      seconds: { type: "string", default: "35" },
    },
  });
  const secondsMax = integerOf("--seconds", values.seconds, 1);
  const drawn = BASIC_TESTS.flatMap(({ name, file }) =>
    ELIGIBLE[name]!.split(/\s+/).map((id) => ({ bug: bugById(id), file })),
  ).sort((x, y) => byHash(x.bug, y.bug));
  const set = values["held-out"] ? drawn.slice(0, COUNTS.heldOut) : drawn.slice(COUNTS.heldOut, COUNTS.drawn);
  const ids = set.map(({ bug }) => bug.id);
  const stranger = values.bug?.find((id) => !ids.includes(id));
  if (stranger !== undefined) throw new UsageError(`--bug ${stranger} is not one of ${ids.join(", ")}`);

  const folder = fs.mkdtempSync(path.join(os.tmpdir(), "seedbed-bench-short-"));
  process.once("exit", () => fs.rmSync(folder, { recursive: true, force: true }));
  const seedbed = (...words: string[]) => spawnSync(process.execPath, [...SEEDBED, ...words], { cwd: repository });
  // The first command builds Seedbed's bundle, which is not a part of the search.
  seedbed("--version");
  const results: (number | null)[] = [];
  for (const { bug, file } of set.filter(({ bug }) => values.bug?.includes(bug.id) ?? true)) {
    const patched = applyPatch(patchText(bug), (name) => fs.readFileSync(path.join(repository, name), "utf8"));
    const broken = await withLibrary(file, patched, path.join(folder, "broken.scenario.mjs"));
    const correct = await withLibrary(file, new Map(), path.join(folder, "correct.scenario.mjs"));
    const confirms = (repro: string): boolean => seedbed("replay", repro, "--scenario", correct).status === 0;
    for (const base of values.base) {
      const found = await search(repository, { id: bug.id, scenarios: [broken], base, secondsMax, confirms });
      results.push(found.seconds);
      console.log([bug.id, base, `${found.seconds?.toFixed(1) ?? "missed"} ${found.what}`].join("\t"));
    }
  }
  const total = results.reduce<number>((sum, seconds) => sum + (seconds ?? secondsMax), 0);
  console.log(`${results.filter((each) => each !== null).length} of ${results.length} in ${total.toFixed(0)} s`);
}

/**
 * Bundles a short test and its library, with the `patched` texts, into `outfile`. Seedbed then tests that file as it
 * would a user's own code, and needs no new build for each bug.
 */
async function withLibrary(test: string, patched: ReadonlyMap<string, string>, outfile: string): Promise<string> {
  const setup = ({ onResolve, onLoad }: esbuild.PluginBuild): void => {
    onResolve({ filter: /^seedbed\/(kv|crdt|membership)$/ }, ({ path: name }) => ({
      path: path.join(repository, "systems", path.basename(name), "index.ts"),
    }));
    // The library must recognize the simulator's own classes of errors.
    onResolve({ filter: /\/sim\/host\.ts$/ }, () => ({ path: "seedbed", external: true }));
    onLoad({ filter: /\.ts$/ }, ({ path: file }) => {
      const contents = patched.get(path.relative(repository, file));
      return contents === undefined ? undefined : { contents, loader: "ts" };
    });
  };
  await esbuild.build({
    entryPoints: [path.join(repository, test)],
    outfile,
    bundle: true,
    format: "esm",
    target: "node20",
    external: ["seedbed/workloads"],
    plugins: [{ name: "library", setup }],
  });
  return outfile;
}
