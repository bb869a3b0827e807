/** Determines which collections a MongoDB command reads and writes. */
import { EMPTY, type Statement, UNKNOWN, wordsOf } from "../kit/statement.ts";
import type { Document, Value } from "./bson.ts";
import { nameOf } from "./wire.ts";

const READS = wordsOf("find aggregate count distinct killCursors");
const WRITES = wordsOf("insert update delete findAndModify findandmodify");
/** The aggregation stages that use other collections. A command with one of them has unknown effects. */
const OPAQUE = wordsOf("$lookup $graphLookup $unionWith $out $merge $changeStream");

export function mongodbStatement(command: Document): Statement {
  const name = nameOf(command);
  if (name === "commitTransaction") return { ...EMPTY, role: "commit" };
  if (name === "abortTransaction") return { ...EMPTY, role: "rollback" };
  // Report a read of a pseudo-collection. No catalogue lists it, so the statement is later marked unknown.
  if (name === "getMore" || name.startsWith("list")) return { ...EMPTY, reads: [`$${name}`], names: [] };
  const collection = command.get(name);
  if (typeof collection !== "string" || !(READS.has(name) || WRITES.has(name))) return UNKNOWN;
  const places = [collection.toLowerCase()];
  const operators = operatorsIn(command.get("pipeline"));
  return {
    ...EMPTY,
    reads: name === "insert" ? [] : places,
    writes: WRITES.has(name) ? places : [],
    names: operators.includes("$sum") || name === "count" ? ["count"] : [],
    isUnknown: operators.some((each) => OPAQUE.has(each)),
  };
}

function operatorsIn(value: Value | undefined): string[] {
  if (Array.isArray(value)) return value.flatMap(operatorsIn);
  return value instanceof Map ? [...value.keys(), ...[...value.values()].flatMap(operatorsIn)] : [];
}
