/**
 * Speeds up code that adds many methods to a class. V8 copies all of a prototype's descriptors for each added method,
 * so a client with 800 commands spends 40 ms per boot on that. It takes under 1 ms if the prototype is in dictionary
 * mode first.
 */
import { createRequire } from "node:module";

/**
 * The helper that replaces `X.prototype`. With its parentheses it is as long as `.prototype`, which preserves column
 * numbers.
 */
export const PROTOTYPE_NAME = "$rototyp";

/** Matches `X.prototype` in a statement of the form `X.prototype[name] = ...`. */
const ADDITION = /(?<=^[ \t]*)([A-Z]\w*)\.prototype(?=\[[a-z][^\]\n]*\] = )/gm;
const SCRATCH = [Symbol(), Symbol()];

export function withQuickPrototypes(code: string): string {
  if (!code.includes(".prototype[") || code.search(ADDITION) < 0 || !/\bclass [A-Z]/.test(code)) return code;
  const lex = createRequire(import.meta.url)("js-tokens") as typeof import("js-tokens");
  // Record where identifiers start, so that matching text inside a string or comment is left unchanged.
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

/**
 * Returns `owner.prototype`, switched to V8's dictionary mode. Deleting any property but the last one causes that
 * switch.
 */
export function prototypeToFill(owner: { readonly prototype: object }): object {
  const { prototype } = owner;
  if (Object(prototype) !== prototype || prepared.has(prototype)) return prototype;
  prepared.add(prototype);
  for (const key of SCRATCH) Reflect.defineProperty(prototype, key, { configurable: true });
  for (const key of SCRATCH) Reflect.deleteProperty(prototype, key);
  return prototype;
}
