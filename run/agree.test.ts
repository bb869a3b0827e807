import { expect, test } from "vitest";
import type { Host } from "../sim/host.ts";
import { nestHost } from "../systems/kit/nested-host.ts";
import { compose } from "./compose/compose.ts";
import { run } from "./execute.ts";
import { scenario } from "./scenario.ts";

const INPUT = { seed: "1", settings: { nodes: 2, chaosUs: 2_000_000, hasFaults: false } };

const toy = (program: (host: Host) => void) =>
  scenario({ name: "toy", title: "toy", watch: () => ({}), node: () => program, faults: { kinds: [] } });

const resultOf = (program: (host: Host) => void) => run(toy(program), INPUT);

const withValues = (first: unknown, second: unknown) =>
  resultOf(async (host) => {
    if (host.name === "n2") await host.timers.sleep(500_000);
    host.agree?.("entry 7", host.name === "n1" ? first : second);
  });

test("a second value fails the run, which names both hosts, times and values", async () => {
  const { properties } = await withValues("a", "b");
  expect(properties).toMatchObject([{ name: "agree", verdict: "invalid" }]);
  expect(properties[0]!.reason).toMatch(/^"entry 7" was "a" on n1 at [\d.]+ ms, but is "b" on n2 at [\d.]+ ms\.$/);
});

test.each([
  ["held", { a: 1, b: new Set([1, 2]) }, { b: new Set([2, 1]), a: 1, c: undefined }],
  ["held", Buffer.from([1]), Uint8Array.of(1)],
  ["failed", Uint8Array.of(200), Uint8Array.of(201)],
  ["failed", new Map([["a", 1]]), new Map([["a", 2]])],
  ["failed", [1, 2], [2, 1]],
  ["held", {}, Object.create(null)],
  ["held", new Error("full"), new Error("full")],
  ["failed", new Error("full"), new Error("missing")],
  ["failed", Uint8Array.of(1).buffer, Uint8Array.of(2).buffer],
  ["failed", 1n, "1"],
  ["failed", Number.NaN, null],
  ["failed", new Date(1), new Date(2)],
  ["failed", `${"x".repeat(99)}a`, `${"x".repeat(99)}b`],
])("the run has %s with %o and %o", async (verdict, first, second) => {
  expect(await withValues(first, second)).toMatchObject({ verdict, tested: { properties: { agree: 1 } } });
});

test("a value is copied at the call, and outlives its boot", async () => {
  const list: number[] = [];
  const { properties } = await resultOf((host) => {
    if (host.name !== "n1") return;
    list.push(host.boot.incarnation);
    host.agree?.(1, list);
    host.exit("again");
  });
  expect(properties[0]!.reason).toMatch(/was \[1\] on n1 .* is \[1,2\] on n1/);
});

test("a function is no value, and keys that never meet check nothing", async () => {
  expect((await withValues(() => 1, 1)).properties[0]!.reason).toContain("the value must be data");
  const { verdict, tested } = await resultOf((host) => host.agree?.(host.name, 1));
  expect([verdict, tested?.properties]).toEqual(["unknown", { agree: 0 }]);
});

test("an object without public fields is refused", async () => {
  const { properties } = await withValues({ pattern: /a/ }, { pattern: /b/ });
  expect(properties[0]!.reason).toContain("this RegExp has no public fields");
});

test("nested hosts and composed programs have their own keys", async () => {
  const groups = (part: string) => (host: Host) => {
    for (const label of "ab") nestHost(host, { label, directory: `/${label}` }).host.agree?.(1, part + label);
  };
  const both = compose({ name: "both", title: "both", parts: { x: toy(groups("x")), y: toy(groups("y")) } });
  expect((await run(both, INPUT)).verdict).toBe("held");
});
