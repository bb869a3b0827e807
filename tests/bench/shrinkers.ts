/**
 * `npm run bench:shrinkers [-- id …]`: other ways to make the same failures small, each with the same candidates, and the
 * same number of attempts at the most. The failures are those that `seedbed bugs run --starts 1` has kept.
 *
 * - delta debugging: ddmin (Zeller and Hildebrandt 2002), first on the faults, then on the operations
 * - fast-check: its own shrinker, on two subsequences that it is given, faults and operations
 * - hierarchical: whole hosts first, then the faults and operations that are left (after Misherghi and Su 2006)
 * - seedbed: `everyPass`
 */
import * as path from "node:path";
import * as fc from "fast-check";
import type { Bug } from "../../scenarios/bug.ts";
import { bugById } from "../../scenarios/bugs.ts";
import { REPROS_FOLDER } from "../../campaign/bugs/keep.ts";
import { buildMutant, loadMutant } from "../../campaign/bugs/mutant.ts";
import { readRepro } from "../../campaign/failures/repro.ts";
import { inTurn, type Pass, removing } from "../../campaign/shrink/attempts.ts";
import { Candidates } from "../../campaign/shrink/candidates.ts";
import { type Failing, failingOf, sizeOf } from "../../campaign/shrink/failing.ts";
import type { Laboratory } from "../../campaign/shrink/laboratory.ts";
import { leastSettings } from "../../campaign/shrink/least.ts";
import { detailsOf, localLaboratory } from "../../campaign/shrink/local-laboratory.fixture.ts";
import { clients, fewerNodes } from "../../campaign/shrink/hosts.ts";
import { everyPass } from "../../campaign/shrink/passes.ts";
import { shrink } from "../../campaign/shrink/shrink.ts";
import { type Signature, kindsOf } from "../../campaign/failures/signature.ts";
import type { WholeInput } from "../../run/resolve.ts";

const BUGS_DEFAULT = [
  "PUB-04",
  "PUB-07",
  "PUB-09",
  "RAFT-2",
  "CTX-1",
  "CTX-2",
  "ACK-1",
  "LASHUP-7",
  "PING-1",
  "L4LB-5",
];
const ATTEMPTS_MAX = 300;

type Subject = {
  readonly laboratory: Laboratory;
  readonly bug: Bug;
  readonly failing: Failing;
  readonly signatures: readonly Signature[];
};

type Left = { readonly input: WholeInput; readonly attempts: number };

const faults = removing(
  "faults",
  ({ input }) => input.plan.faults.length,
  ({ input }, from, to) => ({
    ...input,
    plan: { ...input.plan, faults: input.plan.faults.toSpliced(from, to - from) },
  }),
);

/** Those that stay keep their thinking time, as a list that knows nothing of what it holds. */
const operations = removing(
  "operations",
  ({ input }) => input.workload.length,
  ({ input }, from, to) => ({ ...input, workload: input.workload.toSpliced(from, to - from) }),
);

const byPass =
  (pass: Pass) =>
  async ({ laboratory, bug, failing, signatures }: Subject): Promise<Left> => {
    const as = { scenario: { name: bug.scenario, file: null } };
    const { smallest, record } = await shrink(laboratory, as, failing, signatures, { pass, attemptsMax: ATTEMPTS_MAX });
    return { input: smallest.input, attempts: record.attempts };
  };

/** The first smaller value that still fails is taken, as fast-check does it. */
async function byFastCheck({ laboratory, bug, failing, signatures }: Subject): Promise<Left> {
  const candidates = new Candidates(laboratory, { scenario: { name: bug.scenario, file: null } }, failing, signatures);
  const { plan, workload } = failing.input;
  const parts = fc.tuple(fc.subarray([...plan.faults]), fc.subarray([...workload]));
  let smallest = failing;
  let attempts = 0;
  let ahead = parts.shrink([[...plan.faults], [...workload]], undefined);
  for (let next = ahead.next(); next.done !== true && attempts < ATTEMPTS_MAX; next = ahead.next()) {
    attempts++;
    const [faultsLeft, operationsLeft] = next.value.value;
    const input = { ...failing.input, plan: { ...plan, faults: faultsLeft }, workload: operationsLeft };
    const [mayFail] = await candidates.mayFail([input], smallest);
    const found = mayFail === true ? await candidates.confirm(input) : null;
    if (found === null || found === undefined) continue;
    smallest = found;
    ahead = parts.shrink(next.value.value, next.value.context);
  }
  return { input: smallest.input, attempts };
}

async function subjectOf(bug: Bug): Promise<Subject & { readonly ours: Pass; readonly hierarchical: Pass }> {
  const mutant = await loadMutant(buildMutant(bug));
  const scenario = await mutant.loadScenario({ name: bug.scenario, file: null });
  const { input } = readRepro(path.join(REPROS_FOLDER, `${bug.id}-0.json`));
  const details = await detailsOf(mutant.execute, scenario, input);
  const least = leastSettings(scenario);
  return {
    laboratory: localLaboratory(mutant.execute, scenario),
    bug,
    failing: failingOf(details)!, // it has kept its plan and its workload
    signatures: kindsOf(details),
    ours: everyPass(scenario),
    hierarchical: inTurn([clients, fewerNodes(least), faults, operations]),
  };
}

async function cell(subject: Subject, way: (subject: Subject) => Promise<Left>): Promise<string> {
  const before = process.cpuUsage();
  const { input, attempts } = await way(subject);
  const { user, system } = process.cpuUsage(before);
  const size = sizeOf(input);
  return `${size.faults} / ${size.operations} in ${attempts}, ${((user + system) / 1e6).toFixed(1)} s`;
}

const wanted = process.argv.slice(2);
const heads = ["bug", "before", "delta debugging", "fast-check", "hierarchical", "seedbed"];
process.stdout.write(`| ${heads.join(" | ")} |\n|${"---|".repeat(heads.length)}\n`);
for (const id of wanted.length > 0 ? wanted : BUGS_DEFAULT) {
  const subject = await subjectOf(bugById(id));
  const { plan, workload } = subject.failing.input;
  const cells = [
    await cell(subject, byPass(inTurn([faults, operations]))),
    await cell(subject, byFastCheck),
    await cell(subject, byPass(subject.hierarchical)),
    await cell(subject, byPass(subject.ours)),
  ];
  process.stdout.write(`| ${id} | ${plan.faults.length} / ${workload.length} | ${cells.join(" | ")} |\n`);
}
