/** A baseline of an earlier release still compares its kinds of failure, and names the command that renews its costs. */
import * as fs from "node:fs";
import * as path from "node:path";
import { expect, test } from "vitest";
import { inProcess } from "../cli/in-process.ts";
import { temporaryFolder } from "../cli/seedbed.ts";

const cwd = temporaryFolder();
fs.cpSync(path.join(import.meta.dirname, "fixtures/b7a66d2d"), cwd, { recursive: true });

const COMPARING = "--seeds 1..4 -j 1 --run-timeout 5m --cost-limit 1.25";

test("a user's baseline compares its kinds of failure, but not its costs", async () => {
  const line = `campaign correct.scenario.mjs#queue ${COMPARING} --baseline workloads.baseline.json`;
  const { code, stdout } = await inProcess(line.split(" "), { cwd });
  expect(stdout).toContain("kinds of failure against workloads.baseline.json: 0 new");
  expect(stdout).toMatch(/queue was not compared: .* the baseline is from Seedbed 0\.8\.0\. To renew it: /);
  expect(code).toBe(2);
});

test("a baseline of the core is not compared, until the printed command has renewed it", async () => {
  const line = `campaign crdt-sets --no-monitors --no-validate ${COMPARING} --baseline core.baseline.json`;
  const refused = await inProcess(line.split(" "), { cwd });
  expect(refused.stdout).toMatch(/crdt-sets was not compared: .* the baseline is from Seedbed 0\./);
  expect(refused.code).toBe(2);

  const [, renewal] = /To renew it: .*? (campaign .*\.json)/.exec(refused.stdout);
  expect(renewal).toBe(
    "campaign crdt-sets --seeds 1..24 --no-monitors --no-validate --save-baseline core.baseline.json",
  );
  expect((await inProcess(`${renewal} -j 1 --run-timeout 5m`.split(" "), { cwd })).code).toBe(0);
  const compared = await inProcess(line.split(" "), { cwd });
  expect(compared.stdout).toContain("(24 seeds)");
  expect(compared.code).toBe(0);
});
