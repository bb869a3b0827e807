/** The options of `aws()` that MinIO cannot check, resumed uploads, and what happens to an option that is not simulated. */
import * as path from "node:path";
import { beforeAll, expect, test } from "vitest";
import { seedbed, temporaryFolder } from "../cli/seedbed.ts";
import { repository } from "../docs/pages.ts";
import { install } from "./install.fixture.ts";

const FOLDER = "tests/guests/backends";
const FILE = path.join(repository, FOLDER, "options.scenario.mjs");
const OPTION = "the header x-amz-object-lock-mode in S3";

beforeAll(() => install(FOLDER));

async function outputOf(...words: string[]) {
  const { code, stdout, stderr } = await seedbed(words, { cwd: temporaryFolder() });
  return { code, output: stdout + stderr };
}

const campaign = (name: string, ...words: string[]) =>
  outputOf("campaign", `${FILE}#${name}`, "--base", "a", "--workers", "1", ...words);

test.each([
  ["SQS obeys its options, and rejects invalid calls", "sqs", 11],
  ["tus completes an interrupted upload, and listings of uploads have pages", "uploads", 2],
  ["a copied part has a checksum, and only a composite checksum needs those of the parts", "checksums", 1],
])("%s", async (_, name, count) => {
  const { output } = await outputOf("run", `${FILE}#${name}`, "--seed", "1");
  expect(output.match(/check \w+: passed/g), output).toHaveLength(count);
});

test("an option that is not simulated is refused, and the campaign stops", async () => {
  const { code, output } = await campaign("ignored", "--seeds", "200");
  expect([code, output]).toEqual([2, expect.stringContaining("stopped after 5 runs that a server refused")]);
  expect(output).toContain(`Seedbed cannot simulate ${OPTION}`);
  expect(output).not.toContain("untested:");
});

test.each([
  ["creating", "created after QueueDoesNotExist, created after NotFound"],
  ["provisioned", "found, found"],
])("a name is missing only for a program that then creates it: %s", async (name, expected) => {
  expect((await outputOf("run", `${FILE}#${name}`, "--seed", "1")).output).toContain(`lookups: ${expected}`);
});
