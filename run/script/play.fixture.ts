import { expect } from "vitest";
import { run } from "../execute.ts";
import { scripted } from "./scripted.ts";

export { cluster } from "./scripted.ts";

/** Runs a script once in this process, with deep checks, and expects it to hold. */
export async function play(system, script, seed = "script") {
  const result = await run(scripted("test", system, script), { seed }, { isDeepChecking: true });
  expect(result.properties.filter(({ verdict }) => verdict !== "valid")).toEqual([]);
  return result;
}
