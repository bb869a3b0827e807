/** Shared operations keep their order and pace, whichever clients are slow. */
import { expect, it } from "vitest";
import { SOUND } from "../../tests/broken/sound.ts";
import { remainingOperations } from "./catch-up.ts";
import { execute } from "../execute.ts";
import { WORKLOAD_START_US } from "../timeline.ts";
import type { Scenario } from "../scenario.ts";

const PLANNED = [0, 1, 2, 3, 4, 5].map((value) => ({
  process: value % 2,
  afterUs: 10_000,
  f: "f",
  value,
  isShared: true,
}));

it.each([
  { replyMs: [1, 1], processes: [0, 1, 0, 1, 0, 1], timesMs: [10, 20, 30, 40, 50, 60] },
  { replyMs: [1, 999], processes: [0, 1, 0, 0, 0, 0], timesMs: [10, 20, 30, 40, 50, 60] },
  { replyMs: [100, 100], processes: [0, 1, 0, 1, 0, 1], timesMs: [10, 20, 110, 120, 210, 220] },
])("with replies after $replyMs, they go to $processes at $timesMs", async ({ replyMs, processes, timesMs }) => {
  const { finalOperations: _final, livenessOperations: _liveness, ...base } = SOUND;
  const client: Scenario["client"] = ({ name, timers }, { clients }) => ({
    invoke: () => timers.sleep(1000 * replyMs[clients.indexOf(name)]!).then(() => ({ type: "ok" })),
  });
  const input = { seed: "1", settings: { clients: 2, hasFaults: false, chaosUs: 2_000_000 } };
  const { history } = await execute({ ...base, client, operations: () => PLANNED }, input);
  const invoked = history.filter(({ type }) => type === "invoke");
  expect(
    invoked.map(({ value, process, timeUs }) => [value, process, Math.round((timeUs - WORKLOAD_START_US) / 1000)]),
  ).toEqual(processes.map((process, i) => [i, process, timesMs[i]]));
  expect(remainingOperations(PLANNED, invoked.slice(0, 4), 2)).toEqual(PLANNED.slice(4));
});
