/**
 * Containers: queue, stack, priority queue and deque. A removal that finds nothing answers null.
 *
 * A pending removal took whatever is next, or found nothing; the latter changes nothing, so it need not be considered.
 */
import { type Operation, type PlainJson, show } from "../../history.ts";
import type { Model } from "../model.ts";
import { isSameValue, keyOfValue } from "../../values.ts";

type Items = readonly PlainJson[];

/** First in, first out: enq (enqueue), deq (dequeue), peek. */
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

/** Last in, first out: push, pop, peek. */
export function stackModel(): Model<Items> {
  const push = put((items, value) => [...items, value]);
  return makeContainer("stack", { push, pop: take(takeLast), peek: look(takeLast) });
}

/** Smallest number first: insert (add), poll, peek. */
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

/** Both ends: pushFront, pushBack, popFront, popBack, peekFront, peekBack; also written push_front and so on. */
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

/** True for what shows an element and leaves it: the algorithms that go by values know puts and takes alone. */
export function isLook({ f }: Operation): boolean {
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
  const kindOf = ({ f }: Operation): ContainerFunction["kind"] => functions[f]!.kind; // the functions are checked before a search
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

/** A removal without an answer belongs to no known element, which keeps the shrinker from deleting any. */
function elementOf(operation: Operation, isInsertion: boolean): string | undefined {
  if (isInsertion) return `${keyOfValue(operation.input)}`;
  if (operation.isPending) return undefined;
  return operation.output === null ? "nothing" : `${keyOfValue(operation.output)}`;
}

function describe(operation: Operation, isInsertion: boolean): string {
  if (isInsertion) return `${operation.f}(${show(operation.input)})${operation.isPending ? " -> ?" : ""}`;
  return `${operation.f}() -> ${operation.isPending ? "?" : operation.output === null ? "empty" : show(operation.output)}`;
}
