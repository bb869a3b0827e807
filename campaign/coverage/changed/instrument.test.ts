import * as vm from "node:vm";
import { expect, test } from "vitest";
import { originalColumn, withoutProbes } from "../../../runtime/loader/probes.mjs";
import { Random } from "../../../sim/random.ts";
import { instrument } from "./instrument.ts";

function probed(text: string, isChanged: (line: number) => boolean, name = "a.js") {
  const probes: (readonly number[])[] = [];
  const changedLineAt = (line: number) => (isChanged(line + 1) ? line + 1 : undefined);
  return { code: instrument(text, { name, changedLineAt, addProbe: (lines) => probes.push(lines) - 1 }), probes };
}

/** Runs a script. Returns what it has logged, and the probes that it has executed. */
function execute(code: string) {
  const [logged, executed] = [[] as unknown[], new Set<number>()];
  const log = (value: unknown) => logged[logged.push(value) - 1];
  const globals = { log, Reflect: { seedbedProbe: (probe: number) => executed.add(probe) } };
  vm.compileFunction(code, [], { contextExtensions: [{ ...globals, globalThis: globals }] })();
  return { logged, executed };
}

/** The changed lines that have a probe that was not executed. */
function missed(text: string, isChanged: (line: number) => boolean = () => true): number[] {
  const { code, probes } = probed(text, isChanged);
  const { executed } = execute(code!);
  return [...new Set(probes.flatMap((lines, probe) => (executed.has(probe) ? [] : lines)))].sort((x, y) => x - y);
}

test("finds the statements and the branches within a line that are not executed", () => {
  const lines = [
    "const yes = log(1), no = 0;",
    "no && log(2); // missed",
    "yes && log(3);",
    "log(yes ? 4 : 5); // missed",
    "if (yes) log(6); // missed",
    "for (const each of [yes, no]) if (each) log(7);",
    "[].map((each) => each); // missed",
    "class Unused {",
    "  field = 1; // missed",
    "  method() {",
    "    return 1; // missed",
    "  }",
    "}",
    "if (no) return; // missed",
  ];
  expect(missed(lines.join("\n"))).toEqual(lines.flatMap((line, i) => (line.endsWith("missed") ? i + 1 : [])));
});

test("a text that cannot be parsed throws SyntaxError", () => {
  expect(() => probed("let a = ;", () => true)).toThrow(SyntaxError);
});

test("no line counts as executed only because the statement around it was", () => {
  const lines = [
    "switch (1) {",
    "  case 0: // never",
    "  case 1:",
    "    break",
    "  default: // never",
    "}",
    "try { log(1)",
    "} catch (error) { // never",
    "}",
    "log.absent?.a.b(",
    "  log(2), // never",
    ")",
    "for (;;",
    "  log(3)) // never",
    "  break",
    "const curried = () =>",
    "  () => 1 // never",
    "const unused = () => {",
    "  function inner() {} // never",
    "}",
    "if (log(0)) {",
    "  log(4) // never",
    "} // never",
    "if (log(1)) return",
    ";[5].map(log) // never",
  ];
  const { code, probes } = probed(lines.join("\n"), () => true);
  const ran = [...execute(code!).executed].flatMap((probe) => probes[probe]!.map((line) => lines[line - 1]!));
  expect(ran.filter((line) => line.endsWith("never"))).toEqual([]);
  expect(ran).toContain("  case 1:");
  expect(missed(lines.join("\n"))).toEqual(expect.arrayContaining([2, 5, 8, 11, 14, 17, 22, 25]));
  expect(probed("if (a) {\n  b();\n} else {\n  c();\n}", (line) => line > 2).probes).toEqual([[4], []]);
  expect(probed("if (a) return\n;[b] = c", (line) => line === 2).probes).toEqual([[2], []]);
});

test("a line inside a template string, an enum and a default in a pattern count", () => {
  expect(probed("query(`\n  SELECT 1\n  FROM a\n`);", (line) => line === 2).probes).toEqual([[2], []]);
  expect(probed("export enum A {\n  B = 2,\n}", (line) => line === 2, "a.ts").probes).toEqual([[2], []]);
  expect(missed("const { a = 1 } = { a: 2 };\nlog({ ...(0 && {}) });")).toEqual([1, 2]);
});

