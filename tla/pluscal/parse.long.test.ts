import fc from "fast-check";
import { expect, it } from "vitest";
import { check, moduleWith, refusal, statusOf, translated } from "./pluscal.fixture.ts";

/** The same text in the P-syntax and in the C-syntax. */
type Both = readonly [string, string];

const value = fc.constantFrom("0", "1 - x", "(x + y) % 2", "IF x = y THEN 1 ELSE 0", "self - 1", "[a |-> y].a");
const test = fc.constantFrom("x = 0", "x # y", "~(y = 1) \\/ x > 0", "\\E k \\in {x, y} : k = 1");
const simple = fc.oneof(
  fc.tuple(fc.constantFrom("x := ", "y := ", "x := y || y := "), value).map((parts) => parts.join("")),
  test.map((condition) => `await ${condition}`),
  fc.constantFrom("skip", "flip(x)", "call set(y)", "goto Done"),
);

function block(depth: number): fc.Arbitrary<Both> {
  const statements = [simple.map((text): Both => [text, text])];
  if (depth > 0) {
    const inner = block(depth - 1);
    const compounds = ([t, a, b]: [string, Both, Both]): fc.Arbitrary<Both> =>
      fc.constantFrom<Both>(
        [`if ${t} then ${a[0]} end if`, `if (${t}) ${a[1]}`],
        [
          `if ${t} then ${a[0]} elsif x = 1 then ${b[0]} else skip end if`,
          `if (${t}) ${a[1]} else if (x = 1) ${b[1]} else skip`,
        ],
        [`while ${t} do ${a[0]} end while`, `while (${t}) ${a[1]}`],
        [`either ${a[0]} or ${b[0]} end either`, `either ${a[1]} or ${b[1]}`],
        ["with i \\in 0..1, j = i do y := j end with", "with (i \\in 0..1; j = i) y := j"],
      );
    statements.push(fc.tuple(test, inner, inner).chain(compounds));
  }
  return fc
    .array(fc.oneof(...statements), { minLength: 1, maxLength: 3 })
    .map((all) => [all.map(([p]) => p).join(";\n"), `{ ${all.map(([, c]) => c).join(";\n")} }`]);
}

const modules = block(2).map(([p, c]) =>
  [
    `variable x = 0; macro flip(v) begin v := 1 - v end macro; procedure set(n) begin x := n; return end procedure;
     process P \\in 1..2 variable y = 1; begin ${p} end process end algorithm`,
    `{ variable x = 0; macro flip(v) { v := 1 - v } procedure set(n) { x := n; return }
     process (P \\in 1..2) variable y = 1; ${c} }`,
  ].map((algorithm) => moduleWith(algorithm, "\\* PlusCal options (label)")),
);

it("both syntaxes of a random algorithm give the same translation and the same states", () => {
  const property = fc.property(modules, (texts) => {
    const written = texts.map(translated);
    const [p, c] = written.map((text) => text.slice(text.indexOf("VARIABLES")));
    expect(p).toBe(c);
    const { distinct, total, depth } = check(texts[0]!, "CHECK_DEADLOCK FALSE");
    expect(check(written[1]!, "CHECK_DEADLOCK FALSE")).toMatchObject({
      verdict: "held",
      distinct,
      total,
      depth,
      warnings: [],
    });
  });
  fc.assert(property, { seed: 1, numRuns: 20 });
});

it("damaged text gets an error with a place, or a translation that matches it", () => {
  const insertion = fc.constantFrom(
    "",
    "{",
    "}",
    ";",
    " end ",
    " a: ",
    '"',
    "(*",
    "*)",
    "||",
    " define ",
    "\\",
    "(",
    "\u00e9",
  );
  let errors = 0;
  const property = fc.property(
    modules,
    fc.nat(1),
    fc.noBias(fc.nat()),
    fc.nat(8),
    insertion,
    (texts, syntax, position, length, inserted) => {
      const text = texts[syntax]!;
      const start = text.indexOf(" A ") + 1;
      const at = start + (position % (text.indexOf("*)") - start));
      const damaged = text.slice(0, at) + inserted + text.slice(at + length);
      const found = refusal(() => expect(statusOf(translated(damaged))).toBe("current"));
      expect(found).toMatch(/^accepted$|^line \d+, column \d+ of module M: /);
      if (found !== "accepted") errors++;
    },
  );
  fc.assert(property, { seed: 1, numRuns: 200 });
  expect(errors).toBeGreaterThan(100);
});
