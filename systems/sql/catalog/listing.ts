/** Lists the tables, enum types, sequences and schemas in a statement's snapshot, without taking locks. */
import { textOfBytes } from "../../kit/byte-string.ts";
import type { Execution } from "../execution.ts";
import { RELATIONS, SCHEMAS } from "../storage/keys.ts";
import type { SqlType } from "../types/index.ts";
import { freeSequence, type LocatedSequence, sequencesOf } from "./sequences.ts";
import type { Table } from "./table.ts";

export type Listing = { readonly tables: Table[]; readonly enums: SqlType[]; readonly sequences: LocatedSequence[] };

export async function listRelations({ reader, tables: { database, databaseName } }: Execution): Promise<Listing> {
  if (databaseName !== null) await databaseName.check();
  const all: Listing = { tables: [], enums: [], sequences: [] };
  for await (const page of reader.pages({ prefix: RELATIONS })) {
    for (const { key, value } of page) {
      const { table, type, definition } = database.relationOf(key, value);
      if (type) all.enums.push(type);
      if (table) all.tables.push(table);
      if (table) all.sequences.push(...sequencesOf(table));
      if (!("sequence" in definition)) continue;
      all.sequences.push(
        freeSequence(textOfBytes(key.slice(RELATIONS.length, key.indexOf("\0"))), definition.sequence),
      );
    }
  }
  return all;
}

export async function listTables(execution: Execution): Promise<Table[]> {
  return (await listRelations(execution)).tables;
}

export async function listSchemas({ reader }: Execution): Promise<string[]> {
  const all = ["public"];
  for await (const page of reader.pages({ prefix: SCHEMAS })) {
    all.push(...page.map(({ key }) => textOfBytes(key.slice(SCHEMAS.length))));
  }
  return all;
}
