import { spawnSync } from "node:child_process";
import { expect, test } from "vitest";
import { temporaryFolder } from "../cli/seedbed.ts";
import { repository } from "../docs/pages.ts";
import { plainEnv } from "../package/pack.ts";
import { LONG_TIMEOUT_MS } from "../timeout.ts";

test("the servers upgrade from the previous release under faults", () => {
  const flags = ["--workers", "1", "--out", temporaryFolder()];
  const options = { cwd: repository, env: plainEnv(), encoding: "utf8", timeout: LONG_TIMEOUT_MS } as const;
  const { status, stdout, stderr } = spawnSync(".ci/upgrades", flags, options);
  expect(status, `${stdout}\n${stderr}`).toBe(0);
});
