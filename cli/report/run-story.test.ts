import { expect, test } from "vitest";
import { printStory } from "./run-story.ts";

const settings = { nodes: 3, clients: 2, chaosUs: 9, latencyUs: 5, healing: "all", ties: "pct", isFifo: true };
const plan = {
  faults: [
    { kind: "partition", struck: { links: ["n1>n2"] } },
    { kind: "kill", struck: {} },
  ],
};
const outcome = {
  result: { input: { settings, plan } },
  prints: [],
  faultWindows: [
    { kind: "partition", hosts: [], startUs: 1500, endUs: 3500 },
    { kind: "kill", hosts: ["n2"], startUs: 5000, endUs: 6000 },
  ],
  history: [
    { type: "invoke", process: 1, f: "put", key: "k0", value: "v1", timeUs: 1000 },
    { type: "ok", process: 1, f: "put", key: "k0", value: null, timeUs: 2000 },
    { type: "invoke", process: 2, f: "get", key: "k1", value: null, timeUs: 3000 },
    { type: "ok", process: 2, f: "get", key: "k1", value: null, timeUs: 4000 },
  ],
};

function printed(isVerbose: boolean, given: string[] = []): string[] {
  const lines: string[] = [];
  const terminal = { isVerbose, style: { yellow: String }, out: (text) => lines.push(text.trim()) };
  printStory(terminal, outcome, {}, given);
  return lines;
}

test("a run has its main settings, faults with their hosts, and operations with their arguments", () => {
  expect(printed(false, ["ties"])).toEqual([
    "settings nodes=3 clients=2 chaosUs=9 latencyUs=5 ties=pct (--verbose shows 2 more)",
    '1.000 ms  c2 invokes put k0 "v1"',
    "1.500 ms  fault partition (n1→n2)",
    '2.000 ms  c2 completes put k0 "v1"',
    "3.000 ms  c1 invokes get k1",
    "3.500 ms  heal partition (n1→n2)",
    "4.000 ms  c1 completes get k1 -> null",
    "5.000 ms  fault kill (n2)",
    "6.000 ms  heal kill (n2)",
  ]);
});

test("--verbose shows every setting", () => {
  expect(printed(true)[0]).toBe("settings nodes=3 clients=2 chaosUs=9 latencyUs=5 healing=all ties=pct isFifo=true");
});
