/** A tape repeats its run, is validated, and allows only what a seed could have drawn. */
import fc from "fast-check";
import { expect, test } from "vitest";
import { UsageError } from "../runtime/command/errors.ts";
import { lessonStaleRead } from "../scenarios/lessons/stale-read.ts";
import { PURPOSE } from "../sim/kernel.ts";
import { SHIFT_US_MAX, storedTape } from "../sim/tape.ts";
import { openJournal, rpc } from "../index.ts";
import { keyValue } from "../workloads/index.ts";
import { demandTape } from "./definition/demand-tape.ts";
import { execute, run } from "./execute.ts";

const RECORD = { format: 1, generation: 0, recording: "exact" } as const;
const api = rpc(7000, ["read", "write"]);

/** A correct store, which uses the network, a disk and random numbers. */
const store = keyValue({
  server: async (host) => {
    const map = new Map();
    const journal = await openJournal(host, { apply: ([key, value]) => void map.set(key, value), snapshot: () => map });
    const write = async (key, value) => {
      await host.timers.sleep(host.random.below(2_000));
      await journal.append([key, value]);
    };
    api.serve(host, { read: (key) => map.get(key), write });
  },
  participant: (host) => api.client(host, "n1"),
  faults: { also: { servers: ["kill", "power-loss"] } },
});
const SETTINGS = { chaosUs: 600_000 };

test.each([
  ["a store with a disk", store],
  ["a register over datagrams", lessonStaleRead],
])("recording changes no run of %s, and the stored tape repeats it", async (_, scenario) => {
  for (const seed of ["1", "2", "3", "4"]) {
    const plain = await run(scenario, { seed, settings: SETTINGS });
    expect(plain.input).not.toHaveProperty("tape");
    const recorded = await run(scenario, { ...plain.input, tape: RECORD });
    const tape = JSON.parse(JSON.stringify(storedTape(recorded.input.tape!)));
    const again = await run(scenario, { ...recorded.input, tape });
    expect(Object.keys(tape.entries)).not.toEqual([]);
    expect([recorded.digest, again.digest]).toEqual([plain.digest, plain.digest]);
    expect(again.unused).toBeUndefined();
    expect(again.input.tape).toEqual(tape);
  }
});

const bits = fc.oneof(fc.constantFrom(0, 0xffff_ffff), fc.nat(0xffff_ffff));
const forgeries = fc.array(fc.tuple(fc.integer({ min: -SHIFT_US_MAX, max: SHIFT_US_MAX }), bits), { minLength: 5 });

/** Each entry gets another shift and other bits, and a packet also those of faults that are not active. */
function forged(tape, changes) {
  const { netLoss, netCorrupt } = PURPOSE;
  let next = 0;
  const forge = (kind, [timeUs, , print, ...draws]) => {
    const [shiftUs, drawn] = changes[next++ % changes.length];
    const faults = kind.startsWith("net/") ? [netLoss, 0, netCorrupt, 0] : [];
    return [timeUs, shiftUs, print, ...draws.map((each, i) => (i % 2 === 0 ? each : drawn)), ...faults];
  };
  const kinds = Object.entries(tape.entries).map(([kind, all]) => [kind, all.map((each) => forge(kind, each))]);
  return { ...tape, entries: Object.fromEntries(kinds) };
}

test("no tape makes a correct store fail", async () => {
  const property = fc.asyncProperty(fc.nat(), forgeries, async (seed, changes) => {
    const { input } = await run(store, { seed: `${seed}`, settings: SETTINGS, tape: RECORD });
    const { properties } = await run(store, { ...input, tape: forged(input.tape, changes) });
    expect(properties.filter(({ verdict }) => verdict === "invalid")).toEqual([]);
  });
  await fc.assert(property, { numRuns: 8 });
});

test("no tape loses a packet without a fault, or leaves the latencies of the network", async () => {
  const link = { latency: { shape: "uniform", minUs: 1_000, meanUs: 2_000 } };
  const scenario = { ...lessonStaleRead, network: () => ({ link }) };
  const { input } = await run(scenario, { seed: "1", settings: { ...SETTINGS, hasFaults: false }, tape: RECORD });
  const seen = new Set<number>();
  const property = fc.asyncProperty(forgeries, async (changes) => {
    const { trace } = await execute(scenario, { ...input, tape: forged(input.tape, changes) }, { isTracing: true });
    const sentUs = new Map();
    for (const { action, host, timeUs, data } of trace) {
      expect(action).not.toBe("net.drop");
      if (action === "net.send") sentUs.set(`${host} ${data.to} ${data.ordinal}`, timeUs);
      if (action === "net.deliver") seen.add(timeUs - sentUs.get(`${data.from} ${host} ${data.ordinal}`));
    }
  });
  await fc.assert(property, { numRuns: 8 });
  expect([Math.min(...seen), Math.max(...seen)]).toEqual([1_000, 3_000]);
});

test("a run says which parts of a stored tape it did not follow", async () => {
  const given = { seed: "1", settings: { ...SETTINGS, hasFaults: false }, tape: RECORD };
  const { input } = await run(lessonStaleRead, given);
  const tape = storedTape(forged(input.tape, [[-SHIFT_US_MAX, 0x8000_0000]]));
  const { unused } = await run(lessonStaleRead, { ...input, tape });
  expect(unused.join("\n")).toMatch(/no random choice for \d+ of its entries\n.*does not allow \d+ of its latencies/);
});

const VALID = { format: 1, generation: 1, reseeds: ["a"], entries: { k: [[5, 0, 1, PURPOSE.netLoss, 7]] } };

test.each([
  [{ format: 2 }, "A newer Seedbed wrote this tape"],
  [{ format: undefined }, "tape.format: expected 1"],
  [{ speed: 2 }, 'found "speed"'],
  [{ entries: { k: [[5, 0]] } }, 'tape.entries["k"][0]: expected a time, a shift'],
  [{ entries: { k: [5, 4].map((us) => [us, 0, 0]) } }, "[1]: expected a time from 5 on"],
  [{ entries: { k: [[5, SHIFT_US_MAX + 1, 0]] } }, "expected a shift"],
  [{ entries: { k: [[5, 0, 0, PURPOSE.nemesisPick, 0]] } }, "purposes that a tape can hold"],
  [{ entries: { k: [[5, 0, 0, PURPOSE.netLoss, -1]] } }, "expected bits"],
])("a tape with %j is refused", async (change, message) => {
  await expect(run(lessonStaleRead, { seed: "1", tape: { ...VALID, ...change } })).rejects.toThrow(message);
});

test("any JSON in a tape is either refused as bad input or runs", async () => {
  const json = fc.jsonValue({ maxDepth: 2 });
  const entry = fc.tuple(fc.nat(4), json).map(([at, value]) => VALID.entries.k[0]!.with(at, value));
  const tapes = fc.oneof(
    json,
    fc.tuple(fc.constantFrom(...Object.keys(VALID), "recording"), json).map(([name, it]) => ({ ...VALID, [name]: it })),
    fc.tuple(fc.constantFrom("ties", "__proto__", "net/c1>n1 read"), fc.oneof(entry, json)).map(([kind, it]) => ({
      ...VALID,
      entries: { [kind]: [it] },
    })),
  );
  const property = fc.asyncProperty(tapes, async (tape) => {
    try {
      demandTape(tape);
    } catch (error) {
      return void expect(error).toBeInstanceOf(UsageError);
    }
    expect((await run(lessonStaleRead, { seed: "1", settings: SETTINGS, workload: [], tape })).events).toBeGreaterThan(
      0,
    );
  });
  await fc.assert(property, { numRuns: 300 });
});
