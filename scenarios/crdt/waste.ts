/**
 * Counts redundant replication traffic: each delta, operation or object that a replica receives although it already has
 * it, and each full state that a replica sends where its buffered deltas would do. A comparison of two versions' costs
 * can then detect waste that is too small to show in the message counts.
 */
import { countOf, covers, raised } from "../../checkers/crdt/protocol/counts.ts";
import { type Arrival, type Message, type Status, type Step, seenOf } from "../../checkers/crdt/protocol/step.ts";
import { listenTo } from "../../run/monitors.ts";
import type { Control } from "../../sim/control.ts";
import type { CrdtRecords } from "./records.ts";
import { TAP_KIND } from "./tap.ts";

export function markWaste(control: Control): void {
  // Record the marks on the world instead of a host, so that they do not become trigger points for faults.
  const { properties } = control.world;
  listenTo<CrdtRecords>(control, {
    [TAP_KIND]: (record, { host, incarnation }) => {
      if ("probe" in record || record.step.kind !== "message") return;
      const { from, message, before } = record.step;
      const count = countKnown(message as Message, from, before);
      for (let i = 0; i < count; i++) properties.mark(`crdt.known-${message.type}`);
      if (sendsNeedlessState(record.step as Step<Message> as Arrival, `${host}#${incarnation}`))
        properties.mark("crdt.needless-state");
    },
  });
}

/**
 * Returns how many of the deltas, operations or objects in a message its receiver already had. A delta counts if its
 * first update was known.
 */
function countKnown(message: Message, sender: string, status: Status): number {
  if (message.type === "delta") return Number(message.from <= countOf(seenOf(status), `${sender}#${message.boot}`));
  if (message.type === "operations")
    return message.entries.filter(({ actor, sequence }) => sequence <= countOf(seenOf(status), actor)).length;
  if (message.type !== "objects") return 0;
  return message.records.filter(({ key, seen }) => covers(seenOf(status, key), seen)).length;
}

/** True if a replica begins to send its state to a peer that lacks only deltas which `actor` still has buffered. */
function sendsNeedlessState({ message, before, sent }: Arrival, actor: string): boolean {
  if (message.type !== "want" || !("have" in message)) return false;
  const own = countOf(seenOf(before), actor);
  const lacking = own - countOf(message.seen, actor);
  if (lacking <= 0 || lacking > before.unacknowledgedCount) return false;
  const begins = sent.some((each) => each.message.type === "part" && each.message.transfer !== message.transfer);
  return begins && covers(raised(message.seen, actor, own), seenOf(before));
}
