/** What the checker's API does not say about a symbol, read from its declaration. */
import { ModifierFlags, type Node } from "typescript/unstable/ast";
import type * as ts from "typescript/unstable/sync";

/** The fields of declarations that are read here; each kind of node has only some of them. */
export type Declaration = Node & {
  readonly modifierFlags?: number;
  readonly questionToken?: Node;
  readonly initializer?: Node;
  readonly dotDotDotToken?: Node;
  readonly defaultType?: Node;
  readonly typeParameters?: readonly Declaration[];
  readonly name?: Node;
};

export function byName(symbols: readonly ts.Symbol[]): readonly ts.Symbol[] {
  return symbols.toSorted((x, y) => (x.name < y.name ? -1 : 1));
}

export function declarationOf(symbol: ts.Symbol): Declaration | undefined {
  return symbol.declarations[0]?.resolve();
}

export function isForeign(symbol: ts.Symbol): boolean {
  return symbol.declarations.some((handle) => /\/node_modules\/|^bundled:/.test(handle.path));
}

export function isRequired(parameter: Declaration | undefined): boolean {
  return (parameter?.questionToken ?? parameter?.initializer ?? parameter?.dotDotDotToken) === undefined;
}

export function isPrivate(symbol: ts.Symbol): boolean {
  return symbol.name.includes("#") || (!isForeign(symbol) && hasPrivateModifier(declarationOf(symbol)));
}

/** True for a field that only Seedbed sets. It is not in the manual, so it and its types may change. */
export function isInternal(symbol: ts.Symbol): boolean {
  const node = isForeign(symbol) ? undefined : declarationOf(symbol);
  return node?.getFullText().slice(0, node.getLeadingTriviaWidth()).includes("@internal") === true;
}

export function hasPrivateModifier(node: Declaration | undefined): boolean {
  return ((node?.modifierFlags ?? 0) & ModifierFlags.Private) !== 0;
}

/** `export type { A }` and `export { type A }` export no value, even if A is a class. */
export function isTypeOnly(exported: ts.Symbol): boolean {
  const specifier = declarationOf(exported);
  const nodes = [specifier, specifier?.parent?.parent] as ({ readonly isTypeOnly?: boolean } | undefined)[];
  return nodes.some((node) => node?.isTypeOnly === true);
}
