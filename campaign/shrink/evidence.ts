/**
 * Shrinking passes that use the violation's evidence to make large cuts, for runs that are too slow for a blind search.
 * They try no faults at all, then only the items, keys and participants that the violation names, and then only the
 * faults that affected those.
 */
import { isAfterReads } from "../../nemesis/execute/endings.ts";
import type { Evidence } from "../../checkers/verdict.ts";
import type { Fault } from "../../nemesis/index.ts";
import type { WholeInput } from "../../run/resolve.ts";
import { withoutFaults } from "../../run/without-faults.ts";
import { inTurn, type Pass, trying } from "./attempts.ts";
import { type CalledOperation, calledIn, type Failing, failedUs, withFaults, workloadOf } from "./failing.ts";
import { anchoredFaults } from "./plans.ts";

/** The identifiers, operations, client processes and hosts that a violation's evidence mentions. */
type Named = {
  readonly words: ReadonlySet<string>;
  readonly proof: Evidence["proof"];
  readonly processes: ReadonlySet<number>;
  readonly hosts: ReadonlySet<string>;
  /**
   * The time at which the last operation mentioned by the violation ended, or the time of the failure if that is
   * earlier.
   */
  readonly atUs: number;
};

/** Operations and faults within this time of a violation's operations are considered related to it. */
const NEAR_US = 1_000_000;

export function wordsIn(value: unknown): string[] {
  return JSON.stringify(value ?? null).match(/\b[a-z]+\d+\b/g) ?? [];
}

function namedIn(failing: Failing): Named {
  const [{ about, lines = [], proof = [] } = {}] = failing.details.verdicts.flatMap(({ verdict }) =>
    verdict.kind === "invalid" ? (verdict.evidence as Partial<Evidence>) : [],
  );
  const clients = Number(failing.input.settings["clients"]);
  const words = new Set(wordsIn([about, lines[0], proof.map(({ key, input, output }) => [key, input, output])]));
  // Participants are named c1, c2, … if the scenario has servers, and otherwise n1, n2, … like nodes.
  const letter = [...words].some((word) => /^c\d+$/.test(word)) || proof.length > 0 ? "c" : "n";
  const numbers = [...words].flatMap((word) =>
    word[0] === letter && /^.\d+$/.test(word) ? Number(word.slice(1)) : [],
  );
  const items = calledIn(failing).filter((each) => isItem(each, { words, proof }));
  const processes = new Set([
    ...numbers.map((number) => number - 1),
    ...[...proof, ...items.map(({ planned }) => planned)].map(({ process }) => process % clients),
  ]);
  const hosts = new Set([...words, ...[...processes].map((process) => `${letter}${process + 1}`)]);
  return { words, proof, processes, hosts, atUs: Math.min(failedUs(failing), items.at(-1)?.freeUs ?? Infinity) };
}

function isItem({ planned, calledUs }: CalledOperation, { words, proof }: Pick<Named, "words" | "proof">): boolean {
  const isOfProof = proof.some(({ f, key, callUs }) => callUs === calledUs && f === planned.f && key === planned.key);
  return isOfProof || wordsIn(planned.value).some((word) => words.has(word));
}

/**
 * Ties each triggered fault to the time at which it fired, and drops those that never fired. A trigger counts points
 * from the start of the run, and removing operations removes most of those points.
 */
function anchored(input: WholeInput): WholeInput {
  const faults = input.plan.faults.flatMap((fault) =>
    fault.when === undefined ? fault : fault.struck === undefined ? [] : (anchoredFaults(fault)[2] ?? fault),
  );
  return withFaults(input, faults);
}

export const noFaults: Pass = trying("faults", ({ input }) =>
  input.plan.faults.length === 0
    ? []
    : [withoutFaults(input, { keepsHealing: true, keepsChoices: true, keepsScript: true })],
);

/** Returns the distinct selections that are smaller than `all`. */
function smaller<T>(all: readonly T[], selections: readonly (readonly T[])[]): (readonly T[])[] {
  const fewer = selections.filter(({ length }) => length < all.length);
  return [...new Map(fewer.map((kept) => [kept.map((each) => all.indexOf(each)).join(), kept])).values()];
}

const namedOperations = trying("operations", (failing) => {
  const called = calledIn(failing);
  const named = namedIn(failing);
  const items = called.filter((each) => isItem(each, named));
  const hasKey = ({ planned: { key } }: CalledOperation): boolean => key === undefined || named.words.has(key);
  const isOwn = ({ planned }: CalledOperation): boolean =>
    named.processes.size === 0 || named.processes.has(planned.process);
  const timesUs = items.length > 0 ? items.map(({ calledUs }) => calledUs) : [named.atUs];
  const isNear = ({ calledUs }: CalledOperation): boolean => timesUs.some((us) => Math.abs(calledUs - us) <= NEAR_US);
  // The first operation of a participant often sets up what the failure needs, such as a connection.
  const isFirst = (each: CalledOperation): boolean =>
    called.find(({ planned }) => planned.process === each.planned.process) === each;
  const selections = [
    items,
    called.filter((each) => items.includes(each) || isFirst(each)),
    called.filter((each) => items.includes(each) || isFirst(each) || (hasKey(each) && isNear(each))),
    called.filter((each) => items.includes(each) || (hasKey(each) && isOwn(each))),
    called.filter((each) => each.calledUs <= named.atUs),
  ];
  return smaller(called, selections).map((kept) => ({
    ...anchored(failing.input),
    workload: workloadOf(called, kept),
  }));
});

/**
 * A pass that keeps only the operations on the violation's key, for a model that derives keys the workload does not
 * state.
 */
export const ownKey: Pass = trying("operations", (failing) => {
  const [callsUs] = failing.details.verdicts.flatMap(({ verdict }) =>
    verdict.kind === "invalid" && verdict.evidence.keyCallsUs ? [verdict.evidence.keyCallsUs] : [],
  );
  const called = calledIn(failing);
  const selections = callsUs === undefined ? [] : [called.filter(({ calledUs }) => callsUs.includes(calledUs))];
  return smaller(called, selections).map((kept) => ({
    ...anchored(failing.input),
    workload: workloadOf(called, kept),
  }));
});

const touchingFaults = trying("faults", (failing) => {
  const { input } = failing;
  const { hosts, atUs } = namedIn(failing);
  const startOf = ({ struck }: Fault): number => struck?.timeUs ?? Infinity;
  const isTouching = ({ struck }: Fault): boolean => {
    const targets = [...struck!.hosts, ...(struck!.links ?? []).flatMap((link) => link.split(">"))];
    // A fault on a server always counts as relevant, because every participant depends on the servers.
    return targets.length === 0 || targets.some((host) => hosts.has(host) || !/^c\d+$/.test(host));
  };
  const { faults } = input.plan;
  const touching = faults.filter(
    (fault) => isAfterReads(fault) || (startOf(fault) <= atUs + NEAR_US && isTouching(fault)),
  );
  const latest = touching.filter((fault) => startOf(fault) + fault.forUs >= atUs - NEAR_US);
  const selections = [latest, touching].filter(({ length }) => length > 0);
  return smaller(faults, selections).map((kept) => withFaults(input, kept));
});

export const byEvidence: Pass = inTurn([noFaults, namedOperations, touchingFaults]);
