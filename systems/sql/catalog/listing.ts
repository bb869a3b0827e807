/** The tables, types, sequences and schemas in a statement's snapshot. It takes no locks. */
import { textOfBytes } from "../../kit/byte-string.ts";
import type { Execution } from "../execution.ts";
import { RELATIONS, SCHEMAS } from "../storage/keys.ts";
import type { SqlType } from "../types/index.ts";
import type { Relation } from "./database.ts";
import { freeSequence, type Located, sequencesOf } from "./sequences.ts";
import type { Table } from "./table.ts";

async function list<Item>({ reader, tables }: Execution, pick: (relation: Relation, key: string) => Item | Item[]) {
  const all: Item[] = [];
  for await (const page of reader.pages({ prefix: RELATIONS })) {
    all.push(...page.flatMap(({ key, value }) => pick(tables.database.relationOf(key, value), key)));
  }
  return all;
}

export function listTables(execution: Execution): Promise<Table[]> {
  return list<Table>(execution, ({ table }) => table ?? []);
}

export function listEnumTypes(execution: Execution): Promise<SqlType[]> {
  return list<SqlType>(execution, ({ type }) => type ?? []);
}

export function listSequences(execution: Execution): Promise<Located[]> {
  return list<Located>(execution, ({ table, definition }, key) => {
    if (!("sequence" in definition)) return table === null ? [] : sequencesOf(table);
    return freeSequence(textOfBytes(key.slice(RELATIONS.length, key.indexOf("\0"))), definition.sequence);
  });
}

export async function listSchemas({ reader }: Execution): Promise<string[]> {
  const all = ["public"];
  for await (const page of reader.pages({ prefix: SCHEMAS })) {
    all.push(...page.map(({ key }) => textOfBytes(key.slice(SCHEMAS.length))));
  }
  return all;
}
