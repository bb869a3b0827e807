import { expect, test } from "vitest";
import type { HistoryEvent, PlainJson } from "../checkers/history.ts";
import { remembers } from "./acknowledged-writes.ts";
import type { RunData } from "./scenario.ts";

type Step = readonly [process: number, type: HistoryEvent["type"], f: string, value: PlainJson];

function judge(keeps: "last" | "all", steps: readonly Step[]): string {
  const history = steps.map(([process, type, f, value], index) => ({
    ...{ index, timeUs: index, process, type, f, key: "n1" },
    ...(type === "ok" && f === "GET" ? { value: null, result: value } : { value }),
  }));
  return remembers({ write: "PUT", read: "GET", keeps }).check({ history } as unknown as RunData).kind;
}

const wrote = (process: number, value: string): Step[] => [
  [process, "invoke", "PUT", value],
  [process, "ok", "PUT", value],
];
const read = (process: number, ...values: string[]): Step[] => [
  [process, "invoke", "GET", null],
  [process, "ok", "GET", values],
];

test("an accepted write that a later read does not show is forgotten", () => {
  expect(judge("last", [...wrote(0, "a"), ...read(1)])).toBe("invalid");
  expect(judge("last", [...wrote(0, "a"), ...wrote(0, "b"), ...read(1, "a")])).toBe("invalid");
  expect(judge("all", [...wrote(0, "a"), ...wrote(0, "b"), ...read(1, "b")])).toBe("invalid");
});

test("a read may show a later write, one at the same time, or one without an answer", () => {
  expect(judge("last", [...wrote(0, "a"), ...wrote(0, "b"), ...read(1, "b")])).toBe("valid");
  expect(judge("last", [[2, "invoke", "PUT", "c"], ...wrote(0, "a"), ...read(1, "c")])).toBe("valid");
  expect(judge("all", [...wrote(0, "a"), [2, "invoke", "PUT", "c"], ...read(1, "a")])).toBe("valid");
});

test("nothing is said of writes that no read follows", () => {
  expect(judge("last", [...read(1), ...wrote(0, "a")])).toBe("unknown");
});
