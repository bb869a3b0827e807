/** Obtains Node's internals through the inspector, so that no process has to be started with --expose-internals. */
import { Session } from "node:inspector";
import { runAs } from "../guards/kit.ts";

/** One of Node's native bindings or internal modules, as an untyped object. */
// biome-ignore lint/suspicious/noExplicitAny: Node's internals have no types, and each use names what it takes
export type Internal = { [name: string]: any };

export type NodeParts = Readonly<Record<"internalBinding" | "requireBuiltin", (name: string) => Internal>>;

type Property = { readonly name: string; readonly value?: { readonly objectId?: string } };
type Properties = { readonly result: readonly Property[]; readonly internalProperties?: readonly Property[] };

/** Name of a temporary global through which values pass between the inspector and this file. */
const BRIDGE_KEY = "seedbed internals";

/**
 * Returns the variables with the given names from the closure of the function `from`. Finds only objects and functions.
 */
export function takeFromScopes(from: unknown, names: readonly string[]): { [name: string]: unknown } {
  const session = runAs(null, () => new Session());
  session.connect();
  const taken: { [name: string]: unknown } = {};
  const bridge = { from, take: (name: string, value: unknown) => (taken[name] = value) };
  Object.defineProperty(globalThis, BRIDGE_KEY, { configurable: true, value: bridge });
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
    const expression = `globalThis[${JSON.stringify(BRIDGE_KEY)}].from`;
    const { result } = post<{ result: { objectId: string } }>("Runtime.evaluate", { expression });
    const scopes = propertiesOf(result.objectId).internalProperties?.find(({ name }) => name === "[[Scopes]]");
    for (const scope of propertiesOf(scopes!.value!.objectId!).result)
      for (const { name, value } of propertiesOf(scope.value!.objectId!).result) {
        if (!names.includes(name) || name in taken || value?.objectId === undefined) continue;
        const functionDeclaration = `function (name) { globalThis[${JSON.stringify(BRIDGE_KEY)}].take(name, this); }`;
        const args = [{ value: name }];
        post("Runtime.callFunctionOn", { objectId: value.objectId, functionDeclaration, arguments: args });
      }
  } finally {
    delete (globalThis as { [key: string]: unknown })[BRIDGE_KEY];
    session.disconnect();
  }
  return taken;
}
