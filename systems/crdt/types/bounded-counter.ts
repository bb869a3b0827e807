/**
 * The bounded counter, which never falls below zero although decrements need no coordination.
 *
 * Each increment gives its actor the right to decrement by the same amount. An actor can transfer rights to another,
 * and a decrement spends only its own actor's rights. The value is increments minus decrements. No actor spends more
 * than it holds, so every causally consistent state has a value of at least 0. For a lower bound of K, add K to the
 * value that you read. See Balegas et al. 2015, "Extending eventually consistent cloud databases for enforcing numeric
 * invariants".
 */
import type { ByteReader } from "../../kit/bytes.ts";
import { compareText } from "../../kit/text.ts";
import { type Actor, Clock } from "../causal/clock.ts";
import { type CrdtType, TYPE_TAG } from "../crdt.ts";
import { assertWhole, CrdtError, type Violation, violation } from "../violation.ts";
import { demandActor, validateCount } from "../arguments.ts";

export type BoundedCounter = {
  /**
   * `granted.get(a).get(b)` is the total of the decrement rights that actor `a` has transferred to `b`. If `a` is `b`,
   * it is the total of that actor's increments. Only `a` writes these entries, or, after a restart, a later boot of its
   * host.
   */
  readonly granted: Map<Actor, Clock>;
  /** The total of each actor's decrements, which is the amount of rights that it has spent. */
  readonly spent: Clock;
};

/**
 * An operation of a bounded counter. It carries a running total, so duplicates and reordering are safe. A "spend" is a
 * decrement, and a "grant" is a transfer of rights, or an increment if `to` equals `actor`.
 */
export type BoundedCounterOp =
  | { readonly kind: "grant"; readonly actor: Actor; readonly to: Actor; readonly total: number }
  | { readonly kind: "spend"; readonly actor: Actor; readonly total: number };

/** A counter that never falls below zero. An actor can decrement only by the rights that it holds. */
export const boundedCounter: CrdtType<BoundedCounter, BoundedCounterOp> = {
  name: "bounded-counter",
  signature: [TYPE_TAG.boundedCounter],
  create: () => ({ granted: new Map(), spent: new Clock() }),
  validateMerge: (state, other) => {
    const joined = boundedCounter.create();
    boundedCounter.merge(joined, state);
    boundedCounter.merge(joined, other);
    for (const [actor, rights] of allRightsOf(joined)) {
      if (rights < 0) {
        return violation(
          "insufficient-rights",
          `after the merge "${actor}" would have spent more rights than it held.`,
        );
      }
    }
    return null;
  },
  merge: (state, other) => {
    for (const [actor, grants] of other.granted) grantsOf(state, actor).merge(grants);
    state.spent.merge(other.spent);
  },
  validateOp,
  apply: (state, op) => {
    if (op.kind === "spend") state.spent.raise(op.actor, op.total);
    else grantsOf(state, op.actor).raise(op.to, op.total);
  },
  deltaOf: (_state, op) => {
    const delta = boundedCounter.create();
    boundedCounter.apply(delta, op);
    return delta;
  },
  inherit: (state, heir, hasEnded) =>
    [...allRightsOf(state)]
      .filter(([actor, rights]) => rights > 0 && hasEnded(actor))
      .sort(([a], [b]) => compareText(a, b))
      .map(([actor, rights]) => grant(state, actor, heir, rights)),
  writeState: (writer, state) => {
    const actors = [...state.granted.keys()].sort(compareText);
    writer.uint(actors.length);
    for (const actor of actors) {
      writer.name(actor);
      state.granted.get(actor)!.write(writer); // `actor` is a key of `granted`.
    }
    state.spent.write(writer);
  },
  readState,
  writeOp: (writer, op) => {
    writer.byte(op.kind === "grant" ? 0 : 1);
    writer.name(op.actor);
    if (op.kind === "grant") writer.name(op.to);
    writer.uint(op.total);
  },
  readOp: (reader) => {
    const kind = reader.byte("the kind of a bounded counter operation");
    if (kind > 1) reader.fail(`the kind is ${kind}, expected 0 or 1.`);
    const actor = reader.name("the actor");
    if (kind === 1) return { kind: "spend", actor, total: readTotal(reader) };
    return { kind: "grant", actor, to: reader.name("the receiver"), total: readTotal(reader) };
  },
};

/** Returns the increments minus the decrements. */
export function boundedCounterValue(state: BoundedCounter): number {
  let value = 0;
  for (const [actor, grants] of state.granted) value += grants.get(actor);
  state.spent.forEach((_actor, total) => {
    value -= total;
  });
  return value;
}

