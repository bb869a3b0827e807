/** The errors thrown inside a guest: when it exits, and when it uses a feature that cannot be simulated. */
import type { Refusal } from "../../sim/engine.ts";
import { current } from "../guards/kit.ts";
import { packageOf } from "./project/project.ts";

/** Thrown inside a guest to unwind its code after process.exit, or after its host was killed (`code` is then null). */
export class GuestExit extends Error {
  constructor(code: number | null) {
    super(code === null ? "the host went down during this call" : `process.exit(${code})`);
    this.name = code === null ? "Killed" : "GuestExit";
  }
}

const refusals = new WeakMap<object, { readonly what: string; readonly refusal: Refusal }>();

/** Thrown when a guest uses a Node feature that cannot be simulated. The message suggests an alternative. */
export class GuestError extends Error {
  readonly code = "ERR_SEEDBED_GUEST";
  constructor(what: string, instead: string, advice: string = instead, isOfAddOn = false) {
    super(`${what} cannot run in a simulation: ${instead}`);
    this.name = "GuestError";
    const refusal = { cause: `${what} cannot run in a simulation`, advice, ...(isOfAddOn && { isOfAddOn }) };
    refusals.set(this, { what: this.message, refusal });
    current()?.deny?.("refused", this.message, refusal);
  }
}

/**
 * Records as uncaught each GuestError behind a fatal error: the error itself, its causes and any aggregated errors.
 * Returns true if there is one.
 */
export function noteUncaught(error: unknown): boolean {
  // The set grows during iteration, and visits each error once even if the causes form a cycle.
  const errors = new Set([error]);
  for (const each of errors) {
    if (!(each instanceof Error)) continue;
    const found = refusals.get(each);
    if (found !== undefined) current()?.deny?.("refused", found.what, { ...found.refusal, isUncaught: true });
    errors.add(each.cause);
    if (each instanceof AggregateError && Array.isArray(each.errors))
      for (const inner of each.errors) errors.add(inner);
  }
  return [...errors].some((each) => refusals.has(each as object));
}

/** Records that a feature is unsupported, without throwing. The program continues, and a failing run shows a note. */
export function noteRefusal(what: string, instead: string): void {
  void new GuestError(what, instead);
}

/**
 * Records that an ordinary error, such as ENOENT, stems from a feature that is not simulated. If the program fails
 * because of this error, the run's verdict is unknown instead of failed, as after a GuestError.
 */
export function markAsRefusal(error: Error, what: string, instead: string): void {
  refusals.set(error, refusals.get(new GuestError(what, instead, instead, true))!);
}

/**
 * Returns a function that throws a GuestError when called or constructed. It has the prototype of `real`, so that
 * programs can still subclass it.
 */
export function refusing(
  what: string,
  instead: string,
  real?: { readonly prototype?: object },
  isForUser = false,
): () => never {
  function refuse(): never {
    throw refusedCall(what, instead, isForUser);
  }
  if (real?.prototype !== undefined) refuse.prototype = real.prototype;
  return refuse;
}

/**
 * Creates the error for an unsupported call. If a package made the call, the error names that package. `isForUser` is
 * true if the user can follow `instead` without changing the calling code.
 */
export function refusedCall(what: string, instead: string, isForUser = false): GuestError {
  const name = callingPackage();
  if (name === null) return new GuestError(what, instead);
  // `instead` advises the author of the call. The user cannot change a package, so give different advice.
  const remedy = `the package ${name} has called it: turn that feature off in its options, or use the guest option replace.`;
  const message = `${instead} The package ${name} has called it.`;
  return new GuestError(what, message, isForUser ? message : remedy);
}

/**
 * Returns the name of the package that is calling, or null for the program's own code. Guest stacks omit Seedbed's
 * frames.
 */
function callingPackage(): string | null {
  return packageOf(/^ +at (?:.*? \()?(\/.*)/m.exec(String(new Error("where").stack))?.[1] ?? "");
}

/** Whether the innermost frame is in the program's own code, and not in a package or in Node's library. */
export function isCalledByOwnCode(): boolean {
  const [, frame = ""] = String(new Error("where").stack).split("\n");
  return /[ (]\//.test(frame) && packageOf(frame) === null;
}
