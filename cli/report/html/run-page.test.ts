import { gunzipSync } from "node:zlib";
import { expect, test } from "vitest";
import type { HistoryEvent } from "../../../checkers/history.ts";
import type { RunOutcome, RunResult } from "../../../run/result.ts";
import type { TraceRecord } from "../../../sim/trace.ts";
import { RunModel } from "./page/model.ts";
import { addressOf, recordAtAddress } from "./page/address.ts";
import { Search } from "./page/search.ts";
import { failureOf, stepsIn } from "./page/selection.ts";
import { type RunPageDocument, runPage } from "./run-data.ts";
import { formatPage } from "./write-page.ts";

const HOSTILE = "</script><b>\u2028\u2029<!--";

/** c1 asks n1, whose answer comes before n1 dies; the second question is lost. */
const TRACE: readonly TraceRecord[] = [
  { event: 0, timeUs: 0, host: "n1", action: "host.boot", data: { incarnation: 1 }, cause: 0 },
  { event: 1, timeUs: 5, host: "n1", action: "host.observe", data: { observed: "state", role: "leader" }, cause: 0 },
  { event: 2, timeUs: 10, host: "c1", action: "client.invoke", data: { process: 0, f: "read" }, cause: 0 },
  { event: 2, timeUs: 10, host: "c1", action: "net.send", data: { to: "n1", ordinal: 0 }, cause: 0 },
  { event: 3, timeUs: 20, host: "n1", action: "net.deliver", data: { from: "c1", ordinal: 0 }, cause: 2 },
  { event: 3, timeUs: 20, host: "n1", action: "net.send", data: { to: "c1", ordinal: 0 }, cause: 2 },
  { event: 4, timeUs: 30, host: "c1", action: "net.deliver", data: { from: "n1", ordinal: 0 }, cause: 3 },
  { event: 4, timeUs: 30, host: "c1", action: "client.ok", data: { process: 0, f: "read", value: HOSTILE }, cause: 3 },
  {
    event: 5,
    timeUs: 40,
    host: null,
    action: "nemesis.strike",
    data: { fault: 0, kind: "kill", hosts: ["n1"], links: [] },
    cause: 0,
  },
  { event: 5, timeUs: 40, host: "n1", action: "host.kill", data: { reason: "kill", incarnation: 1 }, cause: 0 },
  { event: 6, timeUs: 45, host: "c1", action: "client.invoke", data: { process: 0, f: "read" }, cause: 4 },
  { event: 6, timeUs: 45, host: "c1", action: "net.drop", data: { to: "n1", ordinal: 1, reason: "closed" }, cause: 4 },
  { event: 7, timeUs: 50, host: null, action: "nemesis.heal", data: { fault: 0, kind: "kill", effects: 1 }, cause: 5 },
  { event: 7, timeUs: 50, host: "n1", action: "host.boot", data: { incarnation: 2 }, cause: 5 },
];

const HISTORY: readonly HistoryEvent[] = [
  { index: 0, timeUs: 10, process: 0, type: "invoke", f: "read", value: null },
  { index: 1, timeUs: 30, process: 0, type: "ok", f: "read", value: HOSTILE },
  { index: 2, timeUs: 45, process: 0, type: "invoke", f: "read", value: null },
];

const RESULT = {
  scenario: HOSTILE,
  seed: "1",
  verdict: "held",
  digest: "00",
  events: 7,
  virtualUs: 60,
  properties: [{ name: "linearizable", verdict: "valid", reason: "", monitor: false }],
  input: { seed: "1", settings: { nodes: 1 } },
} as unknown as RunResult;

const outcome: RunOutcome = {
  result: RESULT,
  history: HISTORY,
  trace: TRACE,
  verdicts: [],
  prints: [],
  faultWindows: [],
};

test("the file loads nothing, and what runs hold cannot end its elements", async () => {
  const document = runPage(outcome, { replay: `replay ${HOSTILE}` });
  const html = await formatPage(document);
  expect(html.match(/<script/g)).toHaveLength(4);
  expect(html.match(/<\/script>/g)).toHaveLength(4);
  expect(html).not.toMatch(/\bsrc=|@import|https?:\/\/(?!www\.w3\.org\/)/);
  const textIn = (id: string): string =>
    gunzipSync(Buffer.from(new RegExp(`id="${id}">([^<]+)<`).exec(html)![1]!, "base64")).toString();
  expect(JSON.parse(textIn("data"))).toEqual(document.page);
  expect([textIn("texts")]).toEqual(document.texts);
});

