/**
 * Checks mutexes and semaphores with owners, in O(n log n).
 *
 * A process certainly holds a permit from the return of its acquire to the call of its release. An acquire can always
 * take effect that late, and a release that early. The history is therefore linearizable exactly when no more of these
 * intervals overlap than there are permits, no process releases a permit that it does not hold, and (with one permit)
 * none acquires a lock that it holds. A pending acquire is dropped, because it may not have happened and could only
 * cause conflicts. A pending release takes effect at its call.
 */
import type { Operation } from "../../history.ts";
import { contradiction, nameOf, orderByPoint, type OrderPoint, type Special, type SpecialResult } from "./special.ts";

type Hold = { readonly acquire: Operation; readonly release: Operation | undefined };

export function holdsByOwner(permits: number): Special {
  return {
    name: "holds-by-owner",
    check: (operations) => check(operations, permits),
    replay: (order) => replay(order, permits),
  };
}

function check(operations: readonly Operation[], permits: number): SpecialResult {
  const held = new Map<number, Operation[]>();
  const holds: Hold[] = [];
  for (const operation of operations) {
    const mine = held.get(operation.process) ?? [];
    held.set(operation.process, mine);
    if (operation.f === "acquire") {
      if (operation.isPending) continue;
      const other = mine[0];
      if (permits === 1 && other !== undefined) return heldAlready(other, operation);
      mine.push(operation);
    } else {
      const acquire = mine.shift();
      if (acquire !== undefined) holds.push({ acquire, release: operation });
      else if (!operation.isPending) return notHeld(operation);
    }
  }
  for (const mine of held.values()) for (const acquire of mine) holds.push({ acquire, release: undefined });
  return sweep(holds, permits);
}

function sweep(holds: readonly Hold[], permits: number): SpecialResult {
  const sorted = holds.slice().sort((left, right) => left.acquire.return - right.acquire.return);
  const current: Hold[] = [];
  const placed: OrderPoint[] = [];
  for (const hold of sorted) {
    const now = hold.acquire.return;
    for (let i = current.length - 1; i >= 0; i -= 1) if (endOf(current[i]!) < now) current.splice(i, 1);
    current.push(hold);
    if (current.length > permits) return tooMany(current, permits);
    placed.push({ point: now, tie: 0, operations: [hold.acquire] });
    if (hold.release !== undefined) placed.push({ point: hold.release.call, tie: 0, operations: [hold.release] });
  }
  return { kind: "valid", order: orderByPoint(placed) };
}

function endOf(hold: Hold): number {
  return hold.release?.call ?? Number.POSITIVE_INFINITY;
}

function heldAlready(first: Operation, second: Operation): SpecialResult {
  const line = `process ${second.process} acquired at ${nameOf(first)} and again at ${nameOf(second)}, without a release between`;
  return contradiction([line], [first, second]);
}

function notHeld(release: Operation): SpecialResult {
  return contradiction(
    [`${nameOf(release)} released a lock or permit that process ${release.process} did not hold`],
    [release],
  );
}

function tooMany(holds: readonly Hold[], permits: number): SpecialResult {
  const lines = holds.map((hold) => {
    const until = hold.release === undefined ? "and never released" : `until entry ${hold.release.call}`;
    return `process ${hold.acquire.process} held the lock from entry ${hold.acquire.return} (${nameOf(hold.acquire)}) ${until}`;
  });
  const what =
    permits === 1
      ? "two processes held the lock at the same time"
      : `${holds.length} permits were held at the same time, but only ${permits} exist`;
  return contradiction(
    [what, ...lines.slice(0, 8)],
    holds.flatMap((hold) => [hold.acquire, hold.release]),
  );
}

function replay(order: readonly Operation[], permits: number): string | undefined {
  const held = new Map<number, number>();
  let count = 0;
  for (const operation of order) {
    const mine = held.get(operation.process) ?? 0;
    const change = operation.f === "acquire" ? 1 : -1;
    count += change;
    if (mine + change < 0 || count > permits) return `operation ${operation.id} is illegal where it stands`;
    held.set(operation.process, mine + change);
  }
  return undefined;
}
