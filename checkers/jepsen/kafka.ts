/**
 * Checks a partitioned log (jepsen.tests.kafka): each key's messages have one order, and polls return them without
 * gaps.
 *
 * The anomalies are:
 * - inconsistent-offsets: one offset has several values.
 * - duplicate: one value is at several offsets.
 * - lost-write: an acknowledged value below the highest polled offset was never polled.
 * - unseen: any other acknowledged value was never polled. It is only counted, unless `polled-to-end` is set.
 * - unexpected: a polled value was never sent.
 * - G1a: a polled value was sent by a failed operation.
 * - precommitted-read: a transaction polled a value that it sent itself.
 * - poll-skip, nonmonotonic-poll, nonmonotonic-send: the offsets of one process skip messages or go backwards. They
 *   have the prefix int- within one operation.
 *
 * Gaps between sends (int-send-skip) are allowed, because other processes may write in between. If the history uses
 * subscribe, partitions may be reassigned at any time, so polls are compared only within an operation. This checker
 * does not search for dependency cycles.
 */
import type { PlainJson } from "../history.ts";
import { booleanOption, requireKnownOptions, listOption, type NamedChecker, OptionError } from "../named-checker.ts";
import type { Verdict } from "../verdict.ts";
import { indexKafka, type KafkaIndex, type Poll, type Send } from "./kafka-index.ts";
import { type Call, conclude, nameCall, onCalls, type Violation } from "./support.ts";

const TYPES: readonly string[] = [
  "inconsistent-offsets",
  "duplicate",
  "lost-write",
  "unseen",
  "unexpected",
  "G1a",
  "precommitted-read",
  "int-poll-skip",
  "poll-skip",
  "int-nonmonotonic-poll",
  "nonmonotonic-poll",
  "int-nonmonotonic-send",
  "nonmonotonic-send",
];

const OPTIONS = {
  allow: "comma-separated kinds of anomaly to ignore (none)",
  "polled-to-end":
    "the history ends with polls of all keys, so every acknowledged message must have been polled (false)",
};

export const kafka: NamedChecker = {
  name: "kafka",
  summary: "a partitioned log: no message is lost, duplicated, reordered, skipped or seen before it is committed",
  options: OPTIONS,
  check(history, options) {
    requireKnownOptions(options, OPTIONS);
    const allowed = listOption(options, "allow") ?? [];
    for (const type of allowed) {
      if (!TYPES.includes(type))
        throw new OptionError(`option allow: no kind "${type}" (kinds are ${TYPES.join(", ")}).`);
    }
    const isPolledToEnd = booleanOption(options, "polled-to-end", false);
    return onCalls("kafka", history, (calls) => checkLog(calls, allowed, isPolledToEnd));
  },
};

type KafkaFinding = { readonly type: string; readonly violation: Violation };

function checkLog(calls: readonly Call[], allowed: readonly string[], isPolledToEnd: boolean): Verdict {
  const index = indexKafka(calls);
  const unseen = unseenWrites(index);
  const found: KafkaFinding[] = [
    ...offsetErrors(index),
    ...valueErrors(index),
    ...lostWrites(index),
    ...pollOrderErrors(index, calls),
    ...sendOrderErrors(index),
    ...(isPolledToEnd ? unseen : []),
  ];
  const counts: Record<string, number> = {};
  for (const { type } of found) counts[type] = (counts[type] ?? 0) + 1;
  const violations = found
    .filter(({ type }) => !allowed.includes(type))
    .map(({ type, violation }) => ({ ...violation, kind: type }));
  const polled = index.polls.reduce((sum, poll) => sum + poll.messages.length, 0);
  const acknowledged = index.sends.filter((send) => send.call.outcome === "ok").length;
  const unknown = polled === 0 ? "nothing was polled" : undefined;
  const details: PlainJson = { counts, acknowledged, polled, unseen: unseen.length };
  return conclude({ checker: "kafka", property: "a log", calls, violations, unknown, details });
}

