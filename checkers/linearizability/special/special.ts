/**
 * Types and helpers for the specialized linearizability algorithms.
 *
 * Each algorithm decides the histories of one data type, typically in O(n log n), and verifies its own precondition on
 * the data. If that fails, it returns `unsuited` and the general search runs instead. A valid result carries an order,
 * which is verified against the definition before it is reported. An invalid result names the operations that
 * contradict each other.
 */
import type { Operation } from "../../history.ts";
import type { Evidence } from "../../verdict.ts";

export type SpecialResult =
  | { readonly kind: "valid"; readonly order: readonly Operation[] }
  | { readonly kind: "invalid"; readonly evidence: Evidence }
  | { readonly kind: "unsuited"; readonly reason: string };

/**
 * Runs the general search on the part of a history that a specialized algorithm cannot decide. Returns `unsuited` if
 * the budget runs out.
 */
export type SearchRest = (operations: readonly Operation[]) => SpecialResult;

export type Special = {
  readonly name: string;
  /**
   * Checks the operations of one key, given in order of invocation. Returns `unsuited` if it needs `search` but none is
   * given.
   */
  check(operations: readonly Operation[], search?: SearchRest): SpecialResult;
  /**
   * Executes an order sequentially, independently of `check`. Returns why it is illegal, or undefined if it is legal.
   */
  replay(order: readonly Operation[]): string | undefined;
};

/**
 * Operations that take effect together at the linearization point `point`. At equal points, the lower `tie` comes
 * first.
 */
export type OrderPoint = {
  readonly point: number;
  readonly tie: number;
  readonly operations: readonly Operation[];
};

export function unsuited(reason: string): SpecialResult {
  return { kind: "unsuited", reason };
}

export function contradiction(lines: readonly string[], proof: readonly (Operation | undefined)[]): SpecialResult {
  const operations = new Set<Operation>();
  for (const operation of proof) if (operation !== undefined) operations.add(operation);
  const sorted = [...operations].sort((left, right) => left.call - right.call);
  const ids = sorted.map((operation) => operation.id);
  return {
    kind: "invalid",
    evidence: { property: "linearizability", lines, proof: sorted, details: { operations: ids } },
  };
}

/** Returns the operations sorted by linearization point, and then by tie-breaker. */
export function orderByPoint(placed: readonly OrderPoint[]): Operation[] {
  const sorted = placed.slice().sort((left, right) => left.point - right.point || left.tie - right.tie);
  // A loop is several times as fast as `flatMap`.
  const order: Operation[] = [];
  for (const { operations } of sorted) for (const operation of operations) order.push(operation);
  return order;
}

/**
 * Returns why an order is invalid: it repeats an operation, contradicts real time, or omits a completed operation.
 * Otherwise undefined.
 */
export function findMisplaced(order: readonly Operation[], operations: readonly Operation[]): string | undefined {
  const seen = new Set<Operation>();
  let latestCall = Number.NEGATIVE_INFINITY;
  for (const operation of order) {
    if (seen.has(operation)) return `operation ${operation.id} occurs twice`;
    seen.add(operation);
    if (operation.return < latestCall) return `operation ${operation.id} returned before an earlier one was called`;
    latestCall = Math.max(latestCall, operation.call);
  }
  for (const operation of operations) {
    if (!operation.isPending && !seen.has(operation)) return `operation ${operation.id} is missing`;
  }
  return undefined;
}

/** Returns the name of an operation for messages, such as "operation 12, process 3". */
export function nameOf(operation: Operation): string {
  return `operation ${operation.id}, process ${operation.process}`;
}

/**
 * Given groups of operations in their required order, finds a pair that violates real time: `placedLater` returned
 * before `placedEarlier` was called. Undefined if there is none.
 */
export function findRealTimeInversion(
  groups: readonly (readonly Operation[])[],
): { readonly placedLater: Operation; readonly placedEarlier: Operation } | undefined {
  let latest: Operation | undefined;
  for (const group of groups) {
    for (const operation of group) {
      if (latest !== undefined && operation.return < latest.call)
        return { placedLater: operation, placedEarlier: latest };
    }
    for (const operation of group) if (latest === undefined || operation.call > latest.call) latest = operation;
  }
  return undefined;
}

export function byCall(left: Operation, right: Operation): number {
  return left.call - right.call;
}

/** Builds the violation for two operations whose results require one order, while real time requires the opposite. */
export function realTimeViolation(
  inverted: { readonly placedLater: Operation; readonly placedEarlier: Operation },
  describe: (operation: Operation) => string,
): SpecialResult {
  const { placedLater, placedEarlier } = inverted;
  return contradiction(
    [
      `${nameOf(placedLater)} ${describe(placedLater)} and returned at entry ${placedLater.return}`,
      `${nameOf(placedEarlier)} ${describe(placedEarlier)}, so it must have taken effect first, but it was called later, at entry ${placedEarlier.call}`,
    ],
    [placedLater, placedEarlier],
  );
}
