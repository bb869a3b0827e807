/** Helpers for Postgres's parse trees. */
import type { DefElem, Node } from "libpg-query";
import { SqlError, UnsupportedError } from "./errors.ts";

/** Returns the name of a parse node's type, such as "SelectStmt". */
export function kindOf(node: Node): string {
  return Object.keys(node)[0]!;
}

/** Returns the parts of a qualified name as strings. A star is returned as "*". */
export function namesOf(nodes: readonly Node[] = []): string[] {
  return nodes.map((node) => ("String" in node ? (node.String.sval ?? "") : "*"));
}

/**
 * Returns all objects in a parse tree, in breadth-first order. It omits the tables listed in a locking clause, because
 * they only repeat names from FROM.
 */
export function nodesOf(tree: object): object[] {
  const nodes = [tree];
  for (const node of nodes) {
    for (const [field, value] of Object.entries(node))
      if (typeof value === "object" && value !== null && field !== "lockedRels") nodes.push(value);
  }
  return nodes;
}

/**
 * Converts a list of option nodes to a map by name. Throws for a duplicate option, or one that is not in the
 * space-separated list `known`.
 */
export function optionsOf(what: string, nodes: readonly Node[], known: string): Map<string, Node | undefined> {
  const all = nodes.map((node) => (node as { DefElem: DefElem }).DefElem);
  const other = all.find(({ defname }) => !known.split(" ").includes(defname!));
  if (other !== undefined) throw new UnsupportedError(`the ${what} ${other.defname!.toUpperCase()}`);
  const options = new Map(all.map(({ defname, arg }) => [defname!, arg]));
  if (options.size < all.length) throw new SqlError("42601", "conflicting or redundant options");
  return options;
}

/** Returns the value of a statement's option as text. An option without a value gives "true". */
export function textOfOption(value: Node | undefined): string {
  if (value === undefined) return "true";
  if ("Integer" in value) return String(value.Integer.ival ?? 0);
  if ("Boolean" in value) return String(value.Boolean.boolval ?? false);
  return "Float" in value ? value.Float.fval! : namesOf([value])[0]!;
}

export function isOptionOn(options: ReadonlyMap<string, Node | undefined>, name: string): boolean {
  const text = options.has(name) ? textOfOption(options.get(name)) : "off";
  if (/^(true|on|1|false|off|0)$/i.test(text)) return /^(true|on|1)$/i.test(text);
  throw new SqlError("42601", `${name} requires a Boolean value`);
}

/**
 * Throws UnsupportedError if a parse node has a field that is not in `handled`, so that no clause is silently ignored.
 * `features` maps field names to their SQL names for the message. The parser omits fields that are false, zero or
 * empty, but always includes enum fields.
 */
export function refuseOtherFields(
  what: string,
  node: object,
  handled: readonly string[],
  features: { readonly [field: string]: string } = {},
): void {
  const other = Object.keys(node).find((field) => field !== "location" && !handled.includes(field));
  if (other !== undefined) throw new UnsupportedError(features[other] ?? `${what} with ${other}`);
}
