/** How a guest ends by itself, and what it cannot have: by name, with what to do instead. */
import type { Refusal } from "../../sim/engine.ts";
import { current } from "../guards/kit.ts";
import { packageOf } from "./project/project.ts";

/** Thrown inside a guest to leave its code after process.exit, or with null after a kill. */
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

/** Records the refusals in an error that ends the program: the error itself, its causes, and those that it gathers. */
export function noteUncaught(error: unknown): void {
  // A set that grows while it is walked, since causes may form a cycle.
  const errors = new Set([error]);
  for (const each of errors) {
    if (!(each instanceof Error)) continue;
    const found = refusals.get(each);
    if (found !== undefined) current()?.deny?.("refused", found.what, { ...found.refusal, isUncaught: true });
    errors.add(each.cause);
    if (each instanceof AggregateError && Array.isArray(each.errors))
      for (const inner of each.errors) errors.add(inner);
  }
}

/** For what a program may well do without: it goes on, and a failing run gets the note of a refusal. */
export function noteRefusal(what: string, instead: string): void {
  void new GuestError(what, instead);
}

/**
 * A function or class that throws when it is used. Others may derive from it: it has the prototype of the real one.
 */
export function refusing(what: string, instead: string, real?: { readonly prototype?: object }): () => never {
  function refuse(): never {
    throw refusedCall(what, instead);
  }
  if (real?.prototype !== undefined) refuse.prototype = real.prototype;
  return refuse;
}

/** The error for a call that the program or one of its packages is making. */
export function refusedCall(what: string, instead: string): GuestError {
  const name = callingPackage();
  if (name === null) return new GuestError(what, instead);
  // The usual advice is for the author of the call, and the user cannot change a package.
  const remedy = `the package ${name} has called it: turn that feature off in its options, or use the guest option replace.`;
  return new GuestError(what, `${instead} The package ${name} has called it.`, remedy);
}

/** Null if the program's own code is running. The stack of a guest has no frames of Seedbed. */
function callingPackage(): string | null {
  return packageOf(/^ +at (?:.*? \()?(\/.*)/m.exec(String(new Error("where").stack))?.[1] ?? "");
}

/** Whether the innermost frame is in the program's own code, and not in a package or in Node's library. */
export function isCalledByOwnCode(): boolean {
  const [, frame = ""] = String(new Error("where").stack).split("\n");
  return /[ (]\//.test(frame) && packageOf(frame) === null;
}
