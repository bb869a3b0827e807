/** A broadcast test against real time, in JavaScript and Go, and whether runs leave memory behind. */
import * as path from "node:path";
import { run } from "../../run/execute.ts";
import { installGuards } from "../../runtime/guards/guards.ts";
import { installedGo } from "../../runtime/guests/go/toolchain.ts";
import { maelstrom } from "../../workloads/maelstrom/index.ts";
import { repository } from "../docs/pages.ts";
import { headline, keptMb, median, row, secondsOf } from "./measure.ts";

const TEST_SECONDS = 20;
const WARM_UP_RUNS = 5;
const RUNS = 20;

export async function benchMaelstrom(): Promise<void> {
  // As in a campaign's worker.
  const removeGuards = installGuards();
  await measure("JavaScript", "broadcast.mjs");
  if (installedGo() === null) row("Go", "skipped", "no toolchain");
  else await measure("Go", "broadcast-go");
  removeGuards();
}

async function measure(language: string, program: string): Promise<void> {
  const scenario = maelstrom({
    workload: "broadcast",
    node: path.join(repository, "examples/maelstrom", program),
    rate: 10,
    timeLimitUs: TEST_SECONDS * 1_000_000,
    nemesis: ["partition"],
  });
  const seconds: number[] = [];
  const messages: number[] = [];
  const kept: string[] = [];
  for (let i = 1; i <= WARM_UP_RUNS + RUNS; i++) {
    const once = async (): Promise<void> => {
      const { verdict, counts } = await run(scenario, { seed: `bench/${i}` });
      if (verdict !== "held") throw new Error(`${program}, seed bench/${i}: the run is ${verdict}.`);
      messages.push(counts["messages"]!);
    };
    seconds.push(await secondsOf(once));
    if (i === WARM_UP_RUNS || i === WARM_UP_RUNS + RUNS) kept.push((await keptMb()).toFixed(0));
  }
  const warm = median(seconds.slice(WARM_UP_RUNS));
  headline(
    `${language}: times faster than real time`,
    (TEST_SECONDS / warm).toFixed(0),
    `${warm.toFixed(3)} s for a run with ${median(messages)} messages; the first takes ${seconds[0]!.toFixed(2)} s`,
  );
  headline(`${language}: MB kept after ${WARM_UP_RUNS} / ${WARM_UP_RUNS + RUNS} runs`, kept.join(" / "));
}
