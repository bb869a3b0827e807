/** Where a failure showed in a trace, and the events that led there along messages. */
import type { Explanation } from "../reruns/explain.ts";
import type { Operation } from "../../checkers/history.ts";
import type { RunOutcome } from "../../run/result.ts";
import { CRASH_LOOP_PROPERTY } from "../../run/stuck/crash-loops.ts";
import type { TraceRecord } from "../../sim/trace.ts";
import { type CausalTrace, type ChainLine, chainTo, recordsTo } from "../trace/chain.ts";
import { messagesOf, operationsOf } from "../trace/messages.ts";
import { contradictedBy, learnedBefore } from "../trace/state.ts";

export type Leads = {
  /** The record in which a node went wrong: the violation, or its wrong answer. */
  readonly act: number | null;
  /** By event, how directly it led to the failure: up to 1. */
  readonly events: ReadonlyMap<number, number>;
  /** By event, that its reply left before what it rests on was durable. */
  readonly notes: ReadonlyMap<number, string>;
};

type Call = Pick<Operation, "process" | "callUs" | "returnUs" | "isPending">;

const OPERATIONS_MAX = 4;

/**
 * The operations that a failure is about besides its proof: a workload that a shrinker has cut down to a few, and in a
 * stalled run those that never complete.
 */
export function callsOf({ history }: RunOutcome, workloadEndUs: number, isStalled: boolean): readonly Call[] {
  const calls = history.filter(({ type }) => type === "invoke");
  const workload = calls.filter(({ timeUs }) => timeUs < workloadEndUs);
  const done = new Map(
    history.flatMap(({ type, process, index }) => (type === "ok" ? [[process, index] as const] : [])),
  );
  const stuck = isStalled ? calls.filter(({ process, index }) => index > (done.get(process) ?? -1)) : [];
  return [...(workload.length <= OPERATIONS_MAX ? workload : []), ...stuck.slice(0, 2)].map(({ process, timeUs }) => ({
    process,
    callUs: timeUs,
    returnUs: timeUs,
    isPending: true,
  }));
}

/**
 * The record with which the run became wrong: an answer to a client, a violation, or an uncaught error. Null
 * where something should have happened and did not.
 */
export function wrongRecord(outcome: RunOutcome, wrong: Explanation["wrong"]): number | null {
  const { trace, history } = outcome;
  const entry = wrong === null ? undefined : history.find(({ index }) => index === wrong.entry);
  const found =
    entry === undefined
      ? violationIn(outcome)
      : trace.findIndex(
          ({ action, timeUs, data }) =>
            action === `client.${entry.type}` && timeUs === entry.timeUs && data!["process"] === entry.process,
        );
  return found < 0 ? null : found;
}

/** An index into the trace, or -1. An error that the scenario tolerates counts only where the system did not recover. */
function violationIn({ trace, result, verdicts }: RunOutcome): number {
  // A run goes on after a departure from the design, which may or may not be the failure that is explained.
  const [rule] = verdicts.flatMap(({ verdict }) => (verdict.kind === "invalid" ? [verdict.evidence.designRule] : []));
  const failed = result.properties.flatMap(({ name, verdict }) => (verdict === "invalid" ? name : []));
  const isCrash = ({ action, data }: TraceRecord): boolean =>
    action === "host.kill" && String(data!["reason"]).startsWith("uncaught");
  const found = trace.findIndex((record) =>
    isCrash(record)
      ? failed.includes("no-uncaught-error") && !record.data!["isRefusal"]
      : record.action === "property.violated" && record.data?.["designRule"] === rule,
  );
  const isStuck = failed.includes("liveness") || failed.includes(CRASH_LOOP_PROPERTY);
  return found < 0 && isStuck ? trace.findIndex(isCrash) : found;
}

/** `proof`: the operations that prove the violation. `others`: from `callsOf`. */
export function leadsTo(
  causal: CausalTrace,
  end: number | null,
  proof: readonly Call[],
  others: readonly Call[],
): Leads {
  const { trace, clients } = causal;
  const events = new Map<number, number>();
  const add = (records: readonly number[], weight: number): void => {
    const numbers = [...new Set(records.map((at) => trace[at]!.event))].reverse();
    for (const [i, event] of numbers.entries()) events.set(event, Math.max(events.get(event) ?? 0, weight * 0.85 ** i));
  };
  const callers = operationsOf(trace, messagesOf(trace));
  for (const operation of proof.slice(-OPERATIONS_MAX))
    for (const at of servedAt(causal, operation, callers)) add([at], 1.1);
  for (const call of others) for (const at of servedAt(causal, call, callers)) add([at], 1);
  if (end === null) return { act: null, events, notes: new Map() };
  const records = recordsTo(causal, end);
  const isAnswer = clients.has(trace[end]!.host);
  const isOfNode = (at: number): boolean =>
    !clients.has(trace[at]!.host) && trace[at]!.host !== null && trace[at]!.action !== "net.segment";
  const act = isAnswer ? (records.findLast(isOfNode) ?? null) : end;
  const chain = chainTo(causal, end);
  const state = act === null ? [] : stateBefore(causal, act, isAnswer);
  add(
    state.map(({ at }) => at),
    0.9,
  );
  add(
    chain.map(({ at }) => at),
    1.15,
  );
  add(records, 0.8);
  const notes = [...state, ...chain].flatMap(({ at, unsynced }) =>
    unsynced === undefined ? [] : [[trace[at]!.event, unsynced] as const],
  );
  return { act, events, notes: new Map(notes) };
}

/** Where the request of an operation first arrived, and where its first and last responses were sent. */
function servedAt(
  { trace }: CausalTrace,
  { process, callUs, returnUs, isPending }: Call,
  callers: ReadonlyMap<number, TraceRecord>,
): readonly number[] {
  const call = trace.findIndex(
    ({ action, timeUs, data }) => action === "client.invoke" && timeUs === callUs && data!["process"] === process,
  );
  if (call < 0) return [];
  const client = trace[call]!.host;
  const requests: number[] = [];
  const responses: number[] = [];
  let eventOfOther = -1;
  for (let at = call; at < trace.length && (isPending || trace[at]!.timeUs <= returnUs); at++) {
    const { action, event, data } = trace[at]!;
    // The client may have begun other calls together with this one.
    if (callers.get(at)?.event === trace[call]!.event && callers.get(at) !== trace[call]) eventOfOther = event;
    if (event === eventOfOther) continue;
    if ((action === "net.deliver" || action === "net.data") && (data!["from"] ?? data!["peer"]) === client)
      requests.push(at);
    if ((action === "net.send" || action === "net.write") && data!["to"] === client) responses.push(at);
  }
  return [...requests.slice(0, 1), ...responses.slice(0, 1), ...(isPending ? [] : responses.slice(-1))];
}

/** What a violation contradicts, or the messages with which the host came to the state in which it acted. */
function stateBefore(causal: CausalTrace, act: number, isAnswer: boolean): readonly ChainLine[] {
  const { action, host } = causal.trace[act]!;
  const learned = host === null ? [] : learnedBefore(causal, host, act, isAnswer ? 2 : 1);
  return action === "property.violated" ? [...learned, ...contradictedBy(causal, act)] : learned;
}