function offsetErrors({ valuesAt, offsetsOf, polls, sends }: KafkaIndex): KafkaFinding[] {
  const found: KafkaFinding[] = [];
  const witnesses = (key: string, fits: (value: string, offset: number | undefined) => boolean): Call[] => [
    ...new Set([
      ...sends.filter((send) => send.key === key && fits(send.value, send.offset)).map(({ call }) => call),
      ...polls
        .filter((poll) => poll.key === key && poll.messages.some((one) => fits(one.value, one.offset)))
        .map(({ call }) => call),
    ]),
  ];
  for (const [key, offsets] of valuesAt) {
    for (const [offset, values] of offsets) {
      if (values.size < 2) continue;
      const sentence = `offset ${offset} of key ${key} holds several values: ${[...values].join(", ")}.`;
      found.push({
        type: "inconsistent-offsets",
        violation: { sentence, calls: witnesses(key, (_, at) => at === offset) },
      });
    }
  }
  for (const [key, values] of offsetsOf) {
    for (const [value, offsets] of values) {
      if (offsets.size < 2) continue;
      const sentence = `value ${value} of key ${key} is at several offsets: ${[...offsets].join(", ")}.`;
      found.push({ type: "duplicate", violation: { sentence, calls: witnesses(key, (one) => one === value) } });
    }
  }
  return found;
}

/**
 * Finds polled values that were never sent, were sent by a failed operation, or were sent by the polling transaction
 * itself.
 */
function valueErrors({ sends, polls }: KafkaIndex): KafkaFinding[] {
  const senders = new Map<string, Send>();
  for (const send of sends) {
    // A value may have been sent more than once. Prefer a send that did not fail, because that explains a poll of the
    // value.
    const name = `${send.key} ${send.value}`;
    if (senders.get(name) === undefined || senders.get(name)!.call.outcome === "fail") senders.set(name, send);
  }
  const found: KafkaFinding[] = [];
  for (const { call, key, messages } of polls) {
    for (const { value } of messages) {
      const send = senders.get(`${key} ${value}`);
      const what = `${nameCall(call)} polled ${value} of key ${key}`;
      if (send === undefined) {
        found.push({ type: "unexpected", violation: { sentence: `${what}, which no process sent.`, calls: [call] } });
      } else if (send.call.outcome === "fail") {
        const violation = { sentence: `${what}, which a failed operation had sent.`, calls: [send.call, call] };
        found.push({ type: "G1a", violation });
      } else if (send.call === call) {
        const violation = { sentence: `${what}, which it sent itself and had not committed.`, calls: [call] };
        found.push({ type: "precommitted-read", violation });
      }
    }
  }
  return found;
}

function highestPolled({ polls }: KafkaIndex): Map<string, number> {
  const highest = new Map<string, number>();
  for (const { key, messages } of polls) {
    for (const { offset } of messages) highest.set(key, Math.max(offset, highest.get(key) ?? -1));
  }
  return highest;
}

function polledValues({ polls }: KafkaIndex): Set<string> {
  return new Set(polls.flatMap(({ key, messages }) => messages.map(({ value }) => `${key} ${value}`)));
}

function lostWrites(index: KafkaIndex): KafkaFinding[] {
  const highest = highestPolled(index);
  const polled = polledValues(index);
  const found: KafkaFinding[] = [];
  for (const { call, key, value, offset } of index.sends) {
    if (call.outcome !== "ok" || offset === undefined || offset >= (highest.get(key) ?? -1)) continue;
    if (polled.has(`${key} ${value}`)) continue;
    const sentence = `${value} was sent to key ${key} at offset ${offset} and acknowledged (${nameCall(call)}); polls reached offset ${highest.get(key)} and no poll returned it: it is lost.`;
    found.push({ type: "lost-write", violation: { sentence, calls: [call] } });
  }
  return found;
}

function unseenWrites(index: KafkaIndex): KafkaFinding[] {
  const highest = highestPolled(index);
  const polled = polledValues(index);
  return index.sends.flatMap(({ call, key, value, offset }) => {
    if (call.outcome !== "ok" || polled.has(`${key} ${value}`)) return [];
    if (offset !== undefined && offset <= (highest.get(key) ?? -1)) return [];
    const sentence = `${value} was sent to key ${key} and acknowledged (${nameCall(call)}), and not even the final polls returned it.`;
    return [{ type: "unseen", violation: { sentence, calls: [call] } }];
  });
}

