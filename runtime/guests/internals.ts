/**
 * What Node's own library is built on: its sources, its bindings to native code, and the copies of the language's
 * functions that it keeps for itself.
 *
 * They are taken through the inspector, from the scope of `process.binding`: so any process can boot guests, and none
 * has to be started with --expose-internals. Nothing is touched before the first guest boots.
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
  /** Modules that all guests share: those without time, chance or outside. */
  readonly requireBuiltin: (id: string) => Internal;
  /** The sources of the library, by id ("net", "internal/timers"). */
  readonly natives: { readonly [id: string]: string };
};

const WANTED = ["internalBinding", "primordials", "requireBuiltin"] as const;

let found: Internals | null = null;

/** Throws UsageError on a major of Node that guests do not run on yet. */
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
