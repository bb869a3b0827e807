import { expect, test } from "vitest";
import { EMPTY } from "../../servers/kit/statement.ts";
import { prune } from "./pruning.ts";

/** "r:a w:b" reads the table a, and then writes b. */
function executionOf(text: string, who = "A") {
  const log = (text.match(/\S+/g) ?? []).map((word, i) => {
    const [verb, table] = word.split(":");
    const statement = { ...EMPTY, reads: [table], writes: verb === "w" ? [table] : [], isUnknown: verb === "?" };
    return { who, to: "db", connection: null, statement, sentAt: 2 * i, repliedAt: 2 * i + 1 };
  });
  return { log, change: { changed: [] }, undecoded: new Map() };
}

/** Runs the holds one by one, as a race does. */
function scheduleOf({ a, b = a, hasWaited = false, ...more }) {
  const [solo, alone] = [executionOf(a), executionOf(b, "B")];
  const usual = { holdsMax: 60, isExhaustive: false, isRival: false, sharesMemory: false, cost: null, suspects: [] };
  const pairing = { route: "POST /a", solo, alone, ...usual, ...more };
  const races = new Map();
  for (;;) {
    const { holds, gaps } = prune(pairing, races);
    if (holds.length === 0) return [[...races.keys()], gaps.map(({ subject, kind }) => `${subject} ${kind}`)];
    const execution = { ...solo, log: solo.log.toSpliced(holds[0], 0, ...alone.log) };
    races.set(holds[0], { execution, held: { message: solo.log[holds[0]] }, hasWaited });
  }
}

const A = "r:users r:plans r:stock w:stock";
const [ALL, MEMORY] = [[0, 1, 2, 3], ["POST /a memory"]];

test.each([
  ["other tables", { a: A, b: "w:posts" }, [], []],
  ["one common table", { a: A, b: "w:stock" }, [0, 3], []],
  ["a reader", { a: "w:stock w:orders", b: "r:stock" }, [1], []],
  ["an unknown statement", { a: A, b: "?:view" }, ALL, []],
  ["a B that waits", { a: A, b: "w:stock", hasWaited: true }, ALL, []],
  ["shared memory", { a: A, b: "w:posts", sharesMemory: true }, ALL, []],
  ["a rival", { a: A, isRival: true }, ALL, []],
  ["a rival that needs restarts", { a: A, isRival: true, cost: "boots" }, [0, 3], MEMORY],
  ["a rival with many statements", { a: A, isRival: true, cost: "messages" }, [0, 3], MEMORY],
  ["a costly rival that only reads", { a: "r:users", isRival: true, cost: "boots" }, [], MEMORY],
  ["a costly rival without messages", { a: "", isRival: true, cost: "boots" }, [], MEMORY],
  ["a costly rival with nothing to skip", { a: "r:stock w:stock", isRival: true, cost: "boots" }, [0, 1], []],
  ["a costly rival, exhaustively", { a: A, isRival: true, cost: "boots", isExhaustive: true, holdsMax: 2 }, ALL, []],
  ["another route than a costly one", { a: A, b: "w:stock", cost: "boots" }, [0, 3], []],
  ["too many holds", { a: A, isRival: true, holdsMax: 2 }, [0, 1], ["POST /a budget"]],
  ["a confirmation", { a: `${A} w:log`, b: "w:stock", suspects: [3] }, [3, 4, 2, 1], []],
])("the holds and gaps for %s", (_, pairing, holds, gaps) => {
  expect(scheduleOf(pairing)).toEqual([holds, gaps]);
});
