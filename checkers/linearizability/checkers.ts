/** Defines the named linearizability checkers, each with its model and options, and detects the model of a history. */
import { INDEPENDENT } from "./independent.ts";
import { type HistoryChecker, operationsOf } from "../checker.ts";
import type { RecordedHistory } from "../formats/read-history.ts";
import { type Operation, type PlainJson, show } from "../history.ts";
import { partition } from "./check.ts";
import { requireShape, INIT, linearizable, objectsOf } from "./model-checker.ts";
import { dequeModel, isPeek, priorityQueueModel, queueModel, stackModel } from "./models/containers.ts";
import { counterModel } from "./models/counter.ts";
import { monotonicIdsModel } from "./models/ids.ts";
import { kvAppendModelFor } from "./models/kv-append.ts";
import { mutexModel, reentrantMutexModel, semaphoreModel } from "./models/locks.ts";
import { logModel } from "./models/log.ts";
import { multiRegisterModel, registersNamed } from "./models/multi-register.ts";
import { setModelFor } from "./models/set.ts";
import { booleanOption, type CheckerOptions, integerOption, OptionError } from "../named-checker.ts";
import { CAS_REGISTER, KV, REGISTER } from "./registers.ts";
import { counterByValues } from "./special/counter.ts";
import { dequeByValues } from "./special/deque.ts";
import { holdsByOwner } from "./special/holds.ts";
import { monotonicIds } from "./special/ids.ts";
import { checkLease, leaseProblem } from "./special/lease.ts";
import { logByPositions } from "./special/log.ts";
import { priorityQueueByValues } from "./special/priority-queue.ts";
import { queueByValues } from "./special/queue.ts";
import type { Special } from "./special/special.ts";
import { stackByValues } from "./special/stack.ts";
import type { Verdict } from "../verdict.ts";

const OWNERS = { owners: "true when only the process that acquired may release" };
const REENTRANT = { reentrant: "true when the owner may acquire the lock again, and must release it as many times" };

/**
 * The checker of leases. It has its own algorithm, because expiry depends on real time, which sequential models lack.
 */
const LEASE: HistoryChecker = {
  name: "lease",
  summary: "expiring locks: acquire (returns the expiry time, or [expiry, token]), release",
  options: INDEPENDENT,
  check: (history, { options }) => {
    const operations = objectsOf(operationsOf(history), options);
    requireShape(operations, { name: "lease", functions: ["acquire", "release"], problemWith: leaseProblem });
    const parts = partition(operations, { keyOf: (operation) => operation.key ?? "" });
    let unknown: Verdict | undefined;
    for (const part of parts) {
      const result = checkLease(part);
      if (result.kind === "invalid") return { ...result, checker: "lease", operations: operations.length };
      if (result.kind === "unsuited") unknown ??= unknownLease(operations.length, result.reason);
    }
    if (unknown !== undefined) return unknown;
    return { kind: "valid", checker: "lease", operations: operations.length };
  },
};

