/** Programs as they were written against e67b4ad and against 5faf6ad. They must pass the type check too. */
import * as fs from "node:fs";
import * as os from "node:os";
import * as path from "node:path";
import { expect, expectTypeOf, test } from "vitest";
import type { AnalysisOptions } from "../../checkers/index.ts";
import { type Host, makeRepro, type RunLine, type RunResult, run, Store, type TraceRecord } from "../../index.ts";
import type { CommonFields, Shared, StrikePoint, Struck } from "../../nemesis/index.ts";
import { withNodeEngine } from "../../runtime/index.ts";
import { lessonStaleRead } from "../../scenarios/lessons/stale-read.ts";
import { Control, formatTraceRecord, type Program } from "../../sim/index.ts";
import { gCounter, gCounterIncrement, gCounterValue, OpReplica, Replica } from "../../systems/crdt/index.ts";
import type { Server } from "../../workloads/definition.ts";

test("a store takes a failure by scenario and seed or by a record, and resumes with any campaign record", () => {
  const folder = fs.mkdtempSync(path.join(os.tmpdir(), "seedbed-old-"));
  const first = Store.create(folder, { anything: 1 });
  const failure = first.writeFailure("kv", "a/7", { "a.txt": "x" });
  expect(first.writeFailure({ scenario: "kv", seed: "a/7" }, { "b.txt": "y" })).toBe(failure);
  expect(first.failureFolder("kv", "a/7")).toBe(path.join(folder, "failures", "kv-a%2F7"));
  expect(fs.readdirSync(failure)).toEqual(["a.txt", "b.txt"]);
  const counts = { events: 1, virtualUs: 1, wallMs: 1, operations: { ok: 1, fail: 0, info: 0 } };
  const none = { faults: {}, counts: {}, sometimes: {}, marks: {}, properties: [], repro: null, digest: null };
  const line: RunLine = {
    scenario: "kv",
    seed: "1",
    verdict: "held",
    isCorpus: false,
    determinism: "same",
    ...counts,
    ...none,
  };
  first.append(line);
  first.close();
  const { store, campaign, lines } = Store.resume(folder, () => {});
  store.close();
  expect((campaign as { anything: number }).anything).toBe(1);
  expect(lines).toStrictEqual([line]);
  fs.rmSync(folder, { recursive: true });
});

test("fields that came later can be left out, and read without a check", async () => {
  const {
    planned: _planned,
    unstruck: _unstruck,
    thrown: _thrown,
    ...rest
  } = await run(lessonStaleRead, { seed: "1" });
  const result: RunResult = rest;
  const repro = makeRepro({ name: "lesson-stale-read", file: null }, result, { sources: { a: "b" }, commit: null });
  expect(repro).toMatchObject({ digest: result.digest, sources: { a: "b" } });
  const record: TraceRecord = { event: 1, timeUs: 2, host: null, action: "a.b" };
  expect(formatTraceRecord(record)).toBe('{"event":1,"timeUs":2,"action":"a.b"}');
  expectTypeOf({ forbidden: new Set<string>(), orders: "none" as const }).toExtend<AnalysisOptions>();
  expectTypeOf((each: RunResult) => each.unstruck.map(({ code }) => code).length + each.planned).returns.toBeNumber();
  expectTypeOf((each: TraceRecord) => each.cause).returns.toBeNumber();
  expectTypeOf((each: AnalysisOptions) => each.models.length).returns.toBeNumber();
  expectTypeOf<[Struck, Shared]>().toEqualTypeOf<[StrikePoint, CommonFields]>();
});

/** A host with only the members that e67b4ad had. */
function oldHost({ channel: _channel, identify: _identify, onStop: _stop, onUncaught: _uncaught, ...host }: Host) {
  const open = async (...args: Parameters<Host["disk"]["open"]>) => {
    const { writeAndSync: _writeAndSync, ...file } = await host.disk.open(...args);
    return file;
  };
  return { ...host, disk: { ...host.disk, open } };
}

test("replicas keep their updates on a host without the newer members, and OpReplica is a class", async () => {
  const options = { type: gCounter, peers: [], port: 7, roundUs: 20_000, roundBytesMax: 1_000, journalBytesMax: 4_000 };
  const starts = {
    deltas: (host: Host) => Replica.start(oldHost(host), { ...options, deltaCountMax: 9 }),
    operations: (host: Host) =>
      OpReplica.start(oldHost(host), { ...options, operationCountMax: 9, holdBackCountMax: 9 }),
  };
  for (const [mode, start] of Object.entries(starts)) {
    const seen: unknown[] = [];
    const program = async (host: Host): Promise<void> => {
      const replica = await start(host);
      await replica.update((state, actor) => gCounterIncrement(state, actor, 1));
      seen.push([gCounterValue(replica.state), replica instanceof OpReplica, replica instanceof Replica]);
    };
    await withNodeEngine({}, async (engine) => {
      const control = new Control({ seed: "old", engine });
      control.addHost({ name: "n1", program });
      control.boot("n1", true);
      await control.run(300_000);
      control.powerLoss("n1");
      control.boot("n1");
      await control.run(600_000);
    });
    expect(seen).toEqual([1, 2].map((value) => [value, mode === "operations", true]));
  }
});

test("a program may return a handle, and calling a Program has the type that it had", () => {
  type Start = (host: Host) => Promise<{ stop(): void }>;
  expectTypeOf<Start>().toExtend<Program>();
  expectTypeOf<Start>().toExtend<Server>();
  expectTypeOf<Program>().toExtend<(host: Host) => void | Promise<void>>();
  expectTypeOf((program: Program, host: Host) => program(host)).returns.toEqualTypeOf<void | Promise<void>>();
});
