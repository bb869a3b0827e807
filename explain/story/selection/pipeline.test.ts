import { expect, test } from "vitest";
import { execute } from "../../../run/execute.ts";
import { scenario } from "../../../run/scenario.ts";
import { openJournal } from "../../../systems/kit/json-journal.ts";
import { rpc } from "../../../systems/kit/rpc.ts";
import { record } from "../../reruns/recording.ts";
import { withEchoes, withRepeats } from "../lines/merge.ts";
import { stepOf, stepsTo } from "./pipeline.ts";

const api = rpc(7000, ["put", "sweep", "ping"]);
const roles = rpc(7000, ["role"]);
const sleep = (host, ms) => host.timers.sleep(ms * 1000);
const programs = {
  n1: async (host) => {
    const { append } = await openJournal(host, { apply: () => "done", snapshot: () => [] });
    api.serve(host, { put: (key) => append({ key }), sweep: (gone) => append({ gone }), ping: () => true });
    await sleep(host, 400);
    await append({ becomes: await roles.client(host, "n3").role() });
    for (let count = 0; count < 30; count++) await append({ count });
  },
  n2: async (host) => {
    await sleep(host, 50);
    for (let i = 0; i < 40; i++) await api.client(host, "n1").put(`k${i}`);
    for (let i = 0; i < 30; i++) await api.client(host, "n1").ping();
  },
  n3: async (host) => {
    const { append } = await openJournal(host, { apply: () => {}, snapshot: () => [] });
    roles.serve(host, { role: () => "spare" });
    await append({ demotes: "n1" });
    await sleep(host, 150);
    await api.client(host, "n1").sweep([...Array(300).fill("old"), "k7"]);
  },
};

const subject = scenario({
  name: "swept",
  title: "swept",
  watch: () => ({}),
  faults: { kinds: [] },
  nodeNames: ["n1", "n2", "n3"],
  node: (name) => programs[name],
});
const input = { seed: "1", settings: { chaosUs: 1_000_000, latencyUs: 500, hasFaults: false, isSteady: true } };
const traced = (variant) => execute(variant, input, { isTracing: true, isTracingContents: true });
const recording = await record(traced, subject, new Set(), 0, new Set(["n1", "n3"]));

function stepsFor(evidence, hasAllSteps = false): string {
  const steps = stepsTo({ recording, evidence: { proof: [], ...evidence }, end: null, suspects: [], hasAllSteps });
  return steps.flatMap(({ step, text }) => (step === null ? [] : text)).join("\n");
}
const text = stepsFor({ lines: ["a key is lost"], about: ["n1", "k7"] });

test("the steps are the calls and records with the violation's key, whoever made them", async () => {
  expect(recording.outcome.result.digest).toBe((await execute(subject, input)).result.digest);
  // The code of `rpc` and of the journal is no place in the user's system.
  expect(recording.sites.flatMap(({ callers }) => callers).filter((it) => it.includes("systems/kit/"))).toEqual([]);
  expect(text).toMatch(/^n2 .*to n1: put\("k7"\) -> "done"/m);
  expect(text).toContain('n1 appends {"key":"k7"} to /journal');
  expect(text).toMatch(/^n3 .*to n1: sweep\(\[….*"old","k7"\]\) -> "done"/m);
  expect(text).not.toMatch(/k[0-68]|\/journal\//);
});

test("a change that names no key is shown with its causes on another host", () => {
  expect(text).toMatch(/n3 appends \{"demotes":"n1"\}.*to n3: role\(\) -> "spare".*n1 appends \{"becomes":"spare"\}/s);
});

test("only lines with the same contents are merged, and no handshake is a step", () => {
  expect(text).toMatch(/ping\(\) -> true \(and 29 more like it/);
  expect(text).toMatch(/"count":29\} to \/journal -> "done"$/m);
  expect(text).not.toMatch(/count.*more like it/);
  expect(stepsFor({ lines: [""] }, true)).not.toContain("rpc-");
});

test("equal writes stay apart if different lines of the program made them", () => {
  const write = (source, at) => ({ at, source, host: "n1", peers: [], sort: "file", shape: "append", data: "commit" });
  const merged = (...sources) => withRepeats(sources.map(write), [], () => false).length;
  expect([merged("store.js:1", "store.js:1"), merged("store.js:1", "store.js:2")]).toEqual([1, 2]);
});

test("a merged step gives the time of the other hosts if it differs", () => {
  const restart = (timeUs, at) => ({ at, timeUs, host: `n${at}`, peers: [], sort: "machine", words: () => "restarts" });
  const textOf = (...times) => stepOf(withEchoes(times.map(restart), () => false)[0], [], "").text;
  expect(textOf(1000, 1000)).toBe("restarts (likewise n1)");
  expect(textOf(1000, 2000)).toBe("restarts (likewise n1 at 2.000 ms)");
  expect(textOf(1000, 2000, 3000)).toBe("restarts (likewise n1, n2 by 3.000 ms)");
});

test("file calls are not merged if that would hide their order on a shared disk", () => {
  const linesOn = (disk, ...calls) =>
    calls.map(([host, verb, path = "/a"], at) => {
      const file = { host, verb, path, disk: disk ?? host };
      return { at, timeUs: at, host, peers: [], sort: "stored", shape: verb, data: verb, file };
    });
  const reads = [
    ["n1", "read"],
    ["n2", "read"],
  ];
  expect(["n1", null].map((disk) => withEchoes(linesOn(disk, ...reads), () => false).length)).toEqual([2, 1]);
  const around = (disk, path) =>
    withRepeats(linesOn(disk, reads[0], ["n2", "write", path], reads[0]), [], () => false).length;
  expect([around("n1", "/a"), around("n1", "/b"), around(null, "/a")]).toEqual([3, 2, 2]);
});

test("the wording of a violation changes no step, and its names stand in for data that it lacks", () => {
  expect(stepsFor({ lines: ['n2 read "k3" at 400 ms'], about: ["n1", "k7"] })).toBe(text);
  expect(stepsFor({ lines: ["n1 has lost k7"] })).toBe(text);
});

test("a service's requests are merged only if they are equal", () => {
  const places = recording.outcome.trace.flatMap(({ host, action }, at) => (host + action === "n2net.send" ? at : []));
  const steps = ["SET l -> nil", "SET l -> nil", "SET l -> OK"].map((text, i) => ({ at: places[i], text, mark: "" }));
  const findings = { steps, faults: [], values: [], hidden: new Set() };
  const lines = stepsTo({ recording, evidence: { proof: [], lines: [""] }, end: null, suspects: [], findings });
  expect(lines.flatMap(({ text }) => /^SET l -> \w+( \(and 1 more)?/.exec(text)?.[0] ?? [])).toEqual([
    "SET l -> nil (and 1 more",
    "SET l -> OK",
  ]);
});
