/** `try` on Seedbed's SQL engine, in a project that has no PGlite until the last test. */
import { afterAll, beforeAll, expect, test } from "vitest";
import { exampleFiles } from "../docs/pages.ts";
import { Project } from "./project.ts";

const TRY = "seedbed try --base bank --workers 1";

const project = Project.create();
beforeAll(() => project.addSeedbed("services"));
afterAll(() => project.remove());

/** A copy of examples/bank, with one change to its server. */
function bank(name: string, text = "", replacement = ""): Project {
  const files = exampleFiles("bank");
  expect(files["server.js"]).toContain(text);
  const folder = project.at(name);
  folder.write({ ...files, "server.js": files["server.js"]!.replace(text, replacement) });
  return folder;
}

test("try finds a lost update without an invariant, and shows the statements of both transactions", async () => {
  const folder = bank("wrong");
  expect(await folder.expect(TRY, 1)).toMatch(/Postgres is Seedbed's SQL engine.*a lost update in accounts/s);
  const campaign =
    "seedbed campaign bank.scenario.mjs --episodes skip --seeds 5 --strategy swarm --base bank --bail --shrink-attempts 60";
  await folder.expect(`${campaign} --workers 1`, 1);
  const explain = "seedbed explain .seedbed/runs/latest/failures/*/shrunk.json --workers 1";
  const output = (await folder.expect(explain, 1)).replace(/\s+/g, " ");
  expect(output).toContain("no-lost-update fails: a committed change of accounts.balance was overwritten");
  // The second wording is for a run that shrinking has not finished.
  expect(output).toMatch(/Fails without any injected fault|This run needs no fault/);
  const steps = [
    String.raw`B: api to db: select .*? at \S*server\.js:8\b.*?<- B reads the old value`,
    String.raw`A: api to db: update .*? at \S*server\.js:10\b.*?<- this update is lost`,
    "A: api to db: COMMIT",
    "B: api to db: COMMIT",
  ];
  // The read and the lost update both precede A's commit. Their own order depends on how far shrinking got.
  for (const first of steps.slice(0, 2)) expect(output).toMatch(new RegExp([first, ...steps.slice(2)].join(".*")));
  expect(output).toMatch(/B: api to db: update .*? at \S*server\.js:10\b.*?<- overwrites A's update/);
});

test("with FOR UPDATE it holds", async () => {
  const folder = bank("fixed", ".first()", ".forUpdate().first()");
  expect(await folder.expect(`${TRY} --seeds 3 --setup schema.sql`)).toContain("3 runs: none failed\n");
});

test("a statement that the engine refuses in a run restarts try on PGlite, though the program ignores the error", async () => {
  // The probe sends fewer requests.
  const late = `if ((globalThis.count = (globalThis.count ?? 0) + 1) === 12)
    await db.raw("SELECT to_tsvector('a')").catch(() => {});`;
  const folder = bank("late", "  await db.transaction", `  ${late}\n  await db.transaction`);
  const command = `${TRY} --seeds 1 --setup schema.sql`;
  const missing = await folder.expect(command, 64);
  expect(missing).toMatch(
    /does not support .*to_tsvector.*\nA real Postgres can serve it.*\nThe fallback to PGlite needs @electric-sql\/pglite/,
  );
  await project.follow(missing, "pglite");
  const output = await folder.expect(command, 2);
  expect(output).toMatch(
    /starting again with PGlite\n.*Postgres is PGlite, because .*to_tsvector.*never overlap.*unknown.*PGlite/s,
  );
  expect(folder.read("bank.scenario.mjs")).toContain('engine: "pglite"');
});
