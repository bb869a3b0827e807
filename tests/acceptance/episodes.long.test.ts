/** Plain `try` finds a bug of each kind without an invariant, and the fixed twins hold. */
import { expect, test } from "vitest";
import { readPage } from "../docs/pages.ts";
import { lazyProject } from "./project.ts";

const TRY = "seedbed try --seeds 1 --base episodes --workers 1";

const withServices = lazyProject("services");
const withLibraries = lazyProject("episodes");

function service(project, name, hasSchema = false) {
  const folder = project.at(name);
  folder.write({
    "package.json": JSON.stringify({ name, main: `${name}.cjs` }),
    [`${name}.cjs`]: readPage(`tests/acceptance/episodes/${name}.cjs`),
    ...(hasSchema && { "schema.sql": readPage("tests/acceptance/episodes/schema.sql") }),
  });
  return folder;
}

const acceptedBy = (output) => [...output.matchAll(/accept: \["(.*)"\]/g)].map(([, entry]) => entry).sort();

function edit(folder, file, text, replacement) {
  expect(folder.read(file)).toContain(text);
  folder.write({ [file]: folder.read(file).replace(text, replacement) });
}

test("each check finds its bug behind the login, once, and none in the twin", async () => {
  const folder = service(await withServices(), "shop", true);
  const output = await folder.expect(`${TRY} --env FIXED=0`, 1);
  expect(acceptedBy(output)).toEqual([
    "acknowledged-survives: POST /reviews in reviews",
    "all-or-nothing: POST /orders",
    "as-if-serial: a lost update of POST /deposits in users",
    "as-if-serial: duplicate rows in users",
    "no-new-errors: POST /tags violates a unique constraint",
    "releases-resources: the pool after a failed BEGIN",
    "safe-to-retry: PUT /products/:id/star",
  ]);
  expect(output).toMatch(
    /A: \S*shop\.cjs:\d+.* SELECT id FROM users .*\n {2}B: .*SELECT id .*\n {2}B: .*INSERT .*\n {2}A: .*INSERT/,
  );
  expect(output).toMatch(/found:\n +users id=\d+: balance 0 -> 1\n {2}A then B:\n +users id=\d+: balance 0 -> 2\n/);
  expect(output).toMatch(/episodes: 7 findings; covered (?:all )?\d+ schedules of 7 write routes/);
  expect(folder.read(".seedbed/runs/latest/junit.xml")).toContain("duplicate rows in users");
  expect(folder.has(/^report: (.*)/m.exec(output)[1])).toBe(true);

  const [, repro] = /duplicate rows in users.*?replay: npx seedbed replay (\S+)/s.exec(
    output.slice(output.indexOf("as-if-serial:")),
  );
  const shrunk = /\S*shrunk\.json/.exec(await folder.expect(`seedbed shrink ${repro} --workers 1`, 1))[0];
  expect(JSON.parse(folder.read(shrunk)).input.workload).toMatchObject([{ f: "race", key: "POST /signup" }]);
  await folder.expect(`seedbed keep ${shrunk}`);

  edit(folder, "shop.scenario.mjs", 'FIXED: "0"', 'FIXED: "1"');
  const held = JSON.parse(
    (await folder.run("seedbed campaign shop.scenario.mjs --seeds 1 --base episodes --workers 1 --json")).stdout,
  );
  expect(held).toMatchObject({ verdict: "held", scenarios: [{ corpusRuns: 1, episodes: { findings: [] } }] });
  expect(held.scenarios[0].episodes.gapRecords.filter(({ reason }) => !reason.startsWith("the states "))).toEqual([]);
});

test("a limit that only requests with different values exceed is found", async () => {
  const output = await service(await withServices(), "quota", true).expect(TRY, 1);
  expect(acceptedBy(output)).toEqual(["as-if-serial: duplicate rows in tags"]);
});

test("files are data too, and findings can be accepted", async () => {
  const folder = service(await withServices(), "notes");
  const found = acceptedBy(await folder.expect(`${TRY} --env FIXED=0`, 1));
  expect(found).toEqual([
    "all-or-nothing: POST /notes",
    "as-if-serial: a lost update of POST /notes in files in /app/notes/",
    "no-new-errors: errors of GET /notes",
    "no-new-errors: errors of POST /notes",
  ]);
  const campaign = "seedbed campaign notes.scenario.mjs --episodes only --workers 1 --verbose";
  edit(folder, "notes.scenario.mjs", "episodes: true,", `episodes: true, accept: ${JSON.stringify(found)},`);
  expect(await folder.expect(campaign)).toContain("warning: accepted: all-or-nothing: POST /notes");
  edit(folder, "notes.scenario.mjs", 'FIXED: "0"', 'FIXED: "1"');
  expect(await folder.expect(campaign)).not.toContain("accepted");
});

test("a double charge through stripe and a half-done transfer in SQLite are found, and not in the twin", async () => {
  const folder = service(await withLibraries(), "pay");
  folder.write({ "schema.sql": readPage("tests/acceptance/episodes/pay.sql") });
  const output = await folder.expect(`${TRY} --env FIXED=0`, 1);
  expect(acceptedBy(output)).toEqual([
    "all-or-nothing: POST /transfers",
    "all-or-nothing: PUT /orders/:id/payment",
    "as-if-serial: a second call of POST api.stripe.com/v1/charges",
    "safe-to-retry: a lost reply to POST api.stripe.com/v1/charges in PUT /orders/:id/payment",
  ]);
  edit(folder, "pay.scenario.mjs", 'FIXED: "0"', 'FIXED: "1"');
  await folder.expect("seedbed campaign pay.scenario.mjs --episodes only --workers 1");
});

const REPORTED = [
  [
    "cart",
    ["cart", "login"].map((path) => `as-if-serial: a lost update of POST /${path} in sess:* in Redis (expiring)`),
  ],
  ["ledger", ["releases-resources: the pool after a failed BEGIN"]],
  ["mail", ["recovers: an outage of redis"]],
] as const;

test.each(REPORTED)("the reported bug of the package in %s is found", async (name, findings) => {
  expect(acceptedBy(await service(await withLibraries(), name, name === "ledger").expect(TRY, 1))).toEqual(findings);
});
