/**
 * Keeps declared secrets out of what a run returns, and so out of every report and file that is made from it. The run
 * itself, its checks and its digest use the real values.
 */
import type { HistoryEvent } from "../checkers/history.ts";
import { loadedSecrets, revealed, secretMask } from "../runtime/text/secrets.ts";
import type { RunInput, RunOutcome } from "./result.ts";

/**
 * Returns the replacement for a string, a number or bytes. `field` is the name of the property that holds the value, or
 * null if the value is itself an object's key.
 */
type Change = (value: unknown, field: string | null) => unknown;

/**
 * The fields whose values are identifiers that other code looks up. In these fields and in the keys of objects, a
 * secret that is a common word, such as "test", is not masked, because the match is probably a coincidence.
 */
const NAMES: ReadonlySet<string> = new Set(
  `action host hosts from to kind type verdict name f key scenario seed digest observed check accept pair subject route
  routes missed effective writing failing leftOut`.split(/\s+/),
);

/**
 * Replaces each secret in a run's outcome by its `{{SEEDBED_SECRET_…}}` reference. The run's input is masked
 * reversibly, so that it can still be replayed.
 */
export function outcomeWithoutSecrets<Outcome extends RunOutcome>(outcome: Outcome): Outcome {
  if (loadedSecrets.size === 0) return outcome;
  const { input, ...result } = outcome.result;
  const masked = withoutSecrets({ ...outcome, history: outcome.history.map(withoutSecretNumbers), result });
  return { ...masked, result: { ...masked.result, input: mapInput(input, secretMask("exact")) } };
}

export function eventWithoutSecrets(event: HistoryEvent): HistoryEvent {
  return loadedSecrets.size === 0 ? event : withoutSecrets(withoutSecretNumbers(event));
}

/** Masks the numbers that equal a secret in an operation's result. Numbers elsewhere are times or counts, and stay. */
function withoutSecretNumbers(event: HistoryEvent): HistoryEvent {
  return event.type === "invoke" ? event : { ...event, value: mapLeaves(event.value, withoutNumber) };
}

/** Returns a stored run input in which each `{{SEEDBED_SECRET_…}}` reference is replaced by the secret's value. */
export function inputWithSecrets(input: RunInput): RunInput {
  return loadedSecrets.size === 0 ? input : mapInput(input, revealed);
}

/** Replaces each secret in plain data by its reference. In a byte array, each byte of a secret becomes an asterisk. */
export function withoutSecrets<T>(data: T): T {
  if (loadedSecrets.size === 0) return data;
  const inText = secretMask("all");
  const inName = secretMask("distinct");
  const inBytes = secretMask("all", (_reference, length) => "*".repeat(length));
  return mapLeaves(data, (value, field) => {
    if (typeof value === "string") return field === null || NAMES.has(field) ? inName(value) : inText(value);
    if (!(value instanceof Uint8Array)) return value;
    const text = Buffer.from(value).toString("latin1");
    const masked = inBytes(text);
    return masked === text ? value : Uint8Array.from(Buffer.from(masked, "latin1"));
  });
}

function withoutNumber(value: unknown): unknown {
  const name = typeof value === "number" && [...loadedSecrets].find(([, secret]) => secret === String(value))?.[0];
  return name ? `{{${name}.number}}` : value;
}

/** Changes the parts of an input that can hold a secret: the arguments of operations, and the names in triggers. */
function mapInput<Input extends RunInput>(input: Input, change: (text: string) => string): Input {
  const { workload, plan } = input;
  const inName = secretMask("distinct");
  const inArgument: Change = (value) => (typeof value === "string" ? change(value) : value);
  // Change a string of the plan only if it holds a secret that is unlikely to occur by chance. These strings are
  // identifiers, and could equal a short secret by coincidence.
  const inPlan: Change = (value) =>
    typeof value === "string" && inName(revealed(value)) !== revealed(value) ? change(value) : value;
  const operations = Array.isArray(workload)
    ? {
        workload: workload.map((op) =>
          op?.value === undefined ? op : { ...op, value: mapLeaves(op.value, inArgument) },
        ),
      }
    : {};
  return { ...input, ...operations, ...(plan === undefined ? {} : { plan: mapLeaves(plan, inPlan) }) };
}

/**
 * Returns a deep copy of arrays, maps and plain objects, with `change` applied to each leaf and each object key. An
 * object that occurs twice is copied once, so that both occurrences are still identical in the copy.
 */
function mapLeaves<T>(data: T, change: Change): T {
  const copies = new Map<object, unknown>();
  const copyOf = (value: object, field: string): unknown => {
    if (Array.isArray(value)) return value.map((item) => visit(item, field));
    if (value instanceof Map) return new Map([...value].map(([key, item]) => [key, visit(item, field)]));
    if (Object.prototype.toString.call(value) !== "[object Object]") return change(value, field);
    return Object.fromEntries(Object.entries(value).map(([key, item]) => [change(key, null), visit(item, key)]));
  };
  const visit = (value: unknown, field: string): unknown => {
    if (typeof value !== "object" || value === null) return change(value, field);
    if (!copies.has(value)) copies.set(value, copyOf(value, field));
    return copies.get(value);
  };
  return visit(data, "") as T;
}
