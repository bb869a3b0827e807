import * as fs from "node:fs";
import * as path from "node:path";
import { beforeAll, expect, test } from "vitest";
import { run } from "../../run/execute.ts";
import type { Scenario } from "../../run/scenario.ts";
import { loadScenario } from "../catalog.ts";
import { type CampaignRequest, conductCampaign } from "../conduct.ts";
import { inPairProject } from "../pair-scenario.fixture.ts";
import { readRepro } from "../failures/repro.ts";
import { readLines } from "../store/run-line.ts";

/** A node that crashes between the creation and the removal of /dirty fails at its next boot. */
const SOURCE = `export const narrow = {
  name: "narrow", title: "has a narrow window", aimsFaults: true,
  settings: { nodes: { kind: "choice", of: [2], about: "nodes" }, chaosUs: { kind: "choice", of: [2000000], about: "length" } },
  faults: { kinds: ["kill", "pause"], intensityPerMille: 500 },
  node: (name) => async (host) => {
    host.always(!(await host.disk.list("/")).includes("dirty"), "clean");
    const codec = { encode: () => new Uint8Array(1), decode: () => null, typeOf: () => "ping" };
    const socket = host.net.open({ port: 1, codec, onMessage: () => {} });
    const ticks = host.channel("tick");
    for (let tick = 1; ; tick++) {
      await host.timers.sleep(50000);
      if (ticks.hasSubscribers) ticks.publish(tick);
      if (name === "n1") socket.send({ host: "n2", port: 1 }, null);
      if (name === "n2" || tick % 15 > 0) continue;
      await host.disk.open("/dirty", { create: true });
      host.observe("rotating", () => tick);
      await host.timers.sleep(10);
      await host.disk.unlink("/dirty");
    }
  },
  client: () => ({ invoke: async () => ({ type: "ok" }) }),
  acceptedGaps: ["overlap", "writes"],
  operations: () => [{ process: 0, afterUs: 1000, f: "read", value: null }],
  checks: [{ name: "none", check: () => ({ checker: "none", operations: 1, kind: "valid" }) }],
};`;

inPairProject();
let narrow: Scenario;
beforeAll(async () => {
  fs.writeFileSync("narrow.mjs", SOURCE);
  narrow = await loadScenario({ name: "narrow", file: path.resolve("narrow.mjs") });
});

const SEEDS = Array.from({ length: 20 }, (_, i) => String(i));

test("an aimed run finds its points by itself, and its resolved plan reproduces it", async () => {
  const points = new Set<string>();
  for (const seed of SEEDS.slice(0, 8)) {
    const aimed = await run(narrow, { seed, aim: {} });
    for (const point of Object.keys(aimed.aimed?.points ?? {})) points.add(point);
    expect((await run(narrow, aimed.input)).digest).toBe(aimed.digest);
    expect((await run(narrow, { seed, aim: {} }, { isTracing: true })).digest).toBe(aimed.digest);
  }
  expect([...points]).toEqual(
    expect.arrayContaining(["observation tick", "observation rotating", "disk unlink-done", "peer of message ping"]),
  );
  await expect(run(narrow, { seed: "1", aim: { sync: 1 } as never })).rejects.toThrow("aim: expected counts");
});

test("it injects the kind that was hit least, at the point that was hit least", async () => {
  const points = Object.keys((await run(narrow, { seed: "1", aim: {} })).aimed!.points);
  const often = Object.fromEntries(points.map((point) => [point, { kill: 50, pause: 50 }]));
  const failures = async (rotating: { kill: number; pause: number }): Promise<number> => {
    let count = 0;
    for (const seed of SEEDS)
      if ((await run(narrow, { seed, aim: { ...often, "observation rotating": rotating } })).verdict === "failed")
        count++;
    return count;
  };
  expect(await failures({ kill: 0, pause: 50 })).toBeGreaterThan(14);
  expect(await failures({ kill: 50, pause: 0 })).toBeLessThan(2);
});

test("a campaign finds the window, reports its pairs, and is the same when resumed with other workers", async () => {
  const seeds = { kind: "counted", count: 60 } as const;
  const choice = { scenarios: ["narrow.mjs"], isAll: false, seeds, base: "b", settings: {}, kinds: null };
  const conduct = (more: Partial<CampaignRequest>) =>
    conductCampaign({ choice, flags: {}, running: { workers: 1 }, onNotice: () => {}, ...more });
  const digestsIn = (folder: string): string[] =>
    readLines(path.join(folder, "results.jsonl"), () => {}).lines.map(({ seed, digest }) => `${seed} ${digest}`);
  const { folder, report } = (await conduct({})).stored!;
  const { aimed, failures } = report.scenarios[0]!;
  expect(aimed!.points["observation rotating"]!["kill"]).toBeGreaterThan(0);
  expect(aimed!.pairs).toBe(2 * Object.keys(aimed!.points).length);
  const found = failures.findLast(({ seed }) => seed.startsWith("b/aimed/"))!;
  expect((await run(narrow, readRepro(found.repro!).input)).digest).toBe(found.digest);

  fs.cpSync(folder, "cut", { recursive: true });
  const lines = fs.readFileSync("cut/results.jsonl", "utf8").split("\n");
  fs.writeFileSync("cut/results.jsonl", `${lines.slice(0, 30).join("\n")}\n`);
  await conduct({ resume: "cut", running: { workers: 2 } });
  expect(digestsIn("cut").sort()).toEqual(digestsIn(folder).sort());

  const again = (await conduct({ isLastFailed: true })).stored!.report.scenarios[0]!.failures;
  expect(again.map(({ digest }) => digest)).toEqual(failures.map(({ digest }) => digest));
});