export const LINEARIZABLE_CHECKERS: readonly HistoryChecker[] = [
  REGISTER,
  CAS_REGISTER,
  KV,
  linearizable("kv-append", "linearizable store of strings: get, put, append", {}, (_, operations) => ({
    model: kvAppendModelFor(operations),
  })),
  linearizable(
    "multi-register",
    "linearizable registers, read and written together: txn",
    { init: "the registers before the first operation, as a JSON object" },
    (options, operations) => ({ model: multiRegisterModel(registersNamed(objectOf(options, "init"), operations)) }),
  ),
  linearizable("mutex", "linearizable lock: acquire, release", { ...OWNERS, ...REENTRANT }, (options) => {
    if (booleanOption(options, "reentrant", false)) return { model: reentrantMutexModel() };
    const hasOwners = booleanOption(options, "owners", false);
    return { model: mutexModel(hasOwners), ...(hasOwners ? { special: holdsByOwner(1) } : {}) };
  }),
  linearizable(
    "semaphore",
    "linearizable semaphore: acquire, release, with the number of permits as argument (default 1)",
    { ...OWNERS, permits: "the number of permits" },
    (options, operations) => {
      const hasOwners = booleanOption(options, "owners", false);
      const permits = integerOption(options, "permits", 1, 1);
      const areSingle = operations.every(({ input }) => input === null || input === 1);
      const special = hasOwners && areSingle ? { special: holdsByOwner(permits) } : {};
      return { model: semaphoreModel(permits, hasOwners), ...special };
    },
  ),
  linearizable("set", "linearizable set: add, remove, contains, read", {}, (_, operations) => ({
    model: setModelFor(operations),
  })),
  linearizable("queue", "linearizable queue: enq, deq, peek", {}, (_, operations) => ({
    model: queueModel(),
    ...byValues(queueByValues, operations),
  })),
  linearizable("stack", "linearizable stack: push, pop, peek", {}, (_, operations) => ({
    model: stackModel(),
    ...byValues(stackByValues, operations),
  })),
  linearizable(
    "priority-queue",
    "linearizable priority queue, smallest first: insert, poll, peek",
    {},
    (_, operations) => ({
      model: priorityQueueModel(),
      ...byValues(priorityQueueByValues, operations),
    }),
  ),
  linearizable(
    "deque",
    "linearizable deque: pushFront, pushBack, popFront, popBack, peekFront, peekBack",
    {},
    (_, operations) => ({
      model: dequeModel(),
      ...(operations.some(({ f }) => f.includes("_")) ? {} : byValues(dequeByValues, operations)),
    }),
  ),
  linearizable("counter", "linearizable counter: inc, faa, read", INIT, (options) => {
    const init = integerOption(options, "init", 0, Number.MIN_SAFE_INTEGER);
    return { model: counterModel(init), special: counterByValues(init) };
  }),
  linearizable("log", "linearizable append-only log: append, read", {}, () => ({
    model: logModel(),
    special: logByPositions,
  })),
  linearizable("monotonic-ids", "ids that increase in real-time order: generate", {}, () => ({
    model: monotonicIdsModel(),
    special: monotonicIds,
  })),
  LEASE,
];

function unknownLease(operations: number, reason: string): Verdict {
  const progress = { operationsPassed: 0, steps: 0, bytes: 0, widest: 0 };
  return { kind: "unknown", checker: "lease", operations, reason, progress };
}

/** Returns the specialized algorithm unless the history has a peek, which only the general search supports. */
function byValues(special: Special, operations: readonly Operation[]): { readonly special?: Special } {
  return operations.some(isPeek) ? {} : { special };
}

function objectOf(options: CheckerOptions, name: string): Readonly<Record<string, PlainJson>> {
  const value = options[name] ?? {};
  if (typeof value === "object" && value !== null && !Array.isArray(value)) {
    return value as Readonly<Record<string, PlainJson>>;
  }
  throw new OptionError(`option ${name}: expected a JSON object, found ${show(value)}.`);
}

/**
 * Returns the model that the file names, or else infers it from the names of the operations. Undefined if that is
 * ambiguous or impossible.
 */
export function guessModel(history: RecordedHistory): string | undefined {
  if (history.model !== undefined) return history.model;
  const functions = new Set<string>();
  let hasKeys = false;
  for (const event of history.events) {
    functions.add(event.f);
    if (event.key !== undefined) hasKeys = true;
  }
  const are = (...names: string[]): boolean => functions.size > 0 && [...functions].every((f) => names.includes(f));
  if (are("txn")) return guessTransactions(history);
  if (are("read") || are("get")) return undefined;
  if (are("get", "put", "append") && functions.has("append")) return "kv-append";
  if (are("get", "put", "delete", "cas")) return hasKeys || functions.has("delete") ? "kv" : "cas-register";
  if (are("read", "write")) return "register";
  if (are("read", "write", "cas")) return "cas-register";
  if (are("acquire", "release")) return "mutex";
  if (are("enq", "deq", "peek") && functions.has("enq")) return "queue";
  if (are("push", "pop", "peek") && functions.has("push")) return "stack";
  if (are("transfer", "read")) return "bank";
  if (are("generate")) return "unique-ids";
  return undefined;
}

/**
 * Infers the model of a transactional history from its micro-operations: Elle's `append` or `w`, or Knossos's `read`
 * and `write`.
 */
function guessTransactions(history: RecordedHistory): string | undefined {
  const names = new Set<PlainJson>();
  for (const { value } of history.events) {
    if (!Array.isArray(value)) continue;
    for (const micro of value as readonly PlainJson[]) if (Array.isArray(micro)) names.add(micro[0] as PlainJson);
  }
  if (names.has("append")) return "list-append";
  if (names.has("w")) return "rw-register";
  return names.has("read") || names.has("write") ? "multi-register" : undefined;
}
