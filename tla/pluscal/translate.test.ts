import { describe, expect, it } from "vitest";
import { showSteps } from "../checker/counterexample.ts";
import { checkSpecification } from "../index.ts";
import { check, moduleWith, refusal, statusOf, translated } from "./pluscal.fixture.ts";

const { raw } = String;

describe("the meaning of an algorithm, in memory and as text", () => {
  it.each([
    ["a later statement sees an assignment", "variables x = 1, y; { x := 2; y := x }", "y = 2", 2],
    ["|| is simultaneous", "variable x = <<1, 2>>; { x[1] := x[2] || x[2] := x[1] }", "x = <<2, 1>>", 2],
    ["a second assignment gets a label", "variable x = 0; { x := 1; with (i = x) x := i + 1 }", "x = 2", 3],
    [
      "either and with choose",
      raw`variable x = 0; { either with (i \in 1..3) { await i > 1; x := i } or x := 9 }`,
      "x > 1",
      4,
    ],
    ["goto leaves a loop", "variable x = 0; { a: while (TRUE) { x := x + 1; if (x = 3) goto Done } }", "x = 3", 4],
    ["macros substitute", "variable r = [v |-> 2]; macro m(v, k) { v := r.v * k } { m(r.v, 1 + 2) }", "r.v = 6", 2],
    ["definitions see the old state", "variables x = 1, y; define { Old == x } { x := 2; y := Old }", "y = 1", 2],
    [
      "recursion restores parameters",
      "variable x = 1; procedure f(n) { a: if (n > 1) call f(n - 1); b: x := x * n; return } { c: call f(3) }",
      "x = 6",
      8,
    ],
    [
      "a tail call reuses its frame",
      "variable x; procedure f(n) variable k = n; { a: if (k > 0) { call f(n - 1); return } else { x := Len(stack); return } } { c: call f(2); goto Done }",
      "x = 1",
      5,
    ],
  ])("%s", (_claim, algorithm, result, distinct) => {
    const text = moduleWith(`{ ${algorithm} }`, `Result == pc = "Done" => ${result}`);
    for (const form of [text, translated(text)])
      expect(check(form, "INVARIANT Result")).toMatchObject({ verdict: "held", distinct, warnings: [] });
  });

  it("equal names get the official suffixes, and each process its own initial values", () => {
    const text = moduleWith(
      raw`{ process (p \in 1..2) variable v \in 1..self; { a: skip } process (q = 3) variable v = self; { a: skip } process (r = 4) variable v = 0; { b: skip } }`,
      raw`Named == v_[1] = 1 /\ v_q = 3 /\ v = 0 /\ pc[1] \in {"a_", "Done"}`,
    );
    expect(check(text, "INVARIANT Named")).toMatchObject({ verdict: "held", distinct: 32 });
  });

  it.each([
    ["", "", "", "failed"],
    ["fair", "", "", "failed"],
    ["fair", "+", "", "held"],
    ["fair+", "", "", "held"],
    ["fair+", "-", "", "failed"],
    ["", "", "-sf", "held"],
    ["", "+", "termination", "held"],
    ["fair+", "", "nof", "failed"],
  ])("%j process, label %j, options %j: a step that is enabled now and then: %s", (fair, sign, options, verdict) => {
    const text = moduleWith(
      `{ variable on = FALSE; fair process (p = 1) { a: while (TRUE) on := ~on } ${fair} process (q = 2) { b:${sign} await on } }`,
      raw`Ends == <>(pc[2] = "Done") \* PlusCal options (${options})`,
    );
    expect(check(text, "PROPERTY Ends").verdict).toBe(verdict);
  });
});

describe("a mistake gets one message with its line", () => {
  it.each([
    ["process p = 1 begin\nskip end process", "needs a label: it is the first of p"],
    ["begin a: skip;\nwhile x do skip end while", 'needs a label: it is a "while"'],
    ["begin a: if x then b: skip end if;\nskip", 'needs a label: it follows the "if" of line 3'],
    ["macro m() begin x := 2 end macro begin a: x := 1;\nm()", "assigns to x a second time"],
    ["begin a: with i = 1 do\nb: skip end with", "cannot contain a label"],
    ["begin a: skip;\na: skip", "the label a is already declared in line 3"],
    ["begin a: skip;\nInit: skip", "Init is defined twice"],
    ["\npc = 0; begin skip", "the translation needs the name pc"],
    ["begin\ngoto b", "there is no label b"],
    ["begin\nreturn", "only in a procedure"],
    ["begin\ny := 1", "y cannot be assigned"],
    ["begin\nx := y", "unknown name y"],
    ["begin\nx = 1", 'expected ":="'],
    ["begin x := 1\nskip", 'expected ";" after the statement of line 3'],
    ["begin if x then skip\n", 'expected "end if" to close the if of line 3'],
    ["macro m(a) begin skip end macro begin\nm()", "takes 1 argument, found 0"],
    ["macro m() begin\nm() end macro begin m()", "calls itself"],
    ["\n(* PlusCal options (fast) *) begin skip", 'unknown PlusCal option "fast"'],
  ])("%j", (algorithm, message) => {
    const found = refusal(() => check(moduleWith(`variable x = TRUE; ${algorithm} end algorithm`)));
    expect(found).toMatch(/^line 4, column \d+ of module M: .*$/);
    expect(found).toContain(message);
  });
});

