import { stripVTControlCharacters } from "node:util";
import fc from "fast-check";
import { expect, test } from "vitest";
import { device, exchange, linesOf } from "../../devices.fixture.ts";
import { TRASH } from "../../outline.ts";
import { dateOf } from "../days.ts";
import { readMarkdown } from "../markdown.ts";
import { BINDINGS } from "./bindings.ts";
import { fitted, widthOf, wrapped } from "./cells.ts";
import { Folds } from "./folds.ts";
import { frameOf } from "./frame.ts";
import { paste, press } from "./input.ts";
import { Session } from "./session.ts";

async function sessionOf(outline: string): Promise<Session> {
  const { notebook, store } = await device("a");
  notebook.add(readMarkdown(outline));
  return new Session(notebook, await Folds.load(store), null);
}

function type(session: Session, keys: string): string[] {
  for (const key of keys.split(" ").filter(Boolean)) press(session, key);
  const { lines } = frameOf(session, { width: 60, height: 12, hasColor: false });
  return lines
    .slice(1, -1)
    .map((line) => line.trimEnd())
    .filter(Boolean);
}

test("characters take one or two cells, and controls become text", () => {
  expect(["a", "日", "e\u0301", "👩‍👩‍👧", "🇩🇪", "❤️", "ｱ"].map(widthOf)).toEqual([1, 2, 1, 2, 2, 2, 1]);
  expect(fitted("日本語", 5)).toBe("日本…");
  expect(fitted("\u001b]0;x\u0007\n\u009b", 40)).toBe("\\u001b]0;x\\u0007↵\\u009b");
  expect(wrapped("one 日本語\nx", 7, 6)).toEqual({ lines: ["one ", "日本語", "x"], row: 1, column: 4 });
});

test.each([
  ["j j tab", ["a", ".b", ".c"]],
  ["j shift-tab", ["a", "b", "c"]],
  ["J", ["c", "a", ".b"]],
  ["G K", ["c", "a", ".b"]],
  ["m G P", ["c", ".a", "..b"]],
  ["m j P", ["a", ".b", "c"]],
  ["d u", ["a", ".b", "c"]],
  ["d T r", ["a", ".b", "c"]],
  ["enter x enter tab y escape", ["a", ".b", "x", ".y", "c"]],
  ["e home 日 end ctrl-n z left backspace enter", ["日az", ".b", "c"]],
  ["f enter x ctrl-c", ["a", ".b", ".x", "c"]],
  ["3 5 D 2 0 2 7 - 0 4 - 0 1 enter", ["a #prio=5 #due=2027-04-01", ".b", "c"]],
  ["/ c enter enter e ! enter", ["a", ".b", "c!"]],
])("the keys %j leave %j", async (keys, lines) => {
  const session = await sessionOf("- a\n  - b\n- c");
  type(session, keys);
  expect(linesOf(session.notebook)).toEqual(lines);
});

test("a link shows its target, and leads there through a collapsed note", async () => {
  const session = await sessionOf("- a\n  - b\n- c");
  expect(type(session, "j m G L m m g h G")).toEqual(["  ▸ a", "> • c [→ b]"]);
  expect(type(session, ">")).toEqual(["  ▾ a", ">   • b", "  • c [→ b]"]);
  expect(type(session, "<")).toEqual(["> → c [→ b]"]);
});

test("the mind map puts each parent between its children", async () => {
  expect(type(await sessionOf("- a\n  - b\n  - c\n  - d\n- e"), "v l j").join("\n")).toMatchInlineSnapshot(`
    "             ┌ b
            ┌ a ─┼>c
     Notes ─┤    └ d
            └ e"
  `);
});

test("pasted text is never taken for keys", async () => {
  const session = await sessionOf("- a");
  paste(session, "dq\r\t- x");
  type(session, "e");
  paste(session, "\r\nq");
  type(session, "enter");
  expect([linesOf(session.notebook), session.isQuitting]).toEqual([["a", "dq\nq", ".x"], false]);
});

