import { expect, test } from "vitest";
import { run } from "./execute.ts";
import { scenario } from "./scenario.ts";

/** A replica that is behind until `repairedAtUs`, or until a client writes after the chaos phase. */
function lagging(field, repairedAtUs, faults = { kinds: [] }) {
  let writes = 0;
  return scenario({
    name: "lagging",
    title: "a write repairs the replica",
    settings: { chaosUs: { kind: "choice", of: [1_000_000], about: "short" } },
    node: () => () => {},
    client: () => ({
      invoke: async ({ f }) => {
        if (f === "write") writes++;
        return { type: "ok" };
      },
    }),
    operations: () => Array.from({ length: 100 }, () => ({ process: 0, afterUs: 100_000, f: "read", value: null })),
    livenessOperations: (process) => [{ process, afterUs: 0, f: "write", value: null }],
    faults,
    watch: (control) => {
      const pending = () => (writes > 0 || control.nowUs >= repairedAtUs ? null : "n2 is behind");
      return { [field]: [{ name: "catches-up", withinUs: 2_000_000, pending }] };
    },
    checks: [],
  });
}

test("damage that a new write repairs passes `eventually` and fails `silently`", async () => {
  expect((await run(lagging("eventually", Infinity), { seed: "1" })).verdict).toBe("held");
  const result = await run(lagging("silently", Infinity), { seed: "1" });
  expect(result.properties.find(({ name }) => name === "catches-up")).toMatchObject({
    verdict: "invalid",
    reason: expect.stringContaining("without faults or new operations, the property still does not hold: n2 is behind"),
  });
  expect(result.operations.ok).toBe(13);
});

test("liveness follows a silence in which the condition came true, with or without monitors", async () => {
  const watched = await run(lagging("silently", 3_000_000), { seed: "1" });
  const verdicts = Object.fromEntries(watched.properties.map(({ name, verdict }) => [name, verdict]));
  expect(verdicts).toMatchObject({ "catches-up": "valid", liveness: "valid" });
  const alone = await run(lagging("silently", 3_000_000), { seed: "1" }, { hasMonitors: false });
  expect(alone.digest).toBe(watched.digest);
});

test.each([
  [{ transfer: [] }, 'faults.episodes(): unknown field "transfer"; fields are recovery, transfers'],
  [{ deposedUs: 0.5 }, "faults.episodes().deposedUs: "],
  [undefined, "faults.episodes(): "],
])("the episodes %j are an error of the scenario", async (episodes, message) => {
  const faults = { kinds: ["kill"], episodes: () => episodes };
  const { properties } = await run(lagging("silently", 0, faults), { seed: "1", settings: { hasFaults: true } });
  expect(properties).toMatchObject([{ name: "scenario-error", reason: expect.stringContaining(message) }]);
});
