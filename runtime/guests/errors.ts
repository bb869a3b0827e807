/** How a guest ends by itself, and what it cannot have: by name, with what to do instead. */
import { current } from "../guards/kit.ts";
import { packageOf } from "./project/project.ts";

/** Thrown inside a guest to leave its code after process.exit; never reported. */
export class GuestExit extends Error {
  constructor(code: number) {
    super(`process.exit(${code})`);
    this.name = "GuestExit";
  }
}

/** Thrown when a guest uses a Node feature that cannot be simulated. The message suggests an alternative. */
export class GuestError extends Error {
  readonly code = "ERR_SEEDBED_GUEST";
  constructor(what: string, instead: string) {
    super(`${what} cannot run in a simulation: ${instead}`);
    this.name = "GuestError";
    current()?.deny?.("refused", this.message);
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
    const name = callingPackage();
    throw new GuestError(what, name === null ? instead : `${instead} The package ${name} has called it.`);
  }
  if (real?.prototype !== undefined) refuse.prototype = real.prototype;
  return refuse;
}

/** Null if the program's own code is running. The stack of a guest has no frames of Seedbed. */
function callingPackage(): string | null {
  return packageOf(/^ +at (?:.*? \()?(\/.*)/m.exec(String(new Error("where").stack))?.[1] ?? "");
}