/** Returns how much the actor may still decrement or transfer, according to this state. */
export function rightsOf(state: BoundedCounter, actor: Actor): number {
  let rights = -state.spent.get(actor);
  for (const [from, grants] of state.granted) {
    rights += grants.get(actor);
    if (from !== actor) continue;
    grants.forEach((to, total) => {
      if (to !== actor) rights -= total;
    });
  }
  return rights;
}

/** Prepares an increment. Throws CrdtError "out-of-range" unless the amount is an integer of at least 1. */
export function boundedCounterIncrement(state: BoundedCounter, actor: Actor, amount: number): BoundedCounterOp {
  return grant(state, actor, actor, amount);
}

/** Prepares a decrement. Throws CrdtError "insufficient-rights" when the actor does not hold `amount` rights. */
export function boundedCounterDecrement(state: BoundedCounter, actor: Actor, amount: number): BoundedCounterOp {
  assertWhole(amount, 1, "the amount of a decrement");
  demandRights(state, actor, amount);
  return { kind: "spend", actor, total: state.spent.get(actor) + amount };
}

/**
 * Prepares a transfer of decrement rights to another actor. Throws CrdtError "insufficient-rights" if the sender holds
 * fewer than `amount`.
 */
export function boundedCounterTransfer(
  state: BoundedCounter,
  parties: { readonly from: Actor; readonly to: Actor },
  amount: number,
): BoundedCounterOp {
  demandRights(state, parties.from, amount);
  if (parties.from === parties.to) {
    throw new CrdtError(
      violation("inconsistent", `"${parties.from}" cannot transfer rights to itself; use an increment.`),
    );
  }
  return grant(state, parties.from, parties.to, amount);
}

function grant(state: BoundedCounter, actor: Actor, to: Actor, amount: number): BoundedCounterOp {
  assertWhole(amount, 1, "the amount");
  const total = (state.granted.get(actor)?.get(to) ?? 0) + amount;
  assertWhole(total, 1, `the total of "${actor}"`);
  return { kind: "grant", actor: demandActor(actor), to: demandActor(to), total };
}

function demandRights(state: BoundedCounter, actor: Actor, amount: number): void {
  const held = rightsOf(state, actor);
  if (held >= amount) return;
  throw new CrdtError(violation("insufficient-rights", `"${actor}" holds ${held} rights and needs ${amount}.`));
}

/**
 * Returns a violation if the operation is malformed, or spends or transfers more rights than its actor holds in this
 * state. With causal delivery, those rights always arrive before the operation.
 */
function validateOp(state: BoundedCounter, op: BoundedCounterOp): Violation | null {
  const to = op.kind === "grant" ? op.to : op.actor;
  const unfit = validateCount(op.actor, op.total, "total") ?? validateCount(to, op.total, "total");
  if (unfit !== null) return unfit;
  if (op.kind === "grant" && op.to === op.actor) return null;
  const known = op.kind === "spend" ? state.spent.get(op.actor) : (state.granted.get(op.actor)?.get(op.to) ?? 0);
  const held = rightsOf(state, op.actor);
  if (op.total - known <= held) return null;
  return violation("insufficient-rights", `"${op.actor}" spends ${op.total - known} rights and holds ${held}.`);
}

function grantsOf(state: BoundedCounter, actor: Actor): Clock {
  let grants = state.granted.get(actor);
  if (grants === undefined) state.granted.set(actor, (grants = new Clock()));
  return grants;
}

/** Returns the result of `rightsOf` for every actor, in one pass. */
function allRightsOf(state: BoundedCounter): Map<Actor, number> {
  const rights = new Map<Actor, number>();
  const add = (actor: Actor, amount: number): void => void rights.set(actor, (rights.get(actor) ?? 0) + amount);
  for (const [from, grants] of state.granted)
    grants.forEach((to, total) => {
      add(to, total);
      if (to !== from) add(from, -total);
    });
  for (const { actor, counter } of state.spent.entries) add(actor, -counter);
  return rights;
}

function readState(reader: ByteReader): BoundedCounter {
  const granted = new Map<Actor, Clock>();
  const count = reader.count("the number of granting actors", 3);
  let previous: Actor | null = null;
  for (let i = 0; i < count; i++) {
    const actor = reader.name("a granting actor");
    if (previous !== null && compareText(previous, actor) >= 0) reader.fail("the granting actors are not ascending.");
    const grants = Clock.read(reader);
    if (grants.isEmpty) reader.fail("a granting actor has granted nothing.");
    granted.set(actor, grants);
    previous = actor;
  }
  return { granted, spent: Clock.read(reader) };
}

function readTotal(reader: ByteReader): number {
  const total = reader.uint("the total");
  if (total === 0) reader.fail("a total is zero.");
  return total;
}
