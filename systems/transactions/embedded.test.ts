import { expect, test } from "vitest";
import { withNodeEngine } from "../../runtime/engine/engine.ts";
import { Control } from "../../sim/control.ts";
import type { Host } from "../../sim/host.ts";
import { replaceFile } from "../kit/files.ts";
import { adminOf, PREFIXES, wholeKey } from "../ranges/index.ts";
import { spanOf } from "../ranges/keys.ts";
import { type EmbeddedStore, startEmbeddedStore, transactionClient } from "./index.ts";
import { send } from "./scatter.ts";

const SECOND = 1_000_000;
const DAY = 86_400 * SECOND;

type Script = (store: EmbeddedStore, host: Host, control: Control) => Promise<unknown>;

/** Runs each script in a boot of its own, with a power loss after it. Returns the results, or the errors' messages. */
async function boots(scripts: readonly Script[], stepsUs: readonly number[] = []): Promise<unknown[]> {
  const results: unknown[] = [];
  await withNodeEngine({}, async (engine) => {
    const control = new Control({ seed: "embedded", engine });
    const program = async (host: Host): Promise<void> => {
      const run = async () => {
        const store = await startEmbeddedStore(host, { requestBytesMax: 1_000 });
        expect(host.clock.monotonicUs()).toBeLessThan(SECOND / 2);
        return scripts[results.length]!(store, host, control);
      };
      results.push(await run().catch(({ message }) => message));
    };
    control.addHost({ name: "n", program });
    for (const i of scripts.keys()) {
      if (stepsUs[i] !== undefined) step(control, stepsUs[i]);
      control.boot("n", i === 0);
      for (const endUs = control.nowUs + 600 * SECOND; results.length === i && control.nowUs < endUs; )
        await control.run(control.nowUs + 20_000);
      control.powerLoss("n");
    }
    expect(control.world.properties.uncaught).toEqual([]);
  });
  return results;
}

function step(control: Control, byUs: number): void {
  control.addWallFault("n", { kind: "step", byUs, fault: { index: 0, kind: "clock-step", effects: 0 } });
}

const increment: Script = ({ db }) => db.run((txn) => txn.update("count", (value) => `${Number(value) + 1}`));

test("it serves at once after restarts with the clock stepped either way", async () => {
  expect(await boots([increment, increment, increment], [0, -DAY, 3 * DAY])).toEqual(["1", "2", "3"]);
});

test("a transaction outlasts clock steps and a pause", async () => {
  const script: Script = async ({ db }, host, control) => {
    const txn = db.begin();
    await txn.update("a", () => "1");
    for (const byUs of [DAY, -2 * DAY]) {
      step(control, byUs);
      await txn.get(`${byUs}`);
    }
    control.after(0, () => control.pause("n"));
    control.after(20 * SECOND, () => control.resume("n"));
    await Promise.all([txn.commit(), host.timers.sleep(SECOND)]);
    return db.run((later) => later.get("a"));
  };
  expect(await boots([script])).toEqual(["1"]);
});

test("old versions are kept for an open transaction, and collected once it ends", async () => {
  const script: Script = async (store, host, control) => {
    const ask = async (timestamp: number): Promise<string> => {
      const span = spanOf("count");
      const reading = {
        span,
        timestamp,
        limit: timestamp,
        observations: [],
        skipped: [],
        entriesMax: 1,
        isBackward: false,
      };
      return (await send(store.router, "count", { kind: "read", txn: "probe", ...reading })).kind;
    };
    await increment(store, host, control);
    const txn = store.db.session().begin({ isolation: "snapshot" });
    const [reader, timestamp] = [txn.statement(), store.router.clock.now()];
    await increment(store, host, control);
    await host.timers.sleep(90 * SECOND);
    const seen = [await reader.get("count"), await ask(timestamp)];
    txn.rollback();
    await host.timers.sleep(12 * SECOND);
    return [...seen, await ask(timestamp)];
  };
  expect(await boots([script])).toEqual([["1", "entries", "refused"]]);
});

