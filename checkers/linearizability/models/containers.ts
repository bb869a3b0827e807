/**
 * Sequential models of containers: queue, stack, priority queue and deque. A removal from an empty container returns
 * null.
 *
 * A pending removal either took the next element or found none. The latter changes nothing, so the models omit it.
 */
import { type Operation, type PlainJson, show } from "../../history.ts";
import type { Model } from "../model.ts";
import { isSameValue, keyOfValue } from "../../values.ts";

type Items = readonly PlainJson[];

/** Returns the model of a FIFO queue, with the operations enq (or enqueue), deq (or dequeue) and peek. */
export function queueModel(): Model<Items> {
  const enq = put((items, value) => [...items, value]);
  return makeContainer("queue", {
    enq,
    enqueue: enq,
    deq: take(takeFirst),
    dequeue: take(takeFirst),
    peek: look(takeFirst),
  });
}

/** Returns the model of a stack, with the operations push, pop and peek. */
export function stackModel(): Model<Items> {
  const push = put((items, value) => [...items, value]);
  return makeContainer("stack", { push, pop: take(takeLast), peek: look(takeLast) });
}

/**
 * Returns the model of a priority queue of numbers, smallest first, with the operations insert (or add), poll and peek.
 */
export function priorityQueueModel(): Model<Items> {
  const insert = put((items, value) => [...items, value].sort((left, right) => Number(left) - Number(right)));
  const functions = { insert, add: insert, poll: take(takeFirst), peek: look(takeFirst) };
  const model = makeContainer("priority-queue", functions);
  const problemWith = (operation: Operation): string | undefined =>
    model.functions.includes(operation.f) &&
    functions[operation.f as keyof typeof functions].kind === "put" &&
    typeof operation.input !== "number"
      ? "a number to insert"
      : undefined;
  return { ...model, problemWith };
}

/**
 * Returns the model of a double-ended queue, with the operations pushFront, pushBack, popFront, popBack, peekFront and
 * peekBack. Snake case, such as push_front, is also accepted.
 */
export function dequeModel(): Model<Items> {
  const functions = {
    pushFront: put((items, value) => [value, ...items]),
    pushBack: put((items, value) => [...items, value]),
    popFront: take(takeFirst),
    popBack: take(takeLast),
    peekFront: look(takeFirst),
    peekBack: look(takeLast),
  };
  const snake = Object.entries(functions).map(([name, f]) => [
    name.replace(/[FB]/, (end) => `_${end.toLowerCase()}`),
    f,
  ]);
  return makeContainer("deque", { ...functions, ...(Object.fromEntries(snake) as typeof functions) });
}

/**
 * True for a peek, which returns an element without removing it. The specialized container algorithms do not support
 * peeks.
 */
export function isPeek({ f }: Operation): boolean {
  return f.startsWith("peek");
}

type Taken = { readonly value: PlainJson; readonly rest: Items } | undefined;
type Take = (items: Items) => Taken;
type ContainerFunction =
  | { readonly kind: "put"; readonly apply: (items: Items, value: PlainJson) => Items }
  | { readonly kind: "take" | "look"; readonly apply: Take };

function put(apply: (items: Items, value: PlainJson) => Items): ContainerFunction {
  return { kind: "put", apply };
}

function take(apply: Take): ContainerFunction {
  return { kind: "take", apply };
}

function look(apply: Take): ContainerFunction {
  return { kind: "look", apply };
}

function makeContainer(name: string, functions: Readonly<Record<string, ContainerFunction>>): Model<Items> {
  const kindOf = ({ f }: Operation): ContainerFunction["kind"] => functions[f]!.kind; // f is already validated
  return {
    name,
    functions: Object.keys(functions),
    init: [],
    step: (items, operation) => {
      const { kind, apply } = functions[operation.f]!;
      if (kind === "put") return [apply(items, operation.input)];
      const taken = apply(items);
      if (operation.isPending) return taken === undefined || kind === "look" ? [] : [taken.rest];
      if (taken === undefined) return operation.output === null ? [items] : [];
      if (operation.output === null || !isSameValue(taken.value, operation.output)) return [];
      return [kind === "look" ? items : taken.rest];
    },
    hash: (items) => JSON.stringify(items),
    describe: (operation) => describe(operation, kindOf(operation) === "put"),
    describeState: (items) => (items.length === 0 ? "empty" : show(items)),
    isPure: (operation) =>
      !operation.isPending &&
      kindOf(operation) !== "put" &&
      (operation.output === null || kindOf(operation) === "look"),
    elementOf: (operation) => elementOf(operation, kindOf(operation) === "put"),
  };
}

function takeFirst(items: Items): Taken {
  return items.length === 0 ? undefined : { value: items[0]!, rest: items.slice(1) };
}

function takeLast(items: Items): Taken {
  return items.length === 0 ? undefined : { value: items[items.length - 1]!, rest: items.slice(0, -1) };
}

/**
 * Returns the value that an operation inserted or returned. A pending removal has no known value, which stops the
 * shrinker from deleting any element.
 */
function elementOf(operation: Operation, isInsertion: boolean): string | undefined {
  if (isInsertion) return `${keyOfValue(operation.input)}`;
  if (operation.isPending) return undefined;
  return operation.output === null ? "nothing" : `${keyOfValue(operation.output)}`;
}

function describe(operation: Operation, isInsertion: boolean): string {
  if (isInsertion) return `${operation.f}(${show(operation.input)})${operation.isPending ? " -> ?" : ""}`;
  return `${operation.f}() -> ${operation.isPending ? "?" : operation.output === null ? "empty" : show(operation.output)}`;
}
