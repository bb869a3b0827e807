import { afterEach, expect, test, vi } from "vitest";
import type { NodeEngineOptions } from "../engine/engine.ts";
import { guest } from "./guest.ts";
import { type Simulated, simulate } from "./run.fixture.ts";

function reach(action: string, engine: NodeEngineOptions = {}): Promise<Simulated> {
  const program = (...argv: string[]) => guest("./fixtures/reaches.cjs", { argv });
  return simulate({ n1: program("own"), n2: program(action, "dns/promises") }, (control) => control.run(10_000), {
    engine,
  });
}

afterEach(() => {
  Reflect.deleteProperty(globalThis, "undeclared");
});

test.each([
  ["global", "globalThis.undeclared"],
  ["prototype", "Set.prototype.clear"],
  ["module", "querystring.leaked"],
])("a deep check names a changed %s and the host that changed it", async (action, name) => {
  expect((await reach(action, { isCheckingClaims: true })).marks).toEqual([`shared state changed: ${name}, by n2`]);
});

test("a disturbed run waits in real time, and comes to the same digest", async () => {
  const wait = vi.spyOn(Atomics, "wait");
  const { digest } = await reach("own");
  expect(wait).not.toHaveBeenCalled();
  expect((await reach("own", { isDisturbed: true, isCheckingClaims: true })).digest).toBe(digest);
  expect(wait).toHaveBeenCalled();
});

test.each([
  ["signal", "SIGHUP"],
  ["names", "10.14.0.2 ENOTFOUND ENODATA"],
  ["crypto", "36"],
])("%s stays inside the simulation", async (action, line) => {
  expect((await reach(action)).lines).toEqual([line]);
});