function modelOf({ page, texts }: RunPageDocument): RunModel {
  const made = new RunModel(page);
  for (const [slice, text] of texts.entries()) made.texts.add(slice, text);
  return made;
}

const model = modelOf(runPage(outcome, { replay: "" }));
const search = new Search(model);
search.extend();
const indexOf = (action: string, event: number): number =>
  TRACE.findIndex((record) => record.action === action && record.event === event);
const names = (records: readonly number[]): string[] => records.map((i) => `${model.hostOf(i)} ${model.actionOf(i)}`);

test("a record's causes lead back over its messages to what the client asked", () => {
  expect(names(model.chainOf(indexOf("client.ok", 4)))).toEqual([
    "c1 client.invoke",
    "c1 net.send",
    "n1 net.deliver",
    "n1 net.send",
    "c1 net.deliver",
    "c1 client.ok",
  ]);
  expect([...model.arrows]).toEqual([indexOf("net.deliver", 3), indexOf("net.deliver", 4)]);
});

test("shows when a host led, was down, what it had shown of itself, and which messages were lost", () => {
  const n1 = model.page.hosts.indexOf("n1");
  expect(model.roles[n1]).toEqual([
    { host: n1, role: "leader", fromUs: 5, toUs: 40 },
    { host: n1, role: "down", fromUs: 40, toUs: 50 },
  ]);
  const shownBy = (i: number): string[] => [...model.statesAfter(i)!.of(n1).observed.keys()];
  expect(shownBy(indexOf("net.send", 3))).toEqual(["state"]);
  expect(shownBy(TRACE.length - 1)).toEqual([]);
  expect(model.changeBefore(indexOf("net.send", 3))).toBe(indexOf("host.observe", 1));
  expect([...model.lost, ...model.lostTo]).toEqual([indexOf("net.drop", 6), n1]);
  expect(model.page.faults).toEqual([
    {
      kind: "kill",
      record: indexOf("nemesis.strike", 5),
      startUs: 40,
      endUs: 50,
      hosts: [n1],
      effects: 1,
      details: "",
    },
  ]);
});

test("operations have their answers, and stay open without one", () => {
  expect(model.page.operations.map(({ text, returnUs }) => ({ text, returnUs }))).toEqual([
    { text: `read -> ${JSON.stringify(HOSTILE)}`, returnUs: 30 },
    { text: "read", returnUs: null },
  ]);
});

test("a read of nothing shows it, and a write that was answered with nothing is ok", () => {
  const event = (index: number, type: "invoke" | "ok", f: string, value: string | null): HistoryEvent => ({
    index,
    timeUs: index,
    process: 0,
    type,
    f,
    key: "k",
    value,
  });
  const history = [event(0, "invoke", "get", null), event(1, "ok", "get", null)];
  history.push(event(2, "invoke", "put", "v"), event(3, "ok", "put", null));
  expect(runPage({ ...outcome, history }, { replay: "" }).page.operations.map(({ text }) => text)).toEqual([
    "get k -> null",
    'put k "v" ok',
  ]);
});

test("an operation without an answer lasts until its client goes down, or until the end", () => {
  const killed: TraceRecord = { event: 8, timeUs: 52, host: "c1", action: "host.kill", data: {}, cause: 0 };
  const untilUs = (trace: readonly TraceRecord[]): number[] =>
    runPage({ ...outcome, trace }, { replay: "" }).page.operations.map((operation) => operation.untilUs);
  expect(untilUs([...TRACE, killed])).toEqual([30, 52]);
  expect(untilUs(TRACE)).toEqual([30, 60]);
});

test("finds records by action and by data", () => {
  expect([...search.find("CLOSED")]).toEqual([indexOf("net.drop", 6)]);
  expect(search.find("client.")).toHaveLength(3);
  expect(search.find("[(.*")).toHaveLength(0);
});

