/** A node that crashes at each boot, beside one that serves the clients. */
import { expect, test } from "vitest";
import type { Host } from "../../sim/host.ts";
import { validVerdict } from "../checks.ts";
import { execute } from "../execute.ts";
import { type ScenarioDefinition, scenario } from "../scenario.ts";

const SECOND = 1_000_000;

function crash(): never {
  throw new Error("the index is corrupt");
}

async function runWith(db: (host: Host) => unknown, more: Partial<ScenarioDefinition> = {}) {
  const bootsUs = [0];
  const definition = scenario({
    name: "looping",
    title: "a node in a crash loop",
    nodeNames: ["db", "api"],
    settings: { chaosUs: { kind: "choice", of: [100 * SECOND], about: "long" } },
    node: (name) => (host) => void (name === "db" && db(host)),
    client: () => ({ invoke: async ({ f }) => ({ type: f === "read" ? "ok" : "fail" }) }),
    operations: () => [{ process: 0, afterUs: 0, f: "read", value: null }],
    faults: { kinds: [] },
    watch: (control) => {
      control.onLifecycle((host, change) => void (host === "db" && change === "up" && bootsUs.push(control.nowUs)));
      return {};
    },
    checks: [{ name: "any", check: ({ history }) => validVerdict("any", history.length) }],
    uncaughtIsFailure: false,
    ...more,
  });
  const { result } = await execute(definition, { seed: "1", settings: { healing: "all" } });
  return { ...result, bootsUs, reason: result.properties.find(({ verdict }) => verdict !== "valid")?.reason };
}

test("restarts back off after repeated crashes during loading, and begin again at healing", async () => {
  const { bootsUs } = await runWith(crash);
  const delaysMs = bootsUs.map((atUs, i) => (atUs - bootsUs[i - 1]!) / 1000).slice(1);
  expect(delaysMs.slice(0, 13)).toEqual([100, 100, 100, 100, 200, 400, 800, 1600, 3200, 6400, 12800, 25600, 30000]);
  expect(delaysMs[14]).toBe(100);
});

test.each([
  [crash, /^db never came back from a crash loop: Error: the index is corrupt at .*crash-loops.test.ts:\d+/],
  [(host: Host) => host.timers.after(3 * SECOND, crash), /the index is corrupt/],
  [(host: Host) => host.timers.after(SECOND, () => host.exit("process.exit(1)")), /loop: process.exit\(1\)$/],
  [(host: Host) => host.exit("no data"), /loop: no data$/],
])("a run in which a node never comes back is unknown: %#", async (db, reason) => {
  expect(await runWith(db)).toMatchObject({ verdict: "unknown", reason: expect.stringMatching(reason) });
});

test("a run that fails meanwhile shows the error too", async () => {
  const livenessOperations = (process: number) => [{ process, afterUs: SECOND, f: "write", value: 1 }];
  expect((await runWith(crash, { livenessOperations })).reason).toMatch(/\nnote: db never came back .* is corrupt/);
});

test("a node that comes back just after the last operation holds, and so does a script that succeeds", async () => {
  const untilTheEnd = (host: Host) => host.timers.after(500_000, () => void (host.boot.incarnation < 171 && crash()));
  expect(await runWith(untilTheEnd)).toMatchObject({ verdict: "held", restarts: { db: 170 } });
  expect((await runWith((host) => host.exit("process.exit(0)"))).verdict).toBe("held");
});

test("learning the timing does not load a program again and again that fails every run at its start", async () => {
  let boots = 0;
  const counted = (): void => void (++boots && crash());
  const { verdict } = await runWith(counted, { faults: { kinds: [], timing: "auto" }, uncaughtIsFailure: true });
  expect([verdict, boots]).toEqual(["failed", 2]);
});
