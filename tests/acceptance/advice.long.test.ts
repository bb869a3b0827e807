/** A feature without a usable version of its package prints an install command, and works once that has been run. */
import { afterAll, beforeAll, expect, test } from "vitest";
import { addFixtures, DASHBOARD, FEATURES } from "./features.ts";
import { installArguments, NPM_INSTALL, Project, untypedTarball } from "./project.ts";

const OWN_VERSIONS = {
  "@electric-sql/pglite": "0.3.16",
  "fast-check": "2.25.0",
  ioredis: "4.28.5",
  pg: "8.23.1",
  react: "17.0.2",
};

const project = Project.create({ dependencies: OWN_VERSIONS });
beforeAll(async () => {
  await project.expect(`${NPM_INSTALL} --ignore-scripts ${untypedTarball()}`);
  addFixtures(project);
});
afterAll(() => project.remove());

/** Runs the install command of a message without a lock file: its ranges must work with their newest versions. */
function follow(message: string): Promise<string> {
  return project.expect(
    `npm install ${installArguments(message)} --ignore-scripts --prefer-offline --no-audit --no-fund`,
  );
}

test("a built-in guest scenario without its packages is one usage error, and no run is counted", async () => {
  for (const command of ["campaign guest-socket-io", "run guest-socket-io --seed 1"])
    expect(await project.expect(`seedbed ${command}`, 64)).toMatch(
      /^seedbed: guest-socket-io needs .* Run: npm install --save-dev socket.io@\S+ socket.io-client@\S+\n$/,
    );
  expect(await project.expect("seedbed campaign 'guest-*' --all", 64)).toMatch(
    /^seedbed: This campaign needs .*aedes.*\n$/,
  );
  expect(project.has(".seedbed/runs")).toBe(false);
});

test("mutate names the packages that it needs", async () => {
  await follow(await project.expect("seedbed mutate register.scenario.mjs --files register.scenario.mjs", 64));
  await FEATURES.mutate(project);
});

test("postgres() uses a second PGlite under an alias", async () => {
  project.write({ "start.mjs": 'import { postgres } from "seedbed/guests"; postgres({ engine: "pglite" });' });
  const message = await project.expect("node start.mjs", 1);
  expect(message).toContain("(found 0.3.16)");
  await follow(message);
  await FEATURES.postgres(project);
});

test("the queue uses a second ioredis from a separate directory, and so do built-in guests", async () => {
  const message = await project.expect("seedbed work --queue redis://127.0.0.1:1", 64);
  expect(message).toMatch(/bullmq \(not installed\), ioredis .* \(found 4\.28\.5\)/);
  await follow(message);
  await FEATURES.queue(project);
  await FEATURES.builtInGuest(project);
});

test("the dashboard uses a second React from that directory", async () => {
  const message = await project.expect(DASHBOARD, 64);
  expect(message).toContain("(found 17.0.2)");
  await follow(message);
  await FEATURES.dashboard(project);
});

test("--coverage names all its packages in one command", async () => {
  await follow(await project.expect("seedbed campaign kv --coverage", 64));
  await FEATURES.coverage(project);
});

test("entry points that must share the project's copy refuse it by name", async () => {
  const load = (name: string): Promise<string> => project.expect(`node -e 'import("seedbed/${name}")'`, 1);
  expect(await load("fast-check")).toMatch(/needs fast-check .* \(found 2\.25\.0\)\. To keep this version, /);
  expect(await load("vitest")).toContain("needs vitest (not installed). Run: npm install --save-dev vitest@");
});

test("the project still has its own versions", () => {
  for (const [name, version] of Object.entries(OWN_VERSIONS))
    expect(JSON.parse(project.read(`node_modules/${name}/package.json`))).toMatchObject({ name, version });
});