test("a search finds what is not ASCII, and once where it stands twice", () => {
  expect([...search.find("\u2028")]).toEqual([indexOf("client.ok", 4)]);
  expect([...search.find("</SCRIPT>")]).toEqual([indexOf("client.ok", 4)]);
  expect(model.dataOf(indexOf("client.ok", 4))["value"]).toBe(HOSTILE);
});

test.each([
  ["c1 loses a packet", "net.drop", 6],
  ["role leader", "host.observe", 1],
  ['role "Leader"', "host.observe", 1],
  ["kill n1", "nemesis.strike", 5],
  ["client c1 read ->", "client.ok", 4],
  ["lost", "net.drop", 6],
  ["crash", "host.kill", 5],
  ["down", "host.kill", 5],
  ["#1", "host.observe", 1],
  ["0.005", "host.observe", 1],
])("a search finds the words %s, which the page shows", (query, action, event) => {
  expect([...search.find(query)]).toEqual([indexOf(action, event)]);
});

test("the effects of a fault are its own, and not those of its event", () => {
  const effect = (fault: number): TraceRecord => ({ ...TRACE[11]!, action: "nemesis.effect", data: { fault } });
  const trace = TRACE.toSpliced(10, 0, effect(1)).toSpliced(12, 0, effect(0));
  const own = modelOf(runPage({ ...outcome, trace }, { replay: "" }));
  expect(own.faultEffectsOf(indexOf("nemesis.strike", 5)).map((i) => own.actionOf(i))).toEqual(["net.drop"]);
});

test("a check that names no operation is blamed on the entry with which it begins to fail", () => {
  const evidence = { property: "own", lines: ["wrong"], proof: [] };
  const verdicts = [{ name: "own", verdict: { kind: "invalid", checker: "own", operations: 1, evidence } }] as const;
  const result = { ...RESULT, verdict: "failed", properties: [{ name: "own", verdict: "invalid", reason: "" }] };
  const failed = { ...outcome, verdicts, result: result as unknown as RunResult };
  expect(failureOf(modelOf(runPage(failed, { replay: "", wrongEntry: 1 })))).toBe(indexOf("client.ok", 4));
});

test("a host is down after the fault that kills it, and up after its boot", () => {
  const statusAfter = (i: number): string => model.statesAfter(model.settledAt(i))!.of(0).status;
  const records = [indexOf("client.ok", 4), indexOf("nemesis.strike", 5), indexOf("host.boot", 7)];
  expect(records.map(statusAfter)).toEqual(["up", "down", "up"]);
});

test("every record has its own address, and no other address names a record", () => {
  for (const i of TRACE.keys()) expect(recordAtAddress(model, addressOf(model, i))).toBe(i);
  for (const address of ["#event=99999", "#event=2&record=3", "#event=2&record=0", "#event=x", "#top"])
    expect(recordAtAddress(model, address), address).toBeNull();
});

test("a step that left no record gets one, and the other steps keep theirs", () => {
  const line = (text: string, record: number, hasNoRecord: boolean) => {
    const { event, timeUs } = TRACE[record]!;
    return { text, step: { event, timeUs, mark: "", record, hasNoRecord, host: "n1" } };
  };
  const lines = [line("a", 4, false), line("b", 4, true), line("c", 4, true), line("d", 5, false)];
  const own = modelOf(runPage(outcome, { replay: "", explanation: { lines, curve: [] } }));
  const selected = stepsIn(own).map(({ record }) => own.dataOf(record!)["text"] ?? own.actionOf(record!));
  expect(selected).toEqual(["net.deliver", "b", "c", "net.send"]);
});

test("an exposed state loses the fields that a record removes", () => {
  const change = (event: number, data: object) => ({ ...TRACE[1]!, event, data: { observed: "state", ...data } });
  const trace = [change(1, { "log[0]": 1, "log[1]": 2 }), change(2, { path: "/a", $removed: ["log[1]"] })];
  const { observed } = modelOf(runPage({ ...outcome, trace }, { replay: "" }))
    .statesAfter(1)!
    .of(0);
  expect(Object.fromEntries(observed.get("state")!)).toEqual({ "log[0]": 1, path: "/a" });
});
