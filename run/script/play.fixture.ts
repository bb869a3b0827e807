import { expect } from "vitest";
import { run } from "../execute.ts";
import type { Script } from "./script.ts";
import { type Cluster, scripted } from "./scripted.ts";

export { cluster } from "./scripted.ts";

/** Runs a script once in this process, with deep checks, and expects it to hold. */
export async function play<Handles>(
  system: Cluster<Handles>,
  script: (t: Script<Handles>) => Promise<void>,
  seed = "script",
) {
  const result = await run(scripted("test", system, script), { seed }, { isDeepChecking: true });
  expect(result.properties.filter(({ verdict }) => verdict !== "valid")).toEqual([]);
  return result;
}