test.each([
  ["serializable", false],
  ["serializable", true],
  ["snapshot", false],
  ["snapshot", true],
] as const)(
  "a snapshot sees no later commit of an older %s transaction (session: %s)",
  async (isolation, isSession) => {
    const script: Script = async ({ db }) => {
      const writer = isSession ? db.session().begin({ isolation }) : db.begin({ isolation });
      await ("statement" in writer ? writer.statement() : writer).get("read");
      const reader = db.begin({ isolation: "snapshot" });
      // A snapshot that has ended holds up no commit: this write would then be a conflict.
      await db.run((txn) => txn.put("read", "1"));
      writer.put("written", "1");
      await writer.commit();
      return reader.scan();
    };
    expect(await boots([script])).toEqual([[]]);
  },
);

test("a read takes no event, and an idle minute about one a second", async () => {
  const script: Script = async (store, host, { world }) => {
    await increment(store, host, null as never);
    const before = world.eventCount;
    await store.db.run((txn) => txn.get("count"));
    const read = world.eventCount - before;
    await host.timers.sleep(60 * SECOND);
    return [read, world.eventCount - before < 80];
  };
  expect(await boots([script])).toEqual([[0, true]]);
});

test("a large transaction commits across a split, and survives a restart", async () => {
  const write: Script = async ({ db, router }) => {
    await adminOf(router).split(wholeKey(PREFIXES.transactions, "5"));
    await db.run((txn) => {
      for (let i = 0; i < 700; i++) txn.put(`${i}`, "value");
    });
  };
  const count: Script = async ({ db }) => (await db.run((txn) => txn.scan())).length;
  expect(await boots([write, count])).toEqual([undefined, 700]);
});

test.each([
  ["/ranges", "registry", "/ranges/registry is missing or damaged."],
  ["/ranges/1-2-1/raft", "identity", "/ranges/1-2-1 is damaged."],
])("it refuses to start on a damaged %s/%s, at every boot", async (folder, name, message) => {
  const damage: Script = (_, host) => replaceFile(host, { folder, name }, new Uint8Array(9));
  expect(await boots([damage, increment, increment])).toEqual([undefined, message, message]);
});

test("locks outlast clock steps, a pause beyond their life, a split and a merge", async () => {
  const script: Script = async ({ router }, host, control) => {
    const db = transactionClient(host, router);
    const [holder, waiter] = [db.session().begin(), db.session().begin()];
    const middle = wholeKey(PREFIXES.transactions, "m");
    await holder.lock(["a", "z"], "update");
    const waited = waiter.lock(["z"], "update");
    for (const byUs of [DAY, -2 * DAY]) step(control, byUs);
    control.after(0, () => control.pause("n"));
    control.after(20 * SECOND, () => control.resume("n"));
    await host.timers.sleep(SECOND);
    const isSplit = await adminOf(router).split(middle);
    await holder.lock(["y"], "share");
    while (!(await adminOf(router).merge(middle))) await host.timers.sleep(SECOND);
    await host.timers.sleep(3 * SECOND);
    holder.put("z", "1");
    await holder.commit();
    return [isSplit, (await adminOf(router).ranges()).length, (await waited)[0]!.value];
  };
  expect(await boots([script])).toEqual([[true, 2, "1"]]);
});

test("a commit in parts whose last part conflicts leaves no row, and the next one leaves all", async () => {
  const script: Script = async ({ db }) => {
    const [first, second] = [db.begin({ isolation: "snapshot" }), db.begin({ isolation: "read-committed" })];
    for (let i = 100; i < 300; i++) for (const txn of [first, second]) txn.put(`${i}`, "large");
    await db.run((txn) => txn.put("299", "small"));
    await expect(first.commit()).rejects.toMatchObject({ reason: "conflict" });
    const left = await db.run((txn) => txn.scan());
    await second.commit();
    return left;
  };
  const count: Script = async ({ db }) => (await db.run((txn) => txn.scan())).length;
  expect(await boots([script, count])).toEqual([[{ key: "299", value: "small" }], 200]);
});
