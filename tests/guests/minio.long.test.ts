/** The S3 of `aws()` against MinIO: the same writes, listings, options and invalid values get the same responses. */
import { execFile, spawn } from "node:child_process";
import * as path from "node:path";
import { promisify } from "node:util";
import { expect, onTestFinished, test } from "vitest";
import { seedbed, temporaryFolder } from "../cli/seedbed.ts";
import { repository } from "../docs/pages.ts";
import { stablePort } from "../ports.ts";
import { has } from "../setup/programs.ts";
import { sweep } from "../sweep.ts";
import { install } from "./install.fixture.ts";

const FOLDER = "tests/guests/backends";
const SEEDS = String(sweep(3, 20));

const responsesIn = (output: string): string[] => output.match(/(?<=response )\[.*/g) ?? [];

async function startMinio(): Promise<string> {
  const address = `127.0.0.1:${await stablePort()}`;
  const home = temporaryFolder();
  const login = { MINIO_ROOT_USER: "testing", MINIO_ROOT_PASSWORD: "not-a-secret" };
  const env = { ...login, HOME: home, MINIO_BROWSER: "off", MINIO_UPDATE: "off" };
  const words = ["server", "--quiet", "--address", address, path.join(home, "data")];
  const server = spawn(process.env["SEEDBED_TEST_MINIO"]!, words, { env, stdio: "ignore" });
  onTestFinished(() => void server.kill("SIGKILL"));
  const isReady = () => fetch(`http://${address}/minio/health/cluster`).then(({ ok }) => ok, String);
  await expect.poll(isReady, { timeout: 120_000, interval: 200 }).toBe(true);
  return `http://${address}`;
}

test.runIf(has("minio"))("random writes, listings, options and invalid values get the responses of MinIO", async () => {
  install(FOLDER);
  const cwd = path.join(repository, FOLDER);
  const env = { SEEDS, ENDPOINT: await startMinio(), AWS_EC2_METADATA_DISABLED: "true", HOME: temporaryFolder() };
  const program = 'import("./s3-commands.mjs").then(({ print }) => print())';
  const real = await promisify(execFile)(process.execPath, ["-e", program], { cwd, env, maxBuffer: 1 << 26 });
  const scenario = path.join(cwd, "s3-commands.scenario.mjs");
  const simulated = await seedbed(["run", scenario, "--seed", "1"], { env: { SEEDS } });
  const [expected, found] = [responsesIn(real.stdout), responsesIn(simulated.stdout + simulated.stderr)];
  for (const status of [200, 206, 304, 400, 404, 412, 416]) expect(real.stdout).toContain(`"status":${status}`);
  for (const [i, line] of expected.entries()) expect(found[i]).toBe(line);
  expect(found).toHaveLength(expected.length);
});
