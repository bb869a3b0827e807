/** The monitors of the B-link tree accept a correct history, and reject one violation of each rule. */
import { describe, expect, test } from "vitest";
import { ExtrasMonitor } from "./extras.ts";
import type { ExtraRecord, PageChange, Step } from "./record.ts";
import { StructureMonitor } from "./structure.ts";

const MOMENT = { timeUs: 0, host: "n1", incarnation: 1, isQuarantined: false };

const pointer = (id: number): string => `\0\0\0${String.fromCharCode(id)}`;

function base(page: number, keys: string, shape: object = {}): PageChange {
  const entries = [...keys].map((key) => [key, "value"] as const);
  return { type: "base", page, image: { tree: 2, level: 0, low: "", high: "", right: 0, entries, ...shape } };
}

const LEFT = base(3, "a", { high: "m", right: 4 });
const RIGHT = base(4, "x", { low: "m" });
const ROOT = base(2, "", { level: 1, entries: [["", pointer(3)]] });
const UNLINKED: PageChange = { type: "unlinked", page: 3 };
const GROW = ["grow", LEFT, RIGHT, UNLINKED, ROOT] as const;
const LINK = ["link", { type: "put", page: 2, key: "m", value: pointer(4) }, { type: "linked", page: 3 }] as const;
const write = (page: number, key: string) => ["write", { type: "put", page, key, value: "value" }] as const;

/** A number is a recovery that keeps as many steps. */
function structureOf(...steps: (readonly [Step, ...PageChange[]] | number)[]): string | undefined {
  const monitor = new StructureMonitor(() => true);
  let end = 0;
  for (const each of [0, ["create", base(1, "", { tree: 1 }), base(2, "ax")] as const, ...steps]) {
    if (typeof each === "number") monitor.listens["blink-open"]!({ directory: "/", end: (end = each) }, MOMENT);
    else monitor.listens["blink-step"]!({ step: each[0], end: ++end, changes: each.slice(1) as PageChange[] }, MOMENT);
  }
  return monitor.violations[0]?.property;
}

describe("the structure monitor", () => {
  test("accepts a split, and follows a recovery that takes it back", () => {
    expect(structureOf(GROW, write(4, "n"), LINK, 1, write(2, "b"))).toBeUndefined();
  });

  test.each([
    ["a write beyond the high key", [GROW, write(3, "n")]],
    ["a write to an index page", [GROW, write(2, "n")]],
    ["a split without its mark", [["grow", LEFT, RIGHT, ROOT]]],
    ["a gap between siblings", [["grow", LEFT, base(4, "x", { low: "n" }), UNLINKED, ROOT]]],
    ["an entry for a merged page", [GROW, LINK, ["merge", base(3, "ax"), { type: "free", page: 4 }]]],
    ["a page in no tree", [["create", base(5, "")]]],
  ] as const)("rejects %s", (_, steps) => {
    expect(structureOf(...steps)).toBe("keys-stay-reachable");
  });

  test("rejects a consolidation that loses a key", () => {
    expect(structureOf(["consolidate", base(2, "a")])).toBe("steps-keep-contents");
  });
});

describe("the monitor of ids and subscribers", () => {
  const event = (key: string): ExtraRecord => ({ type: "event", id: 1, key, value: null });
  const id = (value: number): ExtraRecord => ({ type: "id", value });

  test.each([
    [[event("a1"), event("a2"), { type: "drained", id: 1 }, id(0), id(7)], undefined],
    [[id(7), id(7)], "ids-never-repeat"],
    [[event("a2")], "subscribers-get-every-write"],
    [[event("a1"), { type: "drained", id: 1 }], "subscribers-get-every-write"],
    [[{ type: "overflowed", id: 1 }], "subscribers-get-every-write"],
  ] as const)("judges %j", (records, property) => {
    const { listens, violations } = new ExtrasMonitor(() => true);
    listens["blink-call"]!({ type: "subscribed", id: 1, space: "s", prefix: "a", queueBytes: 1_000 }, MOMENT);
    listens["storage-commit"]!(
      { changes: ["a1", "b", "a2"].map((key) => ({ type: "delete", space: "s", key })) },
      MOMENT,
    );
    for (const record of records) listens["blink-call"]!(record, MOMENT);
    expect(violations[0]?.property).toBe(property);
  });
});
