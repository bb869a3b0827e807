/** What a campaign says about things that happened in none of its runs, and about a scenario that is broken. */
import * as fs from "node:fs";
import * as path from "node:path";
import { afterAll, expect, test } from "vitest";
import type { CampaignReport } from "../../campaign/summary/campaign-report.ts";
import { LISTED } from "../../scenarios/index.ts";
import { seedbed, temporaryFolder } from "./seedbed.ts";

const FILE = path.join(import.meta.dirname, "never.fixture.ts");
const cwd = temporaryFolder();
afterAll(() => fs.rmSync(cwd, { recursive: true }));

const campaign = (names: string, flags: string) =>
  seedbed(
    ["campaign", ...names.split(" ").map((name) => `${FILE}#${name}`), "-j", "1", "--no-shrink", ...flags.split(" ")],
    { cwd },
  );
const reportIn = (folder: string): CampaignReport =>
  JSON.parse(fs.readFileSync(path.join(cwd, folder, "report.json"), "utf8"));

test("monitors that judged nothing make a campaign unknown, also when it is merged from its stored results", async () => {
  const reason =
    'the monitors "listening", "own" checked nothing in any run of watched: nothing was published on the channel "claim"';
  const { code, stdout } = await campaign("watched optional", "--seeds 1..3 --set claims=false --shard 1/1 --out idle");
  expect(code).toBe(2);
  expect(stdout).toContain(`\nunknown: ${reason}; 6 runs`);
  expect(stdout).toContain('tested little: in optional, nothing was published on the channel "claim"\n');
  const merged = await seedbed(["merge", "idle", "--out", "merged", "--json"], { cwd });
  expect([merged.code, JSON.parse(merged.stdout).vacuous]).toEqual([2, [reason]]);
});

test("one run in which they judged is enough, and the summary names the faults that were missing", async () => {
  const { code, stdout } = await campaign("watched mild harsh", "--seeds 1..8 --out some");
  expect(code).toBe(0);
  expect(reportIn("some").scenarios.map(({ never }) => never)).toEqual([
    undefined,
    { connectionBroke: true, clientWasHit: true },
    undefined,
  ]);
  expect(stdout).toMatch(/tested little: .*in mild, no connection broke \("reset"/);
  expect(stdout).toMatch(/tested little: .*in mild, no client was hit \(faults.clientKinds/);
});

const TICKETS = `import { rpc } from "seedbed";
import { workload } from "seedbed/workloads";

const api = rpc(7000, ["sell"]);

export const tickets = workload({
  server: (host) => {
    let sold = 0;
    api.serve(host, { sell: (count) => (sold += count) });
  },
  participant: (host) => api.client(host, "n1"),
  writes: { sell: (random) => [random.between(1, 4)] },
  model: { initial: () => ({ sold: 0 }), sell: (state, count) => (state.sold += count) },
});
`;

test("with --plan, the advice is about the plan", async () => {
  const faults = [{ kind: "pause", hosts: ["n1"], atUs: 1_000_000, forUs: 300_000 }];
  fs.writeFileSync(path.join(cwd, "plan.json"), JSON.stringify({ format: 1, faults }));
  fs.writeFileSync(path.join(cwd, "tickets.mjs"), TICKETS);
  const { stdout } = await seedbed("campaign tickets.mjs --plan plan.json --seeds 1..2 -j 1".split(" "), { cwd });
  expect(stdout).toContain("no client was hit (give one a fault in the plan)");
  expect(stdout).toContain("errors and hangs without faults (without --plan: more seeds");
});

test("a scenario with the same error in every run is given up, and the others go on", async () => {
  const { code, stdout } = await campaign("broken mild", "--seeds 60 --base b --out broken");
  const [broken, mild] = reportIn("broken").scenarios;
  expect(code).toBe(1);
  expect(broken).toMatchObject({ hasRepeatedError: true, failed: broken!.runs });
  expect(broken!.runs).toBeLessThan(12);
  expect(mild).toMatchObject({ notRun: 0, failed: 0 });
  expect(stdout).toContain("stopped after 5 identical scenario errors");
});

const REFUSED = `import { set } from "seedbed/workloads";

export const refused = set({ name: "refused", participant: "./refused.cjs", participants: 1 });
`;

test("with unlimited seeds, a campaign ends once its scenarios are abandoned", async () => {
  fs.writeFileSync(path.join(cwd, "refused.cjs"), "process.setuid(1000);");
  fs.writeFileSync(path.join(cwd, "refused.mjs"), REFUSED);
  const endless = (words: string) => seedbed(`campaign ${words} --seeds unlimited --base b -j 1`.split(" "), { cwd });
  const alone = await endless("refused.mjs --time-limit 10m --out refused");
  expect(alone.code).toBe(2);
  expect(alone.stdout).toContain("stopped after 5 runs without a successful operation: refused");
  expect(fs.existsSync(path.join(cwd, "refused", "junit.xml"))).toBe(true);
});

test("Ctrl-C ends a campaign whose scenario file loops forever", async () => {
  const source = 'import { writeSync } from "node:fs";\nwriteSync(2, "looping");\nfor (;;);';
  fs.writeFileSync(path.join(cwd, "loops.mjs"), source);
  const ended = await seedbed(["campaign", "loops.mjs"], { cwd, onErr: (_text, kill) => kill("SIGINT") });
  expect(ended.stderr).toBe("looping");
  expect([null, 130]).toContain(ended.code);
});

test("no monitor of a rare event makes a short campaign of a built-in scenario unknown", async () => {
  for (const { name, load } of LISTED.filter(({ variable }) => variable === undefined))
    expect(await load(), name).toMatchObject({
      optionalMonitors: true,
      checksNeedFinal: false,
      leftOut: expect.any(Array),
    });
});
