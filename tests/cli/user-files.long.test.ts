/** The command line reads a user's test as it is written. */
import * as fs from "node:fs";
import * as path from "node:path";
import { afterAll, expect, test } from "vitest";
import { seedbed, temporaryFolder } from "./seedbed.ts";

const cwd = temporaryFolder();
afterAll(() => fs.rmSync(cwd, { recursive: true }));

fs.writeFileSync(
  path.join(cwd, "store.scenario.ts"),
  `import { keyValue } from "seedbed/workloads";

const arrow = (): null => null;
class Holder {
  static readonly one = new Holder();
  field = (): null => null;
}
const names = [arrow, Holder, Holder.one.field, { method: (): null => null }.method].map(({ name }) => name);

export default keyValue({
  name: "store",
  title: names.join(),
  server: () => {},
  participant: () => ({ read: arrow, write: arrow }),
  durable: true,
});`,
);

test("functions in TypeScript have their names, and list shows the crashes that durable adds", async () => {
  const { stdout } = await seedbed(["list", "store.scenario.ts", "--json"], { cwd });
  const [{ title, faults, patterns }] = JSON.parse(stdout).scenarios;
  expect(title).toBe("arrow,Holder,field,method");
  expect(faults).toContain("kill");
  expect(patterns).toEqual([...new Set(patterns)]);
});
