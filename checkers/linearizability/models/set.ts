/**
 * Models a set, with add, remove and contains of one element, and read of the whole set.
 *
 * A boolean result tells whether the set changed (add, remove) or has the element (contains). Any other result of add
 * or remove is ignored. Without reads of the whole set, elements are independent, and each is checked as a separate
 * partition with two states. The element is the operation's value, or else its key. If an operation has both, the key
 * names the set.
 */
import { type Operation, type PlainJson, show } from "../../history.ts";
import type { Model } from "../model.ts";
import { compareText, keyOfValue } from "../../values.ts";

/** The state of a set: the canonical texts of its elements, sorted. */
type Elements = readonly string[];

/**
 * Returns the model of a set. Pass true for `isWhole` if the history reads the whole set, so that elements cannot be
 * checked independently.
 */
export function setModel(isWhole: boolean): Model<Elements> {
  const model: Model<Elements> = {
    name: "set",
    functions: isWhole ? ["add", "remove", "contains", "read"] : ["add", "remove", "contains"],
    init: [],
    problemWith,
    step,
    hash: (elements) => JSON.stringify(elements),
    describe,
    describeState: (elements) => (elements.length === 0 ? "the empty set" : `{${elements.join(", ")}}`),
    isPure: (operation) => operation.f === "contains" || operation.f === "read" || isUnchanged(operation),
    isBlind: isWhole ? () => false : isBlindAlone,
  };
  return isWhole ? model : { ...model, keyOf: (operation) => `${elementOf(operation)} ${operation.key ?? ""}` };
}

/**
 * Returns the set model specialized to one history. Each pending add would double the number of states, so it is
 * treated as a no-op if no operation observed its element. That does not change the verdict.
 */
export function setModelFor(operations: readonly Operation[]): Model<Elements> {
  if (!operations.some(({ f }) => f === "read")) return setModel(false);
  const model = setModel(true);
  const found = new Set<string>();
  for (const operation of operations) {
    const { f, output } = operation;
    if (f === "read" && Array.isArray(output)) for (const item of output) found.add(`${keyOfValue(item)}`);
    else if (output === (f !== "add")) found.add(elementOf(operation));
  }
  const isUnseen = (each: Operation): boolean => each.isPending && each.f === "add" && !found.has(elementOf(each));
  return {
    ...model,
    shrinkStepsMax: 30_000,
    step: (elements, operation) => (isUnseen(operation) ? [elements] : step(elements, operation)),
    isPure: (operation) => isUnseen(operation) || model.isPure!(operation),
  };
}

/** True if the operation returned false, which for an add or remove means that it changed nothing. */
function isUnchanged(operation: Operation): boolean {
  return !operation.isPending && operation.output === false;
}

/**
 * True for an add or remove without a boolean result. When each element is checked separately, it determines the state
 * regardless of the previous one.
 */
function isBlindAlone(operation: Operation): boolean {
  if (operation.f !== "add" && operation.f !== "remove") return false;
  return operation.isPending || typeof operation.output !== "boolean";
}

function elementOf(operation: Operation): string {
  return operation.input === null && operation.key !== undefined ? operation.key : `${keyOfValue(operation.input)}`;
}

function problemWith(operation: Operation): string | undefined {
  if (operation.isPending) return undefined;
  if (operation.f === "read" && !Array.isArray(operation.output)) return "a list of elements that was read";
  if (operation.f === "contains" && typeof operation.output !== "boolean") return "true or false from contains";
  return undefined;
}

function step(elements: Elements, operation: Operation): readonly Elements[] {
  if (operation.f === "read") return operation.isPending || isSameSet(elements, operation) ? [elements] : [];
  const element = elementOf(operation);
  const isIn = elements.includes(element);
  if (operation.f === "contains") return operation.isPending || operation.output === isIn ? [elements] : [];
  const isChanging = operation.f === "add" ? !isIn : isIn;
  if (typeof operation.output === "boolean" && !operation.isPending && operation.output !== isChanging) return [];
  if (!isChanging) return [elements];
  if (operation.f === "add") return [[...elements, element].sort(compareText)];
  return [elements.filter((other) => other !== element)];
}

function isSameSet(elements: Elements, operation: Operation): boolean {
  const read = new Set((operation.output as readonly PlainJson[]).map((item) => `${keyOfValue(item)}`));
  return read.size === elements.length && elements.every((element) => read.has(element));
}

function describe(operation: Operation): string {
  const argument = operation.f === "read" ? "" : show(operation.input ?? operation.key);
  return `${operation.f}(${argument}) -> ${operation.isPending ? "?" : show(operation.output)}`;
}
