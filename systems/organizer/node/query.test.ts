import fc from "fast-check";
import { expect, test } from "vitest";
import { device } from "../devices.fixture.ts";
import { type Note, ROOT } from "../outline.ts";
import { dateOf, readDate } from "./days.ts";
import { readMarkdown } from "./markdown.ts";
import { nextTask } from "./next-task.ts";
import { plotLines, seriesOf } from "./plot.ts";
import { readQuery } from "./query.ts";

const TODAY = readDate("2027-03-10")!;
const noteOf = (text: string, status: Note["status"] = "note"): Note => ({
  id: text[0]!,
  text,
  status,
  createdMs: 0,
  ops: [],
});
const NOTES = [
  noteOf("a Report #Work, #due=2027-03-12.", "open"),
  noteOf("b #work #due=2027-04-01 #date=2027-03-01", "open"),
  noteOf("c #workshop #date=2027-03-09", 0),
  noteOf("d issue#work #prio=3"),
];

test.each([
  ["", "abcd"],
  ["REPORT", "a"],
  ["#work", "ab"],
  ["#prio=3", "d"],
  ["is:task -#work", "c"],
  ["is:done", "c"],
  ["is:open due:2d", "a"],
  ["due:tomorrow", ""],
  ["since:1w", "c"],
  ["until:2027-03-01", "b"],
])("the query %j matches %j", (query, ids) => {
  expect(
    NOTES.filter(readQuery(query, TODAY).matches)
      .map(({ id }) => id)
      .join(""),
  ).toBe(ids);
});

test.each(["is:opne", "due:2027-02-30", "since:"])("the term %s is refused", (term) => {
  expect(() => readQuery(term, TODAY)).toThrow("expected");
});

test("the bars of a plot add up to the tasks of its period", () => {
  const property = fc.property(fc.array(fc.integer({ min: -3, max: 120 })), fc.nat(100), (ages, days) => {
    const notes = ages.map((age) => noteOf(`#date=${dateOf(TODAY - age)}`, 0));
    const series = seriesOf(`done since:${days}d`, notes, TODAY);
    const sum = series.values.reduce((all: number, value) => all + (value ?? 0), 0);
    expect(sum).toBe(ages.filter((age) => age >= 0 && age <= days).length);
    expect(plotLines(series).join("")).not.toMatch(/undefined|NaN/);
  });
  fc.assert(property, { seed: 1 });
});

test("a plot of numbers shows the mean of each day", () => {
  const notes = [
    "#kg=80 #date=2027-03-08",
    "#kg=84 #date=2027-03-10",
    "#kg=86 #date=2027-03-10",
    "#kg=heavy #date=2027-03-09",
  ];
  expect(
    plotLines(
      seriesOf(
        "#kg since:2d",
        notes.map((text) => noteOf(text)),
        TODAY,
      ),
    ),
  ).toEqual([
    "85│    █",
    "  │    █",
    "  │    █",
    "80│▁   █",
    "  └ 2027-03-08 to 2027-03-10, mean per day",
    "not plotted: #kg=heavy (write a number such as 80.5)",
  ]);
});

test("open tasks without open subtasks are proposed in proportion to their priority", async () => {
  const { notebook } = await device("a");
  notebook.add(
    readMarkdown("- [ ] p #prio=3\n  - n\n    - [ ] a\n- [ ] b\n- [ ] never #prio=0\n- [x] over\n  - [ ] moot"),
  );
  const proposed = [0, 0.25, 0.5, 0.75].map(
    (draw) => notebook.outline.get(nextTask(notebook.outline, ROOT, draw)!)!.text,
  );
  expect(proposed).toEqual(["a", "a", "a", "b"]);
});
