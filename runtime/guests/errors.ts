/** How a guest ends by itself, and what it cannot have: by name, with what to do instead. */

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
  }
}

/**
 * A function or class that throws when it is used. Others may derive from it: it has the prototype of the real one.
 */
export function refusing(what: string, instead: string, real?: { readonly prototype?: object }): object {
  function refuse(): never {
    throw new GuestError(what, instead);
  }
  if (real?.prototype !== undefined) refuse.prototype = real.prototype;
  return refuse;
}
