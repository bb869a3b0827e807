import { expect, test } from "vitest";
import { execute } from "../../run/execute.ts";
import { scenario } from "../../run/scenario.ts";
import { openJournal } from "../../systems/kit/json-journal.ts";
import { rpc } from "../../systems/kit/rpc.ts";
import { record } from "../reruns/recording.ts";
import { merged, textOf } from "./lines.ts";
import { isOfTraffic, trafficSteps } from "./traffic.ts";

const api = rpc(7000, ["put", "sweep", "ping"]);
const programs = {
  n1: async (host) => {
    const { append } = await openJournal(host, { apply: () => "done", snapshot: () => [] });
    api.serve(host, { put: (key) => append({ key }), sweep: (gone) => append({ gone }), ping: () => true });
  },
  n2: async (host) => {
    await host.timers.sleep(50_000);
    for (let i = 0; i < 40; i++) await api.client(host, "n1").put(`k${i}`);
    for (let i = 0; i < 30; i++) await api.client(host, "n1").ping();
  },
  n3: async (host) => {
    await host.timers.sleep(150_000);
    await api.client(host, "n1").sweep([...Array(300).fill("old"), "k7"]);
  },
};

test("the steps are the calls and records with the violation's key, whoever made them", async () => {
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
  const recording = await record(traced, subject, new Set(), 0, new Set(["n1"]));
  expect(recording.outcome.result.digest).toBe((await execute(subject, input)).result.digest);
  expect(isOfTraffic(recording, [])).toBe(true);
  // The code of `rpc` and of the journal is no place in the user's system.
  expect(recording.sites.flatMap(({ callers }) => callers).filter((it) => it.includes("systems/kit/"))).toEqual([]);
  const evidence = { property: "kept", lines: ['n2 misses "k7"'], proof: [] };
  const steps = trafficSteps({ recording, habits: new Map(), evidence, end: null, suspects: [] });
  const text = steps.flatMap(({ step, text }) => (step === null ? [] : text)).join("\n");
  expect(text).toMatch(/^n2 .*to n1: put\("k7"\) -> "done"/m);
  expect(text).toContain('n1 appends {"key":"k7"} to /journal');
  expect(text).toMatch(/^n3 .*to n1: sweep\(\[old.*….*k7\]\) -> "done"/m);
  expect(text).toMatch(/ping\(\) -> true \(and 29 more like it/);
  expect(text).not.toMatch(/rpc-|\/journal\//);
});

test("a sentence that a host repeats is one line with a count", () => {
  const lines = ["retries", "retries", "retries", "gives up"].map((text) => ({
    host: "c1",
    text,
    about: [],
    others: [],
  }));
  expect(merged(lines, new Set()).map(textOf)).toEqual(["c1 retries (3 times)", "c1 gives up"]);
});
