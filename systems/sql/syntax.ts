/** Helpers for Postgres's parse trees. */
import type { Node } from "libpg-query";
import { UnsupportedError } from "./errors.ts";

/** The name of a node's type, such as "SelectStmt". */
export function kindOf(node: Node): string {
  return Object.keys(node)[0]!;
}

/** The parts of a qualified name. A `*` is returned as such. */
export function namesOf(nodes: readonly Node[] = []): string[] {
  return nodes.map((node) => ("String" in node ? (node.String.sval ?? "") : "*"));
}

/**
 * Refuses a node that has a field outside `handled`, so that no clause is silently ignored. `features` gives the SQL
 * names of fields for the message. The parser leaves out fields that are false, zero or empty, but not enumerations.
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
