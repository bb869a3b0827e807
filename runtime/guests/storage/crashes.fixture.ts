import type { Program } from "../../../sim/host.ts";
import { simulate } from "../run.fixture.ts";

/** Boots a program, crashes its host after a second, and boots it again. Gives the distinct last lines of 16 seeds. */
export async function lastLinesAfter(crash: "kill" | "powerLoss", program: Program): Promise<string[]> {
  const found = new Set<string>();
  for (const seed of "abcdefghijklmnop") {
    const { lines } = await simulate(
      { n1: program },
      async (control) => {
        await control.run(1_000_000);
        control[crash]("n1");
        control.boot("n1");
        await control.run(2_000_000);
      },
      { seed },
    );
    found.add(lines.at(-1)!);
  }
  return [...found].sort();
}
