import { expect, onTestFinished, test, vi } from "vitest";
import * as system from "./index.ts";
import { writeChecked } from "./invariants.ts";
import { LockQueue } from "./lock-queue.ts";
import { recordKeyOf } from "./protocol.ts";
import { EMPTY_ROW, historyOf } from "./rows.ts";
import { holding, MS, Stage } from "./stage.fixture.ts";

const NOW = 100;
const owner = { id: "t", priority: 1, anchor: "k", expires: NOW + 1, isPushable: false };
const history = historyOf([{ timestamp: 50, written: 50, value: "v" }]);
const intent = { timestamp: 50, written: 50, value: "w", owner };
const pending = { owner, status: "pending", timestamp: 60, expires: 200, keys: [] };
const expired = { ...pending, owner: { ...owner, expires: NOW } };
const write = (kind, timestamp) => ({ kind, timestamp, writes: [{ key: "k", value: "x" }] });
const store = (record) => ({ kind: "record", record, keys: [] });
const remove = { kind: "remove", keys: [recordKeyOf(owner)] };

test.each([
  ["not above the version", { history }, write("one-phase", 50)],
  ["not above the collection", {}, write("intents", 10)],
  ["would pass the intent", { intent }, write("intents", 70)],
  ["the intent of t is not above", { history, intent }, { kind: "resolve", keys: ["k"] }],
  ["aborted record of t would change", { record: { ...pending, status: "aborted" } }, store(pending)],
  ["would move back", { record: pending }, store({ ...pending, timestamp: 59 })],
  ["would move back", { record: pending }, store({ ...pending, expires: 199 })],
  ["created after its expiry", {}, store(expired)],
  ["pending record of t would be removed", { record: expired }, remove],
  ["committed record of t would be removed", { record: { ...pending, status: "committed" } }, remove],
  ["within the retention time", {}, { kind: "collect", threshold: 81, keys: [] }],
])("a command ends the boot in place of being proposed: %s", (problem, row, command) => {
  const host = { always: vi.fn(), exit: vi.fn() };
  const rows = { threshold: 10, get: () => ({ ...EMPTY_ROW, ...row }) };
  const holder = { period: { host, range: 1, write: (_, build) => build(rows, NOW) }, limits: { retentionUs: 20 } };
  expect(() => writeChecked(holder, [], () => ({ command }))).toThrow(problem);
  expect(host.always).toHaveBeenCalledWith(false, "transactions-invariant", expect.anything());
  expect(host.exit).toHaveBeenCalledOnce();
});

test("a commit does not enter the log if its intent is below a version", async () => {
  const stage = new Stage(system);
  const played = stage.play(async () => {
    const { tap, release } = holding("commit");
    const committed = stage.client({ tap }).run((txn) => ["a", "z"].map((key) => txn.put(key, "1")));
    await stage.sleep(MS);
    const row = stage.rows.get("a");
    stage.rows.set("a", { ...row, history: historyOf([row.intent]) });
    release();
    await committed;
  });
  await expect(played).rejects.toThrow("An invariant of transactions is broken");
  expect(stage.log).toEqual(["intents", "intents"]);
});

test("a lock that conflicts with a holder is not granted", async () => {
  const admits = vi.spyOn(LockQueue.prototype, "admits").mockReturnValue(true);
  onTestFinished(() => admits.mockRestore());
  const played = new Stage(system).play(async (stage) => {
    for (const mode of ["share", "update"]) await stage.client().session().begin().lock(["a"], mode);
  });
  await expect(played).rejects.toThrow("would hold conflicting locks");
});