type Last = { readonly rank: number; readonly poll: Poll };

/**
 * Finds polls that skip messages or go backwards. Each poll of a key must continue where the process's previous one
 * ended, unless its partitions were reassigned.
 */
function pollOrderErrors(index: KafkaIndex, calls: readonly Call[]): KafkaFinding[] {
  const subscribes = calls.some((call) => call.invoke.f === "subscribe" && call.outcome !== "fail");
  const resetsBefore = countResets(calls);
  const found: KafkaFinding[] = [];
  const lastOf = new Map<string, Last>();
  for (const poll of index.polls) {
    const name = `${poll.call.invoke.process} ${poll.key}`;
    const before = lastOf.get(name);
    const isReset = before !== undefined && resetsBefore[before.poll.call.id] !== resetsBefore[poll.call.id];
    let last = isReset ? undefined : before;
    for (const { offset } of poll.messages) {
      const rank = index.rankOf.get(poll.key)!.get(offset)!; // every polled offset has a rank
      if (last !== undefined) {
        const isInternal = last.poll.call === poll.call;
        const error = stepError(rank - last.rank, isInternal, { poll, last });
        if (error !== undefined && (isInternal || !subscribes)) found.push(error);
      }
      last = { rank, poll };
    }
    if (last !== undefined) lastOf.set(name, last);
  }
  return found;
}

/** Returns, for each call by id, how many assign, subscribe or crash operations its process had invoked by then. */
function countResets(calls: readonly Call[]): number[] {
  const counts = new Map<number, number>();
  const byId: number[] = [];
  for (const { id, invoke } of calls) {
    byId[id] = (counts.get(invoke.process) ?? 0) + Number(["assign", "subscribe", "crash"].includes(invoke.f));
    counts.set(invoke.process, byId[id]);
  }
  return byId;
}

function stepError(
  delta: number,
  isInternal: boolean,
  { poll, last }: { poll: Poll; last: Last },
): KafkaFinding | undefined {
  if (delta === 1) return undefined;
  const prefix = isInternal ? "int-" : "";
  const where = isInternal
    ? `within ${nameCall(poll.call)}`
    : `between ${nameCall(last.poll.call)} and ${nameCall(poll.call)}`;
  const calls = [...new Set([last.poll.call, poll.call])];
  if (delta > 1) {
    const sentence = `polls of key ${poll.key} skip ${delta - 1} messages ${where}.`;
    return { type: `${prefix}poll-skip`, violation: { sentence, calls } };
  }
  const sentence = `polls of key ${poll.key} go back by ${-delta} messages ${where}.`;
  return { type: `${prefix}nonmonotonic-poll`, violation: { sentence, calls } };
}

/** Finds sends of one process to one key that appear in the log in a different order than they were made. */
function sendOrderErrors(index: KafkaIndex): KafkaFinding[] {
  const found: KafkaFinding[] = [];
  const lastOf = new Map<string, { readonly rank: number; readonly call: Call }>();
  for (const { call, key, value, offset } of index.sends) {
    if (call.outcome !== "ok") continue;
    const seen = offset ?? [...(index.offsetsOf.get(key)?.get(value) ?? [])][0];
    if (seen === undefined) continue;
    const rank = index.rankOf.get(key)!.get(seen)!; // every observed offset has a rank
    const name = `${call.invoke.process} ${key}`;
    const last = lastOf.get(name);
    if (last !== undefined && rank <= last.rank) {
      const type = last.call === call ? "int-nonmonotonic-send" : "nonmonotonic-send";
      const sentence = `${nameCall(call)} sent ${value} to key ${key} after another message, but the log holds it before that one.`;
      found.push({ type, violation: { sentence, calls: [...new Set([last.call, call])] } });
    }
    lastOf.set(name, { rank, call });
  }
  return found;
}
