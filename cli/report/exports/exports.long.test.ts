/** Each format is read here as strictly as its own specification says. */
import { beforeAll, expect, test } from "vitest";
import { selectScenarios } from "../../../campaign/catalog.ts";
import { checkHistory } from "../../../checkers/check.ts";
import { readHistory } from "../../../checkers/formats/read-history.ts";
import type { EventType, HistoryEvent } from "../../../checkers/history.ts";
import { execute } from "../../../run/execute.ts";
import type { RunOutcome } from "../../../run/result.ts";
import { toEdn } from "./edn.ts";
import { EXPORTS } from "./formats.ts";

let failed: RunOutcome;
let held: RunOutcome;

beforeAll(async () => {
  const entries = await selectScenarios({ arguments: ["lesson-stale-read", "kv"], isAll: true });
  const run = (name: string, seed: string): Promise<RunOutcome> =>
    execute(entries.find(({ scenario }) => scenario.name === name)!.scenario, { seed }, { isTracing: true });
  failed = await run("lesson-stale-read", "13");
  held = await run("kv", "9");
});

test("perfetto: slices of a thread do not overlap, and each arrow leads from a slice to a later one", () => {
  type Event = { ph: string; name: string; pid: number; tid: number; ts: number; dur: number; id: number; bp?: string };
  const { traceEvents } = JSON.parse(EXPORTS["perfetto"]!(held)) as { traceEvents: Event[] };
  const threads = new Map<string, Event[]>();
  for (const event of traceEvents.filter(({ ph }) => ph === "X")) {
    expect(Number.isInteger(event.ts) && Number.isInteger(event.dur) && event.dur >= 0).toBe(true);
    const thread = `${event.pid}/${event.tid}`;
    threads.set(thread, [...(threads.get(thread) ?? []), event]);
  }
  for (const slices of threads.values()) {
    slices.sort((x, y) => x.ts - y.ts);
    slices.forEach(
      (slice, i) => void (i > 0 && expect(slice.ts).toBeGreaterThanOrEqual(slices[i - 1]!.ts + slices[i - 1]!.dur)),
    );
  }
  const slicesAt = new Set([...threads.values()].flat().map(({ pid, tid, ts }) => `${pid}/${tid}/${ts}`));
  const starts = traceEvents.filter(({ ph }) => ph === "s");
  const ends = new Map(traceEvents.filter(({ ph }) => ph === "f").map((event) => [event.id, event]));
  expect(starts.length).toBeGreaterThan(500);
  expect(ends.size).toBe(starts.length);
  for (const start of starts) {
    const end = ends.get(start.id)!;
    expect(end.bp).toBe("e");
    expect(end.ts).toBeGreaterThan(start.ts);
    for (const { pid, tid, ts } of [start, end]) expect(slicesAt).toContain(`${pid}/${tid}/${ts}`);
  }
});

test("shiviz: the first line reads every record, and clocks count the records of each host", () => {
  const [expression, delimiter, ...lines] = EXPORTS["shiviz"]!(failed).split("\n");
  expect(delimiter).toBe("");
  const found = [...lines.join("\n").matchAll(new RegExp(expression!, "g"))];
  expect(found).toHaveLength((lines.length - 1) / 2);
  const counts = new Map<string, number>();
  for (const { groups } of found) {
    const { host, clock } = groups as { host: string; clock: string };
    const seen = JSON.parse(clock) as { [host: string]: number };
    const count = (counts.get(host) ?? 0) + 1;
    counts.set(host, count);
    expect(seen[host]).toBe(count);
    for (const [other, known] of Object.entries(seen)) expect(known).toBeLessThanOrEqual(counts.get(other) ?? 0);
  }
  const last = JSON.parse(found.at(-1)!.groups!["clock"]!) as object;
  expect(Object.keys(last).length).toBeGreaterThan(3);
});

test("porcupine: a linearization names each completed operation of its key once, in an order that respects time", () => {
  type Partition = {
    History: { ClientId: number; Start: number; End: number; Description: string }[];
    PartialLinearizations: { Index: number; StateDescription: string }[][];
    Largest: { [index: string]: number };
  };
  const { Partitions, Annotations } = JSON.parse(EXPORTS["porcupine"]!(held)) as {
    Partitions: Partition[];
    Annotations: { Tag: string; Start: number; End: number }[];
  };
  expect(Partitions.length).toBeGreaterThan(1);
  expect(Annotations.length).toBeGreaterThan(3);
  for (const { History, PartialLinearizations } of Partitions) {
    const [order] = PartialLinearizations;
    const places = order!.map(({ Index }) => Index);
    expect(new Set(places).size).toBe(places.length);
    places.forEach((later, i) => {
      for (const earlier of places.slice(0, i)) expect(History[later]!.End).toBeGreaterThan(History[earlier]!.Start);
    });
    for (const { Start, End } of History) expect(End).toBeGreaterThan(Start);
  }
});

test.each([
  ["register", () => failed, "invalid"],
  ["key-value store", () => held, "valid"],
] as const)("edn: the history of a %s comes to the same verdict when it is read again", (_, outcome, verdict) => {
  const history = readHistory([EXPORTS["edn"]!(outcome())]);
  expect(history.format).toBe("jepsen-edn");
  expect(history.events.map(({ timeUs }) => timeUs)).toEqual(outcome().history.map(({ timeUs }) => timeUs));
  expect(checkHistory(history).kind).toBe(verdict);
});

test("edn: completions repeat what was asked, keys are pairs with the value, micro-operations have keywords", () => {
  const event = (index: number, type: EventType, more: Partial<HistoryEvent>): HistoryEvent => ({
    index,
    timeUs: index,
    process: 0,
    type,
    f: "read",
    value: null,
    ...more,
  });
  const text = toEdn({
    history: [
      event(0, "invoke", { f: "cas", key: "x", value: ["a", null] }),
      event(1, "ok", { f: "cas", key: "x", result: false }),
      event(2, "invoke", { key: "x" }),
      event(3, "ok", { key: "x" }),
      event(4, "invoke", { f: "txn", value: [["append", "x", { y: [1, '"\n'] }] as const, ["r", "x", null] as const] }),
      event(5, "info", { f: "txn", error: "no answer" }),
    ],
  });
  const transaction = ':f :txn, :value [[:append "x" {"y" [1 "\\"\\n"]}] [:r "x" nil]]';
  expect(text.split("\n")).toEqual([
    '{:index 0, :time 0, :process 0, :type :invoke, :f :cas, :value ["x" ["a" nil]]}',
    '{:index 1, :time 1000, :process 0, :type :fail, :f :cas, :value ["x" ["a" nil]]}',
    '{:index 2, :time 2000, :process 0, :type :invoke, :f :read, :value ["x" nil]}',
    '{:index 3, :time 3000, :process 0, :type :ok, :f :read, :value ["x" nil]}',
    `{:index 4, :time 4000, :process 0, :type :invoke, ${transaction}}`,
    `{:index 5, :time 5000, :process 0, :type :info, ${transaction}, :error "no answer"}`,
    "",
  ]);
});
