/**
 * What led to a failure, in the few records of a trace that matter: the messages from the first cause to the answer or
 * the step that is wrong, what the faults did that the failure needs, what a violation contradicts, and where the host
 * that answered had its state from.
 */
import type { Explanation } from "../../campaign/explain/explain.ts";
import type { RunOutcome } from "../../run/result.ts";
import { type CausalTrace, type ChainLine, causalTrace, chainTo, inWords, recordsTo } from "./trace/chain.ts";
import { deedOf } from "./trace/deeds.ts";
import { leadsIn } from "./trace/roles.ts";
import { contradictedBy, learnedBefore } from "./trace/state.ts";

export type StoryLine = ChainLine & {
  /** What must stay when there is room for a few lines only. */
  readonly weight: number;
};

/** The end of the chain first, then what decided it, then what explains the state and the faults, and then the rest. */
const WEIGHT = { end: 9, decision: 8, start: 8, near: 7, state: 7, fault: 6, chain: 5, past: 4 } as const;

/** Lines before the end that belong to it. */
const NEAR = 3;
/** Who led before these says little about the failure. */
const LEADS_MAX = 3;

type Answers = Pick<Explanation, "faults" | "redundant" | "wrong" | "decision">;

/** In the order of the trace. */
export function storyOf(outcome: RunOutcome, answers: Answers, linesMax: number): readonly StoryLine[] {
  const causal = causalTrace(outcome.trace);
  const { trace } = causal;
  const end = wrongRecord(outcome, answers.wrong);
  const chain = end === null ? [] : chainTo(causal, end);
  const lines: StoryLine[] = chain.map((line, i) => ({ ...line, weight: WEIGHT[placeOf(causal, chain, i)] }));
  const add = (line: StoryLine): void => {
    if (!lines.some(({ at }) => at === line.at)) lines.push(line);
  };
  const act = end === null ? null : wrongAct(causal, end, chain);
  if (act !== null) for (const line of stateBefore(causal, act, act !== end)) add(line);
  const decisive = decisiveIn(trace, answers.decision, lines);
  if (decisive !== null) add(decisive);
  const near = {
    before: end ?? trace.length,
    host: act === null ? null : trace[act]!.host,
    events: new Set(
      [...lines.map(({ at }) => at), ...(end === null ? [] : recordsTo(causal, end))].map((at) => trace[at]!.event),
    ),
  };
  for (const fault of neededIn(answers)) {
    const deed = deedOf(trace, fault, near);
    if (deed === null) continue;
    const same = lines.findIndex(({ at }) => at === deed.at);
    // It says of the same record what the fault did to it.
    if (same >= 0) lines[same] = { ...lines[same]!, text: deed.text };
    else lines.push({ ...deed, weight: WEIGHT.fault });
  }
  trace.slice(0, near.before).forEach((record, at) => {
    const isHeld =
      record.action === "net.late" || (record.action === "net.drop" && record.data!["reason"] === "choice");
    if (isHeld) add({ at, text: inWords(record), weight: WEIGHT.decision });
  });
  const heaviest = lines.sort((x, y) => y.weight - x.weight || y.at - x.at).slice(0, linesMax);
  return heaviest.sort((x, y) => x.at - y.at);
}

/** What a client asked explains its answer; what began a long chain explains little of a violation at its end. */
function placeOf(
  { trace, clients }: CausalTrace,
  chain: readonly ChainLine[],
  i: number,
): "end" | "start" | "near" | "chain" {
  const last = chain.length - 1;
  if (i === last) return "end";
  if (i === 0 && clients.has(trace[chain[last]!.at]!.host)) return "start";
  return i >= last - NEAR ? "near" : "chain";
}

/** The event that decided it, where no line of the chain is of it; null also for one that left no record. */
function decisiveIn(
  trace: RunOutcome["trace"],
  decision: Explanation["decision"],
  lines: readonly StoryLine[],
): StoryLine | null {
  if (lines.some(({ at }) => trace[at]!.event === decision?.event)) return null;
  const at = trace.findIndex(({ event, action }) => event === decision?.event && action !== "nemesis.effect");
  return at < 0 ? null : { at, text: inWords(trace[at]!), weight: WEIGHT.decision };
}

function neededIn({ faults, redundant }: Answers): readonly number[] {
  return redundant?.faults ?? faults.flatMap(({ index, isNeeded }) => (isNeeded ? [index] : []));
}

/**
 * The record with which the run became wrong: an answer to a client, a violation, or an uncaught error. Null
 * where something should have happened and did not.
 */
export function wrongRecord({ trace, history }: RunOutcome, wrong: Explanation["wrong"]): number | null {
  const entry = wrong === null ? undefined : history.find(({ index }) => index === wrong.entry);
  const found = trace.findIndex(({ action, timeUs, data }) =>
    entry === undefined
      ? action === "property.violated" || (action === "host.kill" && String(data!["reason"]).startsWith("uncaught"))
      : action === `client.${entry.type}` && timeUs === entry.timeUs && data!["process"] === entry.process,
  );
  return found < 0 ? null : found;
}

/** An answer is the doing of the node that sent it: the last message of a node to it. */
function wrongAct({ trace, clients }: CausalTrace, end: number, chain: readonly ChainLine[]): number | null {
  if (!clients.has(trace[end]!.host)) return end;
  return chain.findLast(({ at }) => trace[at]!.action === "net.send" && !clients.has(trace[at]!.host))?.at ?? null;
}

/**
 * Why the host was in the state in which it did wrong: what a violation contradicts, or with which messages it came to
 * its state; its last boot, and who led. `isAnswer`: what it did was to answer a client.
 */
function stateBefore(causal: CausalTrace, act: number, isAnswer: boolean): readonly StoryLine[] {
  const { trace } = causal;
  const host = trace[act]!.host!;
  const isViolation = trace[act]!.action === "property.violated";
  const before = isViolation ? contradictedBy(causal, act) : learnedBefore(causal, host, act, isAnswer ? 2 : 1);
  const boot = trace.findLastIndex((record, i) => i < act && record.host === host && record.action === "host.boot");
  const isBack = boot >= 0 && Number(trace[boot]!.data!["incarnation"]) > 1;
  const leads = leadsIn(trace)
    .filter(({ at }) => at < act)
    .slice(-LEADS_MAX);
  return [
    ...before.map((line, i) => ({ ...line, weight: i === before.length - 1 ? WEIGHT.state : WEIGHT.past })),
    ...(isBack ? [{ at: boot, text: inWords(trace[boot]!), weight: WEIGHT.past }] : []),
    ...leads.map(({ at, host, term }, i) => ({
      at,
      text: `${host} becomes leader${term === null ? "" : ` in term ${term}`}`,
      weight: i === leads.length - 1 ? WEIGHT.state : WEIGHT.past - 1,
    })),
  ];
}
