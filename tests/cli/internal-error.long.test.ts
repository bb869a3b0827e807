import * as fs from "node:fs";
import * as path from "node:path";
import { expect, test } from "vitest";
import { EXIT } from "../../runtime/command/errors.ts";
import { seedbed, temporaryFolder } from "./seedbed.ts";

test("an internal error ends the command, although a timer is left", async () => {
  const cwd = temporaryFolder();
  const broken = `import { application } from "seedbed/services";
    export default application({ name: "a", hosts: { api: { entry: "./api.js" } } });
    setInterval(() => {}, 1000);
    Date.now = () => { throw new Error("broken"); };`;
  fs.writeFileSync(path.join(cwd, "a.scenario.mjs"), broken);
  const { code, stderr } = await seedbed(["campaign", "a.scenario.mjs", "--seeds", "1", "--base", "b"], { cwd });
  expect([code, stderr]).toEqual([EXIT.internal, expect.stringContaining("this is a bug in the tool")]);
});
