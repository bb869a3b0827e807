import { expect, test } from "vitest";
import { withNodeEngine } from "../runtime/engine/engine.ts";
import { PURPOSE } from "./kernel.ts";
import { World } from "./world.ts";

/** For a message at each of these times, its latency and a number from the stream of its host. */
function drawsAt(timesMs: readonly number[], isSliced: boolean): Promise<readonly number[]> {
  return withNodeEngine({}, async (engine) => {
    const world = new World({ seed: "1", engine, isSliced });
    const draws: number[] = [];
    for (const [ordinal, timeMs] of timesMs.entries()) {
      await world.run(timeMs * 1000);
      draws.push(world.outcome(world.consumer("link"), ordinal, PURPOSE.netLatency), world.stream("host").uint32());
    }
    return draws;
  });
}

test("a removed message moves the draws of later slices only where draws are not sliced", async () => {
  const late = async (timesMs: readonly number[], isSliced: boolean) => (await drawsAt(timesMs, isSliced)).slice(-4);
  expect(await late([10, 61, 71], true)).toEqual(await late([10, 20, 60, 70], true));
  expect(await late([10, 60, 70], false)).not.toEqual(await late([10, 20, 60, 70], false));
});

test("no draw repeats another, within a slice or across slices", async () => {
  expect(new Set(await drawsAt([10, 10, 20, 60, 70, 110], true)).size).toBe(12);
});
