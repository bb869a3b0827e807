/**
 * Checks that deltas and states can be merged in any order and any number of times. A network reorders only mildly, and
 * replicas hold back early messages. So at the end of a run, this check delivers the run's payloads to fresh states in
 * adversarial orders.
 */
import type { Step } from "../../checkers/crdt/protocol/step.ts";
import type { Monitor, Violation } from "../../checkers/monitor.ts";
import { watchMonitors } from "../../run/monitors.ts";
import type { Watch, WatchOptions } from "../../run/scenario.ts";
import type { Control } from "../../sim/control.ts";
import { Random } from "../../sim/random.ts";
import { equalBytes } from "../../systems/kit/bytes.ts";
import { CrdtError, decodeOp, decodeState, encodeState } from "../../systems/crdt/index.ts";
import type { Service } from "../../systems/crdt-store/kind.ts";
import type { CrdtRecords } from "./records.ts";
import { differences, plainState } from "./states.ts";
import { type Message, TAP_KIND } from "./tap.ts";

/** An encoded state, delta or operation. Payloads with the same key are merged into the same test states. */
type Payload = { readonly key: string; readonly bytes: Uint8Array; readonly isOp?: boolean };
type Delivery = (state: unknown) => void;

/**
 * The check keeps at most this many payloads, and takes a full state from one read in `READS_PER_STATE`. These limits
 * keep it at a few per cent of a run's time.
 */
const PAYLOADS_MAX = 80;
const READS_PER_STATE = 8;

/**
 * Returns the monitor "crdt-any-order". If `appliesAnyOrder` is true, the type is documented to accept operations
 * in any order, so operations are reordered too.
 */
export function watchAnyOrder(control: Control, appliesAnyOrder: boolean, options: WatchOptions): Watch {
  const payloads = new Map<string, Payload>();
  const violations: Violation[] = [];
  let service: Service<unknown, unknown>;
  let reads = 0;
  const keep = (name: string, payload: Payload): void => {
    if (payloads.size < PAYLOADS_MAX) payloads.set(name, payload);
  };
  const monitor: Monitor<CrdtRecords> = {
    name: "crdt-any-order",
    violations,
    judged: () => payloads.size,
    listens: {
      [TAP_KIND]: (record, { host, incarnation }) => {
        if ("probe" in record) service = record.probe.service;
        if ("probe" in record || payloads.size === PAYLOADS_MAX) return;
        for (const { message } of (record.step as Step<Message>).sent) {
          if (message.type === "delta")
            keep(`${host}#${incarnation}/${message.from}-${message.through}`, { key: "", bytes: message.bytes });
          if (message.type === "objects")
            for (const { key, seen, bytes } of message.records)
              keep(JSON.stringify([key, seen.entries]), { key, bytes });
          if (message.type === "operations" && (appliesAnyOrder || service.type.isDeltaOp))
            for (const { actor, sequence, bytes } of message.entries)
              keep(`${actor}/${sequence}`, { key: "", bytes, isOp: true });
        }
      },
      "crdt-store": (record) => {
        // Skip trimmed states. Trimming assumes that no older update will arrive, but a recorded message may carry an
        // update that all disks have lost.
        if (record.kind !== "read" || record.trimmed !== "" || ++reads % READS_PER_STATE !== 0) return;
        const bytes = payloads.size < PAYLOADS_MAX ? record.encoded() : null;
        // Only the first state is merged with the deltas. Later states form a separate group, because they would fill
        // the gaps that the test leaves between deltas.
        if (bytes !== null) keep(`read ${reads}`, { key: reads === READS_PER_STATE ? "" : "states", bytes });
      },
    },
    finish: () => {
      const all = [...payloads.values()];
      for (const key of new Set(all.map((each) => each.key))) {
        const own = all.filter((each) => each.key === key);
        const message = findOrderFlaw(service, own);
        if (message !== null) violations.push({ message });
      }
    },
  };
  return { monitors: watchMonitors(control, [], options, [monitor]).monitors };
}

/**
 * Merges the payloads in various orders and subsets, and compares each result with that of the sending order, in which
 * `payloads` must be given. Describes the first difference or error, or returns null.
 */
function findOrderFlaw({ type, show }: Service<unknown, unknown>, payloads: readonly Payload[]): string | null {
  const random = new Random(String(payloads.at(-1)?.bytes), "any-order");
  const merge = (state: unknown, other: unknown): void => {
    const found = type.validateMerge(state, other);
    // A type is documented to refuse a valid state temporarily with these two codes, so they are not errors here.
    if (found !== null && found.code !== "insufficient-rights" && found.code !== "clock-abuse")
      throw new CrdtError(found);
    type.merge(state, other);
  };
  const receiver = (deliveries: readonly Delivery[], state = type.create()): unknown => {
    for (const deliver of deliveries) deliver(state);
    return state;
  };
  const compare = (actual: unknown, expected: unknown): void => {
    const value = show(actual);
    const expectedValue = show(expected);
    const hasEqualBytes = equalBytes(encodeState(type, actual), encodeState(type, expected));
    if (hasEqualBytes && JSON.stringify(value) === JSON.stringify(expectedValue)) return;
    const [here, there] = (hasEqualBytes ? [value, expectedValue] : [actual, expected]).map((it) => plainState(it));
    throw new Error(differences(here, there, ["there", "in the order of sending"]) || "its encoding differs");
  };
  let order = "in the order of sending";
  try {
    // Each payload is decoded once and reused for all merges, so a merge that modifies its argument is detected too.
    const all = payloads.map(({ bytes, isOp }): Delivery => {
      const decoded = isOp ? decodeOp(type, bytes) : decodeState(type, bytes);
      return (state) => (isOp ? type.apply(state, decoded) : merge(state, decoded));
    });
    const whole = receiver(all);
    const withheld = random.pick(all);
    const subsets = {
      "all but one": all.filter((each) => each !== withheld),
      "the later ones": all.slice(random.below(all.length)),
      "a random half": all.filter(() => random.chance(500_000)),
    };
    for (const [name, early] of Object.entries(subsets)) {
      const late = all.filter((each) => !early.includes(each) || random.chance(200_000)).reverse();
      const isReversed = random.chance(500_000);
      order = `(${name}) in ${isReversed ? "reverse" : "random"} order`;
      const state = receiver(isReversed ? early.toReversed() : random.shuffle(early));
      compare(state, receiver(early));
      const decoded = decodeState(type, encodeState(type, state));
      order += ", and then the others and some repeats";
      compare(receiver(late, state), whole);
      order += " as one delta, after decoding its state";
      merge(decoded, receiver(late));
      compare(decoded, whole);
    }
    return null;
  } catch (error) {
    return `a new replica got the run's messages ${order}: ${(error as Error).message}`;
  }
}
