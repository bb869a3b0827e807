/**
 * Gives access to the internals of Node's library: its sources, its native bindings, and its primordials (private
 * copies of the language's built-ins).
 *
 * They are read through the inspector, from the scope of `process.binding`, so no process needs --expose-internals to
 * boot guests. Nothing is accessed before the first guest boots.
 */
import { UsageError } from "../command/errors.ts";
import { runAs } from "../guards/guards.ts";
import { GUEST_MAJORS, runsGuests } from "./majors.ts";
import { processBinding } from "../guards/originals.ts";
import { type Internal, takeFromScopes } from "../engine/scopes.ts";

export type { Internal };

export type Internals = {
  readonly internalBinding: (name: string) => Internal;
  readonly primordials: Internal;
  /** Loads the real instance of one of Node's modules. Guests share those that use no clock, randomness or I/O. */
  readonly requireBuiltin: (id: string) => Internal;
  /** The source text of Node's library modules, keyed by ID, such as "net" or "internal/timers". */
  readonly natives: { readonly [id: string]: string };
};

const WANTED = ["internalBinding", "primordials", "requireBuiltin"] as const;

let found: Internals | null = null;

/** Returns Node's internals. Throws UsageError on a major version of Node that guests do not support. */
export function internals(): Internals {
  found ??= runAs(null, find);
  return found;
}

function find(): Internals {
  const { node } = process.versions;
  if (!runsGuests(node))
    throw new UsageError(
      `Guests run on Node ${GUEST_MAJORS.join(", ")}, and this is Node ${node}. Start the same command with one of them.`,
    );
  const parts = takeFromScopes(processBinding, WANTED);
  const missing = WANTED.filter((name) => parts[name] === undefined);
  if (missing.length > 0) throw new Error(`Node ${node} keeps no ${missing.join(", ")} where guests look for it.`);
  const { internalBinding, primordials, requireBuiltin } = parts as Omit<Internals, "natives">;
  return { internalBinding, primordials, requireBuiltin, natives: internalBinding("builtins")["natives"] };
}