it("a brace too many does not hide a process", () => {
  const text = moduleWith("{ process (p = 1) { a: skip } } (* next *) process (q = 2) { b: assert FALSE } }");
  expect(refusal(() => check(text))).toContain("another process follows");
});

it.each([
  ["1..2", "skip", "unknown", ["process q of module M never starts as 2: process p has the same identifier"], []],
  ["1..2", "while (TRUE) x := 1", "held", [], []],
  ["1..0", "skip", "held", [], ["process p of module M never runs: its set of identifiers is empty"]],
])("processes %s and 2 with the body %j: %s", (ids, body, verdict, notChecked, warnings) => {
  const text = moduleWith(
    raw`{ variable x = 0; process (p \in ${ids}) { a: ${body} } process (q = 2) { b: ${body} } }`,
  );
  for (const form of [text, translated(text)]) expect(check(form)).toMatchObject({ verdict, notChecked, warnings });
});

it("a second algorithm is reported as ignored", () => {
  const text = moduleWith("{ { skip } }", "(* --algorithm B { { assert FALSE } } *)");
  for (const form of [text, translated(text)])
    expect(check(form).warnings).toEqual([expect.stringMatching(/algorithm in line \d+ of module M is ignored/)]);
});

const SEATS = moduleWith(
  raw`variable left = 1;
fair process buyer \in {1, 2} begin
  Check: await left > 0;
  Take: left := left - 1;
        assert left >= 0;
end process end algorithm`,
);

describe("a translation in the file", () => {
  const text = translated(SEATS);
  it.each([
    ["current", /\n/g, "\r\n"],
    ["current", "Check: await", "(* new *)\n\tCheck:\n when"],
    ["current", "BEGIN TRANSLATION", raw`BEGIN TRANSLATION (chksum(pcal) = "1a" /\ chksum(tla) = "2b")`],
    ["current", /pc, left/g, "left, pc"],
    ["current", "UNCHANGED left", "left' = left"],
    ["current", /\\\* \w+ TRANSLATION/g, ""],
    ["stale", "await left > 0", "await left > 1"],
    ["stale", "left' = left - 1", "left' = left - 2"],
    ["stale", "Take:", ""],
    ["stale", "fair ", "fair+ "],
    ["stale", "assert left >= 0;", ""],
    ["undecided", "fair ", ""],
    ["undecided", "--algorithm", "-- algorithm"],
    ["undecided", "end process", ""],
  ])("is %s after %s becomes %j", (status, from, to) => {
    const edited = text.replace(from, to);
    expect(edited).not.toBe(text);
    expect([statusOf(edited), check(edited).warnings.length]).toEqual([status, status === "current" ? 0 : 1]);
  });

  it("is replaced even if it is damaged, and loses its checksums", () => {
    const marker = raw`BEGIN TRANSLATION (chksum(pcal) = "1a" /\ chksum(tla) = "2b")`;
    expect(translated(text.replace("BEGIN TRANSLATION", `${marker}\n<<<<<<< ours`))).toBe(text);
  });

  it("is not replaced without its end marker", () => {
    expect(refusal(() => translated(text.replace("END TRANSLATION", "")))).toContain("END TRANSLATION");
  });

  it("is not expected where prose mentions the keyword", () => {
    expect(statusOf("---- MODULE M ----\n(* Uses no --algorithm here. *)\n\\* --algorithm A {\n====")).toBeUndefined();
  });
});

it.each([
  "EXTENDS M\nS == Spec",
  "VARIABLES pc, left\nI == INSTANCE M\nS == I!Spec",
  "EXTENDS M\nS == Init /\\ [][Next /\\ left < 5]_vars",
])("a counterexample has the algorithm's processes, labels and lines through %j", (wrapper) => {
  for (const text of [SEATS, translated(SEATS)]) {
    const load = (name: string): string => (name === "M" ? text : `---- MODULE MC ----\n${wrapper}\n====`);
    const [violation] = checkSpecification({
      load,
      spec: "MC",
      config: "SPECIFICATION S CHECK_DEADLOCK FALSE",
    }).violations;
    expect(violation!.span).toMatchObject({ module: "M", line: 7 });
    expect(showSteps(violation!.counterexample!)!.split("\n").slice(-4)).toEqual([
      "State 4: process buyer = 1 at Take, line 6 of module M",
      '    pc[1] := "Done"',
      "    left := 0",
      "Failed step: process buyer = 2 at Take, line 6 of module M",
    ]);
  }
});
