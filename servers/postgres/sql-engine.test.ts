import { expect, test } from "vitest";
import { run } from "../../run/execute.ts";
import { scenario } from "../../run/scenario.ts";
import { reporting } from "./sql-engine.ts";

const BUG = "failed, which is a bug in Seedbed:";

test.each([
  [
    "has reached a limit: row is too big (in: INSERT)",
    (host) => host.observe("sql.refused", () => ({ kind: "limit", feature: "row is too big", sql: "INSERT" })),
  ],
  [
    `${BUG} x is undefined (in: SELECT 1)`,
    (host) => host.observe("sql.internal", () => ({ message: "x is undefined", sql: "SELECT\n1" })),
  ],
  [
    `${BUG} Error: lost`,
    (host) => {
      host.onUncaught(() => false);
      throw new Error("lost");
    },
  ],
])("the run is unknown, and not the program's failure, if the engine %s", async (cause, engine) => {
  const subject = scenario({
    name: "engine",
    title: "a server that cannot serve",
    nodeNames: ["db"],
    node: () => (host) => engine(reporting(host)),
    client: () => ({ invoke: async () => ({ type: "ok" }) }),
    operations: () => [],
    faults: { kinds: [] },
    checks: [{ name: "none", check: () => ({ kind: "valid", checker: "none", operations: 1 }) }],
  });
  const { verdict, properties } = await run(subject, { seed: "1" });
  expect(verdict).toBe("unknown");
  expect(properties).toMatchObject([{ name: "sql-engine", reason: expect.stringContaining(`SQL engine ${cause}\n`) }]);
});
