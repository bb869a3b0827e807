/** What the faults of a run did, record by record: a trace has an effect next to each difference that a fault made. */
import type { TraceRecord } from "../../sim/trace.ts";
import { type ChainLine, inWords } from "./chain.ts";

/** What a deed should be near to, to matter for a failure. */
export type Near = {
  /** Index of the record with which it failed. */
  readonly before: number;
  /** Who was wrong; null when no host can be named. */
  readonly host: string | null;
  /** The other hosts that the violation names. */
  readonly peers?: readonly string[];
  /** Events that led to it. */
  readonly events: ReadonlySet<number>;
};

/** `distance`: 0 if it led to the failure, 1 or 2 on the host that was wrong, 3 elsewhere, and 4 without an effect. */
export type Deed = ChainLine & { readonly distance: number };

/**
 * The record that shows the fault at work on what led to the failure, else between the hosts of the violation, else on
 * the host that was wrong, else the last one before it failed; the strike when the fault showed in nothing.
 */
export function deedOf(trace: readonly TraceRecord[], fault: number, near: Near): Deed | null {
  const isOf = ({ action, data }: TraceRecord, name: string): boolean => action === name && data!["fault"] === fault;
  const strike = trace.findIndex((record) => isOf(record, "nemesis.strike"));
  if (strike < 0) return null;
  const effects = trace.flatMap((record, i) => (i < near.before && isOf(record, "nemesis.effect") ? [i] : []));
  const touches = (i: number, name: string | null): boolean => {
    const { host, data } = trace[shownAt(trace, i)]!;
    return name !== null && (host === name || data?.["to"] === name);
  };
  const ofHost = effects.filter((i) => touches(i, near.host));
  // Of the messages that a script holds, one that it drops says the most.
  const isDropped = (i: number): boolean =>
    trace[i]!.data!["kind"] === "hold" && trace[shownAt(trace, i)]!.action === "net.drop";
  const candidates = [
    effects.find((i) => near.events.has(trace[i]!.event)),
    ofHost.find((i) => near.peers?.some((peer) => touches(i, peer))),
    ofHost.at(-1),
    effects.findLast(isDropped) ?? effects.at(-1),
  ];
  const distance = candidates.findIndex((each) => each !== undefined);
  const effect = candidates[distance];
  if (effect === undefined) return { at: strike, text: inWords(trace[strike]!), distance: candidates.length };
  const at = shownAt(trace, effect);
  const kind = String(trace[effect]!.data!["kind"]);
  const notes = [
    ...([`host.${kind}`, `net.${kind}`, "action.begin", "disk.harm"].includes(trace[at]!.action) ? [] : [kind]),
    ...(effects.length > 1 ? [`1 of ${effects.length} effects`] : []),
  ];
  // Why it was lost, or went down, is the fault.
  const { reason: _, ...data } = trace[at]!.data ?? {};
  const targets = trace[at]!.host === null ? [trace[strike]!.data!["hosts"] ?? []].flat().map(String) : [];
  return { at, text: inWords({ ...trace[at]!, data }, at === effect ? targets : notes), distance };
}

/** What a fault did to a packet or a disk stands behind its effect, what it did to a machine before. */
export function shownAt(trace: readonly TraceRecord[], effect: number): number {
  const isNear = (i: number, parts: RegExp): boolean =>
    trace[i]?.event === trace[effect]!.event && parts.test(trace[i]!.action);
  // A crash is followed by what it does to the disk and to connections.
  const crash = `host.${trace[effect]!.data!["kind"]}`;
  for (let i = effect - 1; trace[i]?.event === trace[effect]!.event; i--) if (trace[i]!.action === crash) return i;
  if (isNear(effect - 1, /^host\.(kill|power-loss|pause|wipe)$/)) return effect - 1;
  return isNear(effect + 1, /^(net|disk|action)\./) ? effect + 1 : effect;
}
