import fc from "fast-check";
import { expect, test } from "vitest";
import { commandsOf } from "./psql.ts";

test("quoted text never ends a statement, begins a meta-command or names a variable", () => {
  const text = fc.array(fc.constantFrom(..."; ' \" \\q \n -- /* ( :a $$".split(" "))).map((all) => all.join(""));
  const quotings = fc.constantFrom(
    (each) => `'${each.replaceAll("'", "''")}'`,
    (each) => `"${each.replaceAll('"', '""')}"`,
    (each) => `E'${each.replace(/['\\]/g, "\\$&")}'`,
    (each) => `$x$${each}$x$`,
  );
  const holds = (pairs, rest) => {
    const statements = pairs.map(([each, quote]) => `SELECT ${quote(each)}`);
    const commands = [...commandsOf([...statements, rest].join(";\n"), new Map([["a", "b"]]))];
    expect(commands.slice(0, pairs.length).map(({ sql }) => sql)).toEqual(statements);
  };
  fc.assert(fc.property(fc.array(fc.tuple(text, quotings)), text, holds), { seed: 1 });
});
