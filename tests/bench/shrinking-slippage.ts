/**
 * The second table of shrinking.ts: does a shrunk failure keep its bug? Each build has two catalogued bugs that fail
 * with the same signature. A failure of the first is shrunk, and the result must hold once the first is fixed.
 * Otherwise the shrinker has slipped to the second.
 */
import * as fs from "node:fs";
import * as path from "node:path";
import type { Bug } from "../../scenarios/bug.ts";
import { REPROS_FOLDER } from "../../campaign/bugs/keep.ts";
import { buildMutant, buildPatched, patchText } from "../../campaign/bugs/mutant.ts";
import { PatchError } from "../../campaign/bugs/patch.ts";
import { loadScenario } from "../../campaign/catalog.ts";
import { readRepro } from "../../campaign/failures/repro.ts";
import type { FailureDetails } from "../../campaign/workers/protocol.ts";
import { failingOf } from "../../campaign/shrink/failing.ts";
import { everyPass } from "../../campaign/shrink/passes.ts";
import { shrink } from "../../campaign/shrink/shrink.ts";
import { describeSignature, isSameSignature, type Signature, kindsOf } from "../../campaign/failures/signature.ts";
import type { RunInput } from "../../run/result.ts";
import { Executor, type OpenBatchRunner } from "../../campaign/workers/executor.ts";

const BUILDS = 20;
/** Seeds that are tried for a failure of the first bug alone. */
const SEEDS_MAX = 20;
const ATTEMPTS_MAX = 500;

type Pair = { readonly first: Bug; readonly second: Bug; readonly signature: Signature };

export async function printSlippage(bugs: readonly Bug[]): Promise<void> {
  process.stdout.write("\n| first bug | second bug | failure | left | with the first fixed |\n|---|---|---|---|---|\n");
  let built = 0;
  for (const pair of pairs(bugs)) {
    if (built === BUILDS) break;
    try {
      const result = await resultOf(pair);
      if (result === null) continue;
      built++;
      const failure = describeSignature(pair.signature).replaceAll("|", "\\|");
      process.stdout.write(`| ${pair.first.id} | ${pair.second.id} | ${failure} | ${result} |\n`);
    } catch (error) {
      // Two patches of the same lines, or an endless loop that they make together.
      if (!(error instanceof PatchError)) throw error;
    }
  }
}

/** Scenarios with one suffix less run the same system; only those of CRDTs have a type of data each. */
function systemOf({ scenario }: Bug): string {
  return scenario.startsWith("crdt-") ? scenario : scenario.split("-")[0]!; // split gives at least one
}

/** How the kept failure fails; null where none was shrunk. */
function signatureOf({ id }: Bug): Signature | null {
  const file = path.join(REPROS_FOLDER, `${id}-shrunk.json`);
  return fs.existsSync(file) ? (readRepro(file).shrunk?.signatures[0] ?? null) : null;
}

/** Pairs of one system and signature. The signatures take turns, so that none has most of the builds. */
function pairs(bugs: readonly Bug[]): readonly Pair[] {
  const kinds = new Map<string, { readonly bug: Bug; readonly signature: Signature }[]>();
  for (const bug of bugs) {
    const signature = signatureOf(bug);
    if (signature === null) continue;
    const kind = JSON.stringify([systemOf(bug), signature]);
    kinds.set(kind, [...(kinds.get(kind) ?? []), { bug, signature }]);
  }
  const byKind = [...kinds.values()].map((members) =>
    members.flatMap(({ bug: first, signature }, i) =>
      members.toSpliced(i, 1).map(({ bug: second }): Pair => ({ first, second, signature })),
    ),
  );
  const rounds = Math.max(0, ...byKind.map(({ length }) => length));
  return Array.from({ length: rounds }, (_, round) => byKind.flatMap((each) => each[round] ?? [])).flat();
}

/** What became of a pair; null where the two patches do not go together, or no seed shows the first bug alone. */
async function resultOf({ first, second, signature }: Pair): Promise<string | null> {
  const batchRunnerOf = (entry: URL): OpenBatchRunner => new Executor({ entry }).batchRunner({ workers: 1 });
  const both = batchRunnerOf(buildPatched(`${first.id}+${second.id}`, textOf(first, second)).runnerEntry);
  const fixed = batchRunnerOf(buildMutant(second).runnerEntry);
  const as = { scenario: { name: first.scenario, file: null } };
  const runIn = async (batchRunner: OpenBatchRunner, input: RunInput): Promise<FailureDetails | null> => {
    const [result] = await batchRunner.run({ ...as, soleProperty: signature.property }, [input]);
    if (result?.type === "killed") throw new PatchError(`${first.id} with ${second.id}: a run does not end`);
    if (result?.type !== "done") throw new Error(`${first.id} with ${second.id}: a run has no result`);
    return result.summary.verdict === "failed" ? result.details : null;
  };
  try {
    for (const input of inputsOf(first)) {
      const details = await runIn(both, input);
      const signatures = details === null ? [] : kindsOf(details);
      const isOfBoth = signatures.length > 0 && isSameSignature(signatures[0]!, signature);
      if (!isOfBoth || (await runIn(fixed, input)) !== null) continue;
      const limits = { attemptsMax: ATTEMPTS_MAX, pass: everyPass(await loadScenario(as.scenario)) };
      const { smallest, record } = await shrink(both, as, failingOf(details!)!, signatures, limits);
      const { faults, messages = 0, operations } = record.after;
      const isSlipped = (await runIn(fixed, smallest.input)) !== null;
      return `${faults + messages} / ${operations} | ${isSlipped ? "fails" : "holds"}`;
    }
    return null;
  } finally {
    both.close();
    fixed.close();
  }
}

function textOf(first: Bug, second: Bug): string {
  return `${patchText(first)}\n${patchText(second)}`;
}

function keptFailure({ id }: Bug): string {
  return path.join(REPROS_FOLDER, `${id}-0.json`);
}

/** The failure that was kept, then other seeds. */
function inputsOf(bug: Bug): readonly RunInput[] {
  const { id, settings } = bug;
  const kept = readRepro(keptFailure(bug));
  const seeds = Array.from({ length: SEEDS_MAX }, (_, i) => ({ seed: `${id}/1/${i}`, ...(settings && { settings }) }));
  return [kept.input, ...seeds];
}
