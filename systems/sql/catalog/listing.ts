/** The tables and schemas in a statement's snapshot. It takes no locks. */
import { textOfBytes } from "../../kit/byte-string.ts";
import type { Execution } from "../execution.ts";
import { RELATIONS, SCHEMAS } from "../storage/keys.ts";
import type { Table } from "./table.ts";

export async function listTables({ reader, tables }: Execution): Promise<Table[]> {
  const all: Table[] = [];
  for await (const page of reader.pages({ prefix: RELATIONS })) {
    all.push(...page.flatMap(({ key, value }) => tables.database.relationOf(key, value).table ?? []));
  }
  return all;
}

export async function listSchemas({ reader }: Execution): Promise<string[]> {
  const all = ["public"];
  for await (const page of reader.pages({ prefix: SCHEMAS })) {
    all.push(...page.map(({ key }) => textOfBytes(key.slice(SCHEMAS.length))));
  }
  return all;
}
