/** Go programs that cannot restart, or that never wait. */
import { describe, expect, test } from "vitest";
import { run } from "../../run/execute.ts";
import { go } from "../../runtime/guests/go/go.ts";
import { has } from "../setup/programs.ts";
import { INPUT, reasonOf, stuckScenario } from "./stuck.fixture.ts";

function runWith(MODE: string, more: object = { limits: { loopStepsMax: 200_000, livenessUsMax: 5_000_000 } }) {
  return run(stuckScenario(go(new URL("./server", import.meta.url), { env: { MODE } }), more), INPUT);
}

describe.runIf(has("go"))("a Go server", () => {
  test("that exits at every start fails with its last words", async () => {
    expect(reasonOf(await runWith("fatal"), "no-crash-loop")).toMatch(/since its kill .* cannot open the store\n/);
  });

  test.each(["logs", "closed", "polls", "locks", "pair", "spawns", "calls", "yields"])(
    "fails with a loop that began after a fault, and serves its clients meanwhile: %s",
    async (mode) => {
      const result = await runWith(mode);
      const reason = reasonOf(result, "endless-loop");
      expect(reason).toMatch(new RegExp(`^app is in a loop .* after its kill .*\\n {4}in main\\.${mode}.*main\\.go:`));
      expect(/again and again: (.*)/.exec(reason!)?.[1]?.includes("attempt")).toBe(mode === "logs" ? true : undefined);
      expect(reasonOf(result, "liveness")).toBeUndefined();
    },
  );

  test.each(["polls!", "timed!", "waits"])("only gets a note if its loop needs no fault, or ends: %s", async (mode) => {
    const notes = [expect.stringMatching(/^app ran a loop that never waits/)];
    expect(await runWith(mode)).toMatchObject({ verdict: "held", notes });
  });

  test("may make three million channel sends", async () => {
    const { verdict, notes } = await runWith("sends", {});
    expect([verdict, notes]).toEqual(["held", undefined]);
  });
});
