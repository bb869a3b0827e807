/** Helpers for the tests of queries. */
import { expect } from "vitest";
import type { Sql } from "../sql.fixture.ts";

/** A statement, and its rows as "a,b; c,d" or its SQLSTATE as "error 42601". */
type Case = readonly [statement: string, expected: string];

export async function outcomeOf(sql: Sql, statement: string): Promise<string> {
  try {
    return (await sql(statement)).map((row) => row.map(String).join()).join("; ");
  } catch (error) {
    return `error ${(error as { code?: string }).code ?? error}`;
  }
}

export async function expectCases(sql: Sql, cases: readonly Case[]): Promise<void> {
  const found: Case[] = [];
  for (const [statement] of cases) found.push([statement, await outcomeOf(sql, statement)]);
  expect(found).toEqual(cases);
}
