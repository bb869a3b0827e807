import * as fc from "fast-check";
import { expect, test } from "vitest";
import type { Host } from "../../sim/host.ts";
import { engine, type WasmMemory } from "./wasm.ts";
import { importingMemory, REUSING, takeMemory } from "./memories.ts";
import { play } from "./go/play.fixture.ts";

/** It imports the function a.f, and defines and exports a memory of 3 pages. */
const MODULE = Buffer.from(
  "\0asm\x01\0\0\0\x01\x04\x01\x60\0\0\x02\x07\x01\x01a\x01f\0\0\x05\x03\x01\0\x03\x07\x07\x01\x03mem\x02\0",
  "latin1",
);

test("a module that imports its memory exports the one that it was given", () => {
  const { bytes, pages } = importingMemory(MODULE)!;
  const memory = new engine.Memory({ initial: pages });
  const { exports } = new engine.Instance(new engine.Module(bytes), { a: { f: () => {} }, gojs: { memory } });
  expect(exports["mem"]).toBe(memory);
  expect(pages).toBe(3);
});

test("damaged modules are left to the engine's own validation", () => {
  const damage = fc.tuple(fc.nat(MODULE.length), fc.uint8Array({ maxLength: 12 }));
  const property = fc.property(damage, ([at, bytes]) => {
    expect(() => importingMemory(Buffer.concat([MODULE.subarray(0, at), bytes]))).not.toThrow();
  });
  fc.assert(property, { seed: 1, numRuns: 500 });
});

test("a memory passes to a later boot as zeros, and never to a boot that runs at the same time", async () => {
  const [module, taken, found] = [{}, [] as WasmMemory[], [] as number[]];
  const program = (host: Host): void => {
    taken.push(takeMemory(module, 2));
    const bytes = new Uint8Array(taken.at(-1)!.buffer);
    found.push(Math.max(...bytes.subarray(-9)));
    bytes.fill(host.boot.incarnation, -1);
  };
  await play([], "go", async (control) => {
    for (const name of ["n1", "n2"]) control.addHost({ name, program }).boot(true);
    await control.run(1000);
    control.restart("n2");
    await control.run(2000);
  });
  await play([program]);
  expect([taken.length, new Set(taken).size, found]).toEqual([4, 2, [0, 0, 0, 0]]);
  expect(taken[0]).not.toBe(taken[1]);
});

test("a server's module gets the memory of an earlier boot, unless that has grown", async () => {
  const module = new engine.Module(MODULE);
  const taken = [];
  const program = (pagesAdded) => () => {
    const { mem } = REUSING.instantiate(module, MODULE, { a: { f: () => {} } }).exports;
    taken.push({ mem, pages: mem.grow(pagesAdded) });
  };
  await play([], "go", async (control) => {
    control.addHost({ name: "n1", program: (host) => program(host.boot.incarnation === 2 ? 1 : 0)() }).boot(true);
    for (const us of [1000, 2000, 3000]) {
      await control.run(us);
      if (us < 3000) control.restart("n1");
    }
  });
  expect(taken.map(({ pages }) => pages)).toEqual([3, 3, 3]);
  expect(taken.map(({ mem }) => mem === taken[0].mem)).toEqual([true, true, false]);
});
