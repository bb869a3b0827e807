/**
 * Checks leases, which are locks that expire, against true time.
 *
 * acquire returns the time at which the lease ends (in microseconds), or [end, token]. release ends it early. A process
 * certainly holds the lease from the return of its acquire until it calls release or the lease ends, whichever is
 * first. There were certainly two holders exactly when these intervals overlap for two processes. Those of one process
 * may overlap, which is a renewal. Fencing tokens must increase in real-time order. A pending acquire is dropped,
 * because it may have failed, and a pending release counts from its call. The check takes O(n log n).
 *
 * A simulator knows true time. Do not use this checker for a history whose times come from the hosts' own clocks.
 */
import type { Operation } from "../../history.ts";
import {
  byCall,
  contradiction,
  findRealTimeInversion,
  nameOf,
  type SpecialResult,
  realTimeViolation,
  unsuited,
} from "./special.ts";

type Hold = {
  readonly acquire: Operation;
  readonly release: Operation | undefined;
  readonly endUs: number;
  readonly token: number | undefined;
};

/**
 * Checks the operations on one lease, which must be in order of invocation. A valid result lists them in that order.
 */
export function checkLease(operations: readonly Operation[]): SpecialResult {
  const holds: Hold[] = [];
  const open = new Map<number, Operation>();
  for (const operation of operations) {
    if (operation.f === "acquire") {
      if (operation.isPending) continue;
      if (operation.returnUs < 0) return unsuited("the history has no times");
      const previous = open.get(operation.process);
      if (previous !== undefined) holds.push(makeHold(previous, undefined));
      open.set(operation.process, operation);
      continue;
    }
    const acquire = open.get(operation.process);
    if (acquire === undefined && !operation.isPending) return notHeld(operation);
    if (acquire !== undefined) holds.push(makeHold(acquire, operation));
    open.delete(operation.process);
  }
  for (const acquire of open.values()) holds.push(makeHold(acquire, undefined));
  holds.sort((left, right) => left.acquire.return - right.acquire.return);
  return findOverlap(holds) ?? findFallingToken(holds) ?? { kind: "valid", order: operations.slice().sort(byCall) };
}

function makeHold(acquire: Operation, release: Operation | undefined): Hold {
  const { output } = acquire;
  const [end, token] = Array.isArray(output) ? output : [output, undefined];
  return { acquire, release, endUs: Number(end), token: typeof token === "number" ? token : undefined };
}

/**
 * Returns a violation if two processes certainly held the lease at the same time. `holds` must be sorted by their
 * start.
 */
function findOverlap(holds: readonly Hold[]): SpecialResult | undefined {
  const current: Hold[] = [];
  for (const hold of holds) {
    for (let i = current.length - 1; i >= 0; i -= 1) {
      const other = current[i]!;
      if (!isHeldAt(other, hold.acquire)) current.splice(i, 1);
      else if (other.acquire.process !== hold.acquire.process && hold.acquire.returnUs < hold.endUs)
        return twoHolders(other, hold);
    }
    current.push(hold);
  }
  return undefined;
}

/**
 * True if `hold` is still in force when `acquire` returns. Its release is compared by history index, and its expiry by
 * time.
 */
function isHeldAt(hold: Hold, acquire: Operation): boolean {
  if (hold.release !== undefined && hold.release.call < acquire.return) return false;
  return acquire.returnUs < hold.endUs;
}

/** Returns a violation if an acquire that was called after another had returned got a lower or equal fencing token. */
function findFallingToken(holds: readonly Hold[]): SpecialResult | undefined {
  const tokenOf = new Map<Operation, number>();
  for (const { acquire, token } of holds) if (token !== undefined) tokenOf.set(acquire, token);
  const rising = [...tokenOf.keys()].sort(
    (left, right) => (tokenOf.get(left) ?? 0) - (tokenOf.get(right) ?? 0) || right.call - left.call,
  );
  const inverted = findRealTimeInversion(rising.map((acquire) => [acquire]));
  return inverted === undefined
    ? undefined
    : realTimeViolation(inverted, (acquire) => `got token ${tokenOf.get(acquire)}`);
}

function notHeld(release: Operation): SpecialResult {
  return contradiction([`${nameOf(release)} released a lease that process ${release.process} did not hold`], [release]);
}

function twoHolders(first: Hold, second: Hold): SpecialResult {
  return contradiction(
    [
      `processes ${first.acquire.process} and ${second.acquire.process} held the lease at ${second.acquire.returnUs} us`,
      describeHold(first),
      describeHold(second),
    ],
    [first.acquire, first.release, second.acquire, second.release],
  );
}

function describeHold({ acquire, release, endUs }: Hold): string {
  const back = release === undefined ? "never released it" : `called release at ${release.callUs} us`;
  return `process ${acquire.process} held the lease from ${acquire.returnUs} us (operation ${acquire.id}) until ${endUs} us, and ${back}`;
}

/** Describes the expected result if a completed acquire returned something else. Otherwise undefined. */
export function leaseProblem({ f, isPending, output }: Operation): string | undefined {
  if (f !== "acquire" || isPending) return undefined;
  const parts = Array.isArray(output) ? output : [output];
  const isFine = (parts.length === 1 || parts.length === 2) && parts.every((part) => typeof part === "number");
  return isFine ? undefined : "the time at which the lease ends, or [end, token], from acquire";
}
