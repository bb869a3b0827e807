/** Verifies that every index agrees with its table in the statement's snapshot. */
import type { Bytes } from "../../kit/byte-string.ts";
import { listTables } from "../catalog/listing.ts";
import { enumIn, type Table } from "../catalog/table.ts";
import type { Execution } from "../execution.ts";
import type { Catalog } from "../expressions/scope.ts";
import { rootScope } from "../query/root-scope.ts";
import { type BoundIndex, bindTable, describeKey, entryOf } from "./bound-table.ts";
import { scanTable } from "./scan.ts";

/**
 * Returns a catalogue that contains only `table` and its enum types. That suffices for index expressions and CHECK
 * constraints, which use neither other tables nor session functions.
 */
export function catalogOfTable(table: Table): Catalog {
  return { table: () => table, virtualTable: () => null, type: (name) => enumIn(table, name), routine: () => null };
}

/**
 * Checks every index against its table, and returns one message per index and kind of problem. It takes no locks, and
 * its memory use does not depend on the number of rows.
 */
export async function checkIndexes(execution: Execution): Promise<string[]> {
  const problems: string[] = [];
  for (const table of await listTables(execution)) {
    for (const bound of bindTable({ ...table, checks: [] }, rootScope(catalogOfTable(table))).indexes) {
      const found = await checkIndex(execution, table, bound);
      problems.push(...found.map((problem) => `index "${bound.index.name}" of table "${table.name}" ${problem}`));
    }
  }
  return problems;
}

/**
 * Looks up the expected index entry of each row. Extra entries are detected by comparing the number of entries found
 * that way with the index's total.
 */
async function checkIndex(execution: Execution, table: Table, bound: BoundIndex): Promise<string[]> {
  const { reader } = execution;
  const { isClustered, prefix } = bound.index;
  let present = 0;
  let missing = 0;
  let example = "";
  for await (const rows of scanTable(execution, table, null)) {
    const expected = rows.flatMap(({ key, row }) => {
      const suffix = key.slice(table.prefix.length);
      const entry = entryOf(execution, bound, row, suffix);
      return entry === null ? [] : { key: entry.key, suffix, row };
    });
    const keys: Bytes[] = expected.map(({ key }) => key);
    const suffixes = isClustered ? keys.map((key) => key.slice(prefix.length)) : await reader.getMany(keys);
    for (const [at, { suffix, row }] of expected.entries()) {
      if (suffixes[at] === suffix) present += 1;
      else if (missing++ === 0) example = describeKey(execution, bound, row);
    }
  }
  let extra = -present;
  for await (const page of reader.pages({ prefix })) {
    extra += page.length;
    await execution.checkpoint();
  }
  return [
    ...(missing > 0 ? [`has missing entries: ${missing}, such as ${example}`] : []),
    ...(extra > 0 ? [`has entries that match no row: ${extra}`] : []),
  ];
}