test("a draft is merged with an edit that arrives meanwhile, and survives a deletion", async () => {
  const session = await sessionOf("- one two");
  const { notebook: other } = await device("b");
  exchange(session.notebook, other);
  const { id } = session.selected!;
  type(session, "e !");
  other.edit(id, "one and two");
  other.remove(id);
  exchange(session.notebook, other);
  expect(type(session, "")).toContain("Edit: one two!");
  type(session, "enter");
  expect([linesOf(session.notebook, TRASH), session.changedInTrash]).toEqual([["one and two!"], 1]);
});

test("no keys, size or remote change breaks the layout or lets a control character through", async () => {
  const keys = [
    ...BINDINGS.flatMap(([names]) => names.split(" ").slice(0, 4)),
    "enter",
    "escape",
    "escape",
    "ctrl-w",
    "日",
  ];
  const step = fc.tuple(
    fc.constantFrom(...keys, "PASTE", "REMOTE"),
    fc.integer({ min: 15, max: 90 }),
    fc.integer({ min: 4, max: 20 }),
  );
  const property = fc.asyncProperty(fc.array(step, { minLength: 40, maxLength: 40 }), async (steps) => {
    const session = await sessionOf(
      "- [ ] a #due=1\n  - 日本語😀 b\n    - c\n- query: is:task\n- plot: done\n- query: is:",
    );
    const { notebook: other } = await device("b");
    for (const [key, width, height] of steps) {
      if (key === "PASTE") paste(session, `- \u001b[2J\u202e${"長い ".repeat(width)}\n  - x`);
      else if (key === "REMOTE") {
        exchange(session.notebook, other);
        if (session.selected !== undefined) other.remove(session.selected.id);
        exchange(session.notebook, other);
      } else press(session, key);
      const { lines, cursor } = frameOf(session, { width, height, hasColor: false });
      const isBroken = (line: string): boolean => widthOf(line) > width || /[\p{Cc}\u202e]|undefined/u.test(line);
      expect(lines.filter(isBroken)).toEqual([]);
      expect(lines.length <= height && (cursor === undefined || (cursor.row < height && cursor.column < width))).toBe(
        true,
      );
      expect(frameOf(session, { width, height, hasColor: true }).lines.map(stripVTControlCharacters)).toEqual(lines);
    }
  });
  await fc.assert(property, { seed: 1, numRuns: 25 });
});

test("pasted lines without bullets become nested notes", async () => {
  const session = await sessionOf("");
  paste(session, "Shopping\r\n  milk\r\n\r\n  eggs\r\nWork\r\n\treport");
  expect(linesOf(session.notebook)).toEqual(["Shopping", ".milk", ".eggs", "Work", ".report"]);
});

test("a relative day is saved as a date", async () => {
  const session = await sessionOf("- a #due=2d #DATE=1w #constructor=1d");
  type(session, "e enter");
  const [due, date] = [2, -7].map((days) => dateOf(session.today + days));
  expect(linesOf(session.notebook)).toEqual([`a #due=${due} #DATE=${date} #constructor=1d`]);
});

test("of two due dates the earlier counts, and the task is marked until one is set", async () => {
  const session = await sessionOf("- [ ] a #due=2097-02-01 #due=2097-03-01\n- [ ] b #prio=high");
  expect(type(session, "")).toEqual([
    "> • [ ] a #due=2097-02-01 #due=2097-03-01 (several #due)",
    "  • [ ] b #prio=high (#prio needs a number)",
  ]);
  expect(type(session, `/ ${[..."due:2097-02-10"].join(" ")} enter`)).toHaveLength(1);
  expect(type(session, `D ${[..."2097-04-01"].join(" ")} enter escape g`)[0]).toBe("> • [ ] a #due=2097-04-01");
});
