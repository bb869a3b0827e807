/** The tables of docs/simulation/checkers.md agree with the code. */
import { readFileSync } from "node:fs";
import { expect, it } from "vitest";
import { CHECKERS, checkHistory } from "./check.ts";
import { HISTORY_LIMITS } from "./formats/limits.ts";
import { type HistoryEvent, HistoryError } from "./history.ts";
import { LINEARIZABLE_CHECKERS } from "./linearizability/checkers.ts";
import { resemblesResult } from "./results.ts";

const PAGE = readFileSync(new URL("../docs/simulation/checkers.md", import.meta.url), "utf8");

/** The cells of the table in a section, without its header. */
function tableOf(heading: string): string[][] {
  const section = PAGE.split(`## ${heading}\n`)[1]!.split("\n## ")[0]!;
  const rows = section.split("\n").filter((line) => line.startsWith("| "));
  return rows.slice(1).map((line) => line.slice(2, -2).split(" | "));
}

const codeIn = (cell: string): string[] => [...cell.matchAll(/`([^`]+)`/g)].map(([, code]) => code!);

const ROWS = tableOf("Operations of each model").flatMap(([models, operations, example]) =>
  codeIn(models!).map((model) => ({ model, functions: codeIn(operations!), example: codeIn(example!)[0]! })),
);

/** Checks an example as a scenario would record it. */
function check(model: string, example: string): string {
  const events = example.split("; ").flatMap((step, i): HistoryEvent[] => {
    const [call, result] = step.split(" -> ");
    const [f, argument = "null"] = call!.split(" ") as [string, string?];
    const invoke = { index: 2 * i, timeUs: 2 * i, process: 0, type: "invoke", f, value: JSON.parse(argument) } as const;
    const silent = resemblesResult(f, invoke.value) ? { result: null } : {};
    const outcome = result === undefined ? silent : { value: JSON.parse(result) };
    return [invoke, { ...invoke, index: 2 * i + 1, timeUs: 2 * i + 1, type: "ok", ...outcome }];
  });
  return checkHistory({ format: "history-jsonl", events, operations: undefined, model, init: undefined }).kind;
}

it("lists every model once", () => {
  expect(ROWS.map(({ model }) => model).sort()).toEqual(CHECKERS.map(({ name }) => name).sort());
});

it.each(ROWS)("the example of $model is valid and uses the listed operations", ({ model, functions, example }) => {
  expect(check(model, example)).toBe("valid");
  if (functions.length > 0) for (const step of example.split("; ")) expect(functions).toContain(step.split(" ")[0]);
});

it.each(LINEARIZABLE_CHECKERS)("lists exactly the operations that $name accepts", ({ name }) => {
  let accepted: string[] = [];
  try {
    // The error lists the functions; a set lists `read` only for a history that reads.
    check(name, "unheard-of; read -> []");
  } catch (error) {
    if (!(error instanceof HistoryError)) throw error;
    accepted = error.expected.split(" for the model")[0]!.split(", ");
  }
  const { functions } = ROWS.find(({ model }) => model === name)!;
  expect(functions.toSorted()).toEqual(accepted.filter((f) => !f.includes("_")).sort());
});

it("lists the limits", () => {
  const row = /^\| history \|.*/m.exec(
    readFileSync(new URL("../docs/reference/limits.md", import.meta.url), "utf8"),
  )![0];
  const listed = row.replaceAll(",", "").match(/\d+/g)!.map(Number);
  expect(listed.toSorted()).toEqual(Object.values(HISTORY_LIMITS).toSorted());
});
