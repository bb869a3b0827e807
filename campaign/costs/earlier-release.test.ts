import { expect, test } from "vitest";
import { echo, never } from "../../run/calls/calls.fixture.ts";
import { execute } from "../../run/execute.ts";
import { behavioursOn } from "../../sim/behaviours.ts";
import { confirmWithCorrections } from "./earlier-release.ts";

async function confirmed(isBroken) {
  const participant = (host) => ({ call: () => void host.always(!isBroken(behavioursOn(host)), "works") });
  const scenario = echo(never, { participant });
  const older = await execute(scenario, { seed: "1", settings: { hasFaults: false, hasFixes09: false } });
  return (await confirmWithCorrections(older, (input) => execute(scenario, input))).result;
}

test("a run that holds stays as its release made it", async () => {
  expect(await confirmed(() => false)).toMatchObject({ verdict: "held", input: { settings: { hasFixes09: false } } });
});

test("a failure that a correction removes becomes a warning", async () => {
  const result = await confirmed(({ skipsLoaderHooks }) => !skipsLoaderHooks);
  expect(result).toMatchObject({ verdict: "held", warnings: [expect.stringContaining("passes works only")] });
});

test("any other failure is reported with the corrections", async () => {
  expect(await confirmed(() => true)).toMatchObject({ verdict: "failed", input: { settings: { hasFixes09: true } } });
});
