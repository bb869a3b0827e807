import * as fs from "node:fs";
import * as path from "node:path";
import { beforeAll, expect, onTestFinished, test } from "vitest";
import { folderWith } from "../../services/project/project.fixture.ts";
import { readFlows } from "../../services/flows/file.ts";
import { seedbed } from "../cli/seedbed.ts";
import { repository } from "../docs/pages.ts";
import { install } from "./install.fixture.ts";

const VITEST = [path.join(repository, "node_modules/vitest/vitest.mjs"), "run", "--globals"];

beforeAll(() => install("tests/guests"));

test.each([
  ["node:test", ["--test", "a.test.mjs"], 'import { test } from "node:test";'],
  ["vitest in processes", VITEST, ""],
  ["vitest in threads", [...VITEST, "--pool", "threads"], ""],
])("record sees fastify.inject and Hono's app.request under %s", async (_, words, head) => {
  const cwd = folderWith({
    "package.json": { name: "app" },
    "requests.mjs": fs.readFileSync(new URL("./programs/recorded/requests.mjs", import.meta.url)),
    "a.test.mjs": `${head}\nimport { sendRequests } from "./requests.mjs";\ntest("requests", { timeout: 200_000 }, () => sendRequests());`,
  });
  onTestFinished(() => fs.rmSync(cwd, { recursive: true }));
  fs.symlinkSync(path.join(repository, "tests/guests/node_modules"), path.join(cwd, "node_modules"));
  const { code, stdout, stderr } = await seedbed(["record", "--", "node", ...words], { cwd });
  expect(code, stdout + stderr).toBe(0);
  expect(readFlows(path.join(cwd, "app.flows.json")).map(({ steps }) => steps)).toEqual(
    ["imported", "injected", "required"].map((name) => [
      { name, request: `POST /${name}`, body: { text: "a" }, status: 200 },
      { request: `DELETE /${name}/{{${name}.body.id}}`, status: 200 },
    ]),
  );
});