test("functions keep their names, and errors their messages", () => {
  const failing = [
    "(none ?? other).run()",
    "new (none || other)()",
    "(none ?? other)``",
    "for (const each of none ?? other);",
    "const { a } = other && none",
    "let a; [a] = none ?? other",
    "[...(none ?? other)]",
    "(({ a } = none) => {})()",
    "other[none ?? 'a']()",
    "(none ? none : other).run()",
    "other?.run(1)",
    "log?.(...other)",
    "(function* () { yield* none ?? other; })().next()",
  ];
  const text = `const Reflect = 1, none = null, other = {};
    let late; late ??= (() => {}); log(late.name);
    log(new (class { field = ((function () {})) })().field.name);
    const { given = (class {}) } = other; log(given.name);
    ${failing.map((each) => `try { ${each} } catch ({ message }) { log(message); }`).join("\n")}`;
  const { logged } = execute(text);
  expect(logged).toHaveLength(3 + failing.length);
  expect(execute(probed(text, () => true).code!).logged).toEqual(logged);
  expect(probed("class A { f = (() => {}) satisfies F; g = <F>function () {} }", () => true, "a.ts").code).toBeNull();
});

test("a probe without lines shows that the file was loaded", () => {
  const { code, probes } = probed("function f() {\n  return 1\n}\nif (0) f() // end", (line) => line === 2);
  expect([...execute(code!).executed].map((probe) => probes[probe])).toEqual([[]]);
});

test("a changed condition counts as partly executed if it never selects an unchanged branch", () => {
  expect(missed("if (log(0)) {\n  log(1);\n}\nif (log(0)) {\n  log(2);\n}", (line) => line === 4)).toEqual([4]);
});

test("comments, types and imports get no probes", () => {
  const text = `import { a } from "a";\n// note\ntype T = {\n  a: 1;\n};\ninterface I { b(): void }\ndeclare const c: T;
    export function f(\n  x: number,\n): {\n  y: string;\n} {\n  /* note */\n  return UNCHANGED;\n}`;
  const unchanged = text.split("\n").findIndex((line) => line.includes("UNCHANGED")) + 1;
  expect(probed(text, (line) => line !== unchanged, "a.ts").code).toBeNull();
});

test("restores the text and its columns, whatever its characters", () => {
  const text = '\uFEFF#!/usr/bin/env node\r\n"use strict";\r\nif ("żółć 🌱" && a) b(); else fail();\r\n';
  const { code } = probed(text, () => true);
  expect(code).toMatch(/^\uFEFF#!.*\r\n"use strict";\r\n\/\*probe/);
  expect(withoutProbes(code!)).toBe(text);
  const columnIn = (each: string) => each.split("\n")[2]!.indexOf("fail") + 1;
  expect(originalColumn(code!, 3, columnIn(code!))).toBe(columnIn(text));
});

test("random programs behave the same with probes on random lines", () => {
  for (let seed = 0; seed < 200; seed++) {
    const random = new Random(String(seed), "program");
    const gap = () => random.pick([" ", "\n"]);
    const value = (depth: number): string => {
      const inner = () => value(depth - 1);
      const forms = [
        () => `log(${inner()}${gap()}? ${inner()}${gap()}: ${inner()})`,
        () => `log(${inner()} ${random.pick(["&&", "||", "??"])}${gap()}${inner()})`,
        () => `log([1].map((x = ${inner()}) =>${gap()}${inner()})[0])`,
        () => `log((log(${random.below(2)}) ? log : null)?.(${gap()}${inner()}))`,
        () => `log(new (class { f = () => 1; g = ${inner()} })().f.name)`,
      ];
      return depth === 0 ? `log(${random.pick([0, 1, null])})` : random.pick(forms)();
    };
    const statement = (depth: number): string => {
      const inner = () => statement(depth - 1);
      const forms = [
        () => `if (${value(1)})${gap()}${inner()}`,
        () => `if (${value(1)})${gap()}${inner()}else ${inner()}`,
        () => `{${inner()}${inner()}}`,
        () => `l${depth}: for (const x of [1, 2])${gap()}if (x > 1) continue l${depth}; else ${inner()}`,
        () => `do ${inner()}while (0);`,
        () => `try {${inner()}throw 1}${gap()}catch {${inner()}}`,
        () => `switch (${value(0)}) { case 0:${gap()}case 1:${gap()}}`,
        () => `switch (${value(0)}) { case 1: ${inner()}default: ${inner()}}`,
      ];
      return depth === 0 ? value(random.below(3)) + random.pick([";", "\n"]) : random.pick(forms)();
    };
    const text = statement(3) + statement(2);
    const changed = text.split("\n").map(() => random.chance(400_000));
    const code = probed(text, (line) => changed[line - 1]!).code ?? text;
    expect(withoutProbes(code)).toBe(text);
    expect(execute(code).logged, text).toEqual(execute(text).logged);
  }
});
