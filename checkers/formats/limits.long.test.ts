import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { checkHistory } from "../check.ts";
import { HISTORY_LIMITS } from "./limits.ts";
import { normalizeText } from "./lines.ts";
import { FORMATS, readHistory } from "./read-history.ts";
import { SAMPLES } from "./samples.fixture.ts";

describe("text that a program passes to the readers", () => {
  it("has a sample in every format", () => {
    expect(new Set(SAMPLES.map(({ format }) => format))).toEqual(new Set(FORMATS));
  });

  it.each(SAMPLES)("$format reads the same with any line ending and in any chunks", ({ format, model, text }) => {
    const clean = readHistory([text(2)]);
    const verdicts = [clean, readHistory([text(1)])].map((history) => checkHistory(history, { model }).kind);
    expect([clean.format, ...verdicts]).toEqual([format, "valid", "invalid"]);
    for (const ending of ["\n", "\r\n", "\r"]) {
      const saved = `\uFEFF${text(2).replaceAll("\n", ending)}`;
      expect(readHistory([saved])).toEqual(clean);
      expect(readHistory([...saved])).toEqual(clean);
    }
  });

  it("counts a line ending once, wherever the chunks are cut", () => {
    const chunk = fc.string({ unit: fc.constantFrom("\r", "\n", "a"), maxLength: 4 });
    const property = fc.property(fc.array(chunk), (chunks) => {
      expect([...normalizeText(chunks)].join("")).toBe(chunks.join("").replace(/\r\n?/g, "\n"));
    });
    fc.assert(property, { seed: 3 });
  });
});

describe("limits", () => {
  const { digitsMax, depthMax } = HISTORY_LIMITS;

  it.each(SAMPLES.filter(({ format }) => format !== "porcupine-kv-edn"))(
    "$format reads the longest number and refuses a longer one",
    ({ format, text }) => {
      const withDigits = (count: number): string[] => [text(2).replace(/(?<=[ \t:])1(?=[,}\n])/, "7".repeat(count))];
      const inValue = (count: number): string[] =>
        format === "history-jsonl" ? [text(2).replace('"value":1', `"value":${"7".repeat(count)}`)] : withDigits(count);
      expect(readHistory(inValue(digitsMax)).format).toBe(format);
      expect(() => readHistory(inValue(digitsMax + 1))).toThrow(/^line \d: expected at most 10000 characters in a num/);
    },
  );

  it("refuses deeper nesting", () => {
    const nested = (depth: number): string[] => [
      `{:type :ok, :f :read, :value ${"[".repeat(depth)}${"]".repeat(depth)}}`,
    ];
    expect(readHistory(nested(depthMax)).events).toHaveLength(1);
    expect(() => readHistory(nested(depthMax + 1))).toThrow("line 1: expected at most 200 levels of nesting");
  });

  it.each([
    ["jepsen-edn", '\n{:value "', "an entry"],
    ["history-jsonl", '\n{"value":"', "a line"],
    ["awdit-test", "\nw ", "a line"],
  ])("%s stops reading an endless value", (format, start, what) => {
    function* endless(): Generator<string> {
      const chunk = "7".repeat(1 << 20);
      yield start;
      for (;;) yield chunk;
    }
    expect(() => readHistory(endless(), { format })).toThrow(`line 2: expected at most 67108864 characters in ${what}`);
  });

  it("refuses a header that announces too many operations", () => {
    expect(() => readHistory(['{"model":"register","ops":5000001}\n'])).toThrow("at most 5000000 operations");
  });
});
