/**
 * V8 copies all descriptors of a class's prototype for each method that is added to it. A client that adds a method for
 * each of 800 commands takes 40 ms of every boot for that, and under one if the prototype is a dictionary by then.
 */
import { createRequire } from "node:module";

/** With its parentheses, as long as `.prototype`, so that columns stay as they are. */
export const PROTOTYPE_NAME = "$rototyp";

/** A statement that adds a method under a computed name. */
const ADDITION = /(?<=^[ \t]*)([A-Z]\w*)\.prototype(?=\[[a-z][^\]\n]*\] = )/gm;
const SCRATCH = [Symbol(), Symbol()];

export function withQuickPrototypes(code: string): string {
  if (!code.includes(".prototype[") || code.search(ADDITION) < 0 || !/\bclass [A-Z]/.test(code)) return code;
  const lex = createRequire(import.meta.url)("js-tokens") as typeof import("js-tokens");
  // The same text in a string or a comment stays.
  const names = new Set<number>();
  let at = 0;
  for (const { type, value } of lex(code)) {
    if (type === "IdentifierName") names.add(at);
    at += value.length;
  }
  return code.replace(ADDITION, (text, owner: string, index: number) =>
    names.has(index) && code.includes(`class ${owner}`) ? `${PROTOTYPE_NAME}(${owner})` : text,
  );
}

const prepared = new WeakSet<object>();

/** Returns `owner.prototype`. To delete any property but the last turns an object into a dictionary. */
export function prototypeToFill(owner: { readonly prototype: object }): object {
  const { prototype } = owner;
  if (Object(prototype) !== prototype || prepared.has(prototype)) return prototype;
  prepared.add(prototype);
  for (const key of SCRATCH) Reflect.defineProperty(prototype, key, { configurable: true });
  for (const key of SCRATCH) Reflect.deleteProperty(prototype, key);
  return prototype;
}
