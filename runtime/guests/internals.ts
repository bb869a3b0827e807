/**
 * What Node's own library is built on: its sources, its bindings to native code, and the copies of the language's
 * functions that it keeps for itself.
 *
 * They are taken through the inspector, from the scope of `process.binding`: so any process can boot guests, and none
 * has to be started with --expose-internals. Nothing is touched before the first guest boots.
 */
import { Session } from "node:inspector";
import { UsageError } from "../errors.ts";
import { runAs } from "../guards.ts";
import { GUEST_MAJORS, runsGuests } from "./majors.ts";
import { processBinding } from "../guards/originals.ts";

/** A binding, or an internal module: functions and numbers by name. */
// biome-ignore lint/suspicious/noExplicitAny: Node's internals have no types, and each use names what it takes
export type Internal = { [name: string]: any };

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

type Property = { readonly name: string; readonly value?: { readonly objectId?: string } };
type Properties = { readonly result: readonly Property[]; readonly internalProperties?: readonly Property[] };

/** Where values pass between the inspector and this file. */
const DOOR = "seedbed internals";

/** The named variables that a function closes over. */
function takeFromScopes(from: unknown, names: readonly string[]): { [name: string]: unknown } {
  const session = new Session();
  session.connect();
  const taken: { [name: string]: unknown } = {};
  const door = { from, take: (name: string, value: unknown) => (taken[name] = value) };
  Object.defineProperty(globalThis, DOOR, { configurable: true, value: door });
  const post = <T>(method: string, params: object): T => {
    let answer: unknown;
    session.post(method, params, (error, result) => {
      if (error !== null) throw new Error(`${method}: ${error.message}`);
      answer = result;
    });
    return answer as T;
  };
  const propertiesOf = (objectId: string): Properties =>
    post("Runtime.getProperties", { objectId, ownProperties: true });
  try {
    const expression = `globalThis[${JSON.stringify(DOOR)}].from`;
    const { result } = post<{ result: { objectId: string } }>("Runtime.evaluate", { expression });
    const scopes = propertiesOf(result.objectId).internalProperties?.find(({ name }) => name === "[[Scopes]]");
    for (const scope of propertiesOf(scopes!.value!.objectId!).result)
      for (const { name, value } of propertiesOf(scope.value!.objectId!).result) {
        if (!names.includes(name) || name in taken || value?.objectId === undefined) continue;
        const functionDeclaration = `function (name) { globalThis[${JSON.stringify(DOOR)}].take(name, this); }`;
        const args = [{ value: name }];
        post("Runtime.callFunctionOn", { objectId: value.objectId, functionDeclaration, arguments: args });
      }
  } finally {
    delete (globalThis as { [key: string]: unknown })[DOOR];
    session.disconnect();
  }
  return taken;
}
