/** What campaigns do not cover: arguments, limits, and the exact response to damage. */
import { expect, test } from "vitest";
import { withNodeEngine } from "../../runtime/engine/engine.ts";
import { Control } from "../../sim/control.ts";
import { openBlink } from "../../systems/blink/database.ts";
import { LIMITS } from "../../systems/blink/options.ts";
import { SubscriberOverflow } from "../../systems/blink/subscribers.ts";
import { sealChecksum } from "../../systems/kit/checksum.ts";
import { Ranks } from "./ranks.ts";
import { type Files, fill, keyOf, play, segmentsOf, type Stage, textOf, upTo } from "./stage.fixture.ts";

const staged = (script: (stage: Stage) => Promise<void>) => () => play({ withNodeEngine, Control, openBlink }, script);

async function codeOf(call: () => unknown): Promise<string> {
  try {
    await call();
    return "no error";
  } catch (error) {
    return (error as { code: string }).code;
  }
}

function flipped(files: Files, name: string, at: number): Files {
  const bytes = files.get(name)!.slice();
  bytes[at < 0 ? bytes.length + at : at]! ^= 1;
  return new Map(files).set(name, bytes);
}

test(
  "refuses bad options and arguments, and changes nothing",
  staged(async (stage) => {
    const other = await stage.open();
    const database = await stage.open();
    const { writtenBytes } = database.statistics();
    const large = new Uint8Array(LIMITS.valueBytes + 1);
    const calls = [
      () => openBlink(stage.host, "relative"),
      () => stage.open({ pageBytes: 1 }),
      () => stage.open({ cacheSize: 1 } as never),
      () => database.insert(large.subarray(0, LIMITS.keyBytes + 1), "v"),
      () => database.insert("k", large),
      () => database.insert("k", null as never),
      () => database.write([{ key: "k", value: "v" }, null as never]),
      () => database.write([{ key: "k", value: "v", tree: other }]),
      () => database.write(new Array(LIMITS.batchWrites + 1)),
      () => database.compareAndSwap("k", 1 as never, "v"),
      () => database.openTree(1 as never),
      () => database.iterator({ gt: 1 as never }),
      () => database.iterator().nextMany(0),
      () => database.subscribe("", { queueBytes: 0 }),
      () => upTo(LIMITS.subscribers + 1).map(() => database.subscribe()),
    ];
    for (const call of calls) expect(await codeOf(call), String(call)).toBe("INVALID_ARGUMENT");
    expect(database.statistics().writtenBytes).toBe(writtenBytes);
  }),
);

test(
  "keeps trees apart, and writes to several in one batch",
  staged(async (stage) => {
    const database = await stage.open();
    const users = await database.openTree("üsers");
    await users.write([
      { key: "", value: "user" },
      { key: "", value: "default", tree: database },
    ]);
    await database.close();
    const again = await stage.reopen();
    expect(await again.treeNames()).toEqual(["default", "üsers"]);
    expect([await again.get(""), await (await again.openTree("üsers")).get("")].map(textOf)).toEqual([
      "default",
      "user",
    ]);
  }),
);

test(
  "a subscriber gets the events that fit, then an error; closing ends the others",
  staged(async (stage) => {
    const database = await stage.open();
    const [slow, patient] = [database.subscribe("key", { queueBytes: 300 }), database.subscribe(keyOf(2))];
    await fill(database, upTo(4));
    await database.remove(keyOf(2));
    await database.close();
    for (const i of upTo(2)) expect(textOf((await slow.next()).value.key)).toBe(keyOf(i));
    expect(await slow.next().catch((error) => error)).toBeInstanceOf(SubscriberOverflow);
    const values = [];
    for await (const { value } of patient) values.push(value && textOf(value));
    expect(values).toEqual(["value", null]);
  }),
);

test(
  "damage to the last synced write is an error, but one torn watermark is not",
  staged(async (stage) => {
    await (await stage.open()).insert("key", "value", { sync: true });
    const files = stage.durable();
    const damaged = flipped(files, segmentsOf(files)[0]!, -15);
    expect(await codeOf(() => stage.open({}, damaged))).toBe("CORRUPTION");
    expect(await codeOf(() => stage.open({}, flipped(damaged, "watermark", 0)))).toBe("CORRUPTION");
    expect(await codeOf(() => stage.open({}, flipped(damaged, "watermark", -1)))).toBe("CORRUPTION");
    // The second sync wrote the first slot.
    expect(textOf(await (await stage.open({}, flipped(files, "watermark", 0))).get("key"))).toBe("value");
    for (const name of files.keys()) {
      const rest = new Map([...files].filter(([each]) => each !== name));
      expect(await codeOf(() => stage.open({}, rest)), name).toBe("CORRUPTION");
    }
    const newer = flipped(files, "snapshot", 10);
    sealChecksum(newer.get("snapshot")!);
    expect(await codeOf(() => stage.open({}, newer))).toBe("UNSUPPORTED_VERSION");
  }),
);

test(
  "a failed sync stops writes, but not reads",
  staged(async (stage) => {
    const database = await stage.open();
    await fill(database, upTo(20));
    const heal = stage.fault({ kind: "disk-failed-sync", perMillion: 1_000_000, times: 1 });
    expect(await codeOf(() => database.flush())).toBe("IO_ERROR");
    heal();
    expect(await codeOf(() => database.insert("k", "v"))).toBe("IO_ERROR");
    expect(await codeOf(() => database.flush())).toBe("IO_ERROR");
    expect(textOf(await database.get(keyOf(3)))).toBe("value");
    expect(await codeOf(() => database.close())).toBe("IO_ERROR");
  }),
);

test(
  "a write without sync becomes durable after flushEveryMs",
  staged(async (stage) => {
    await (await stage.open({ flushEveryMs: 50 })).insert("key", "value");
    await stage.host.timers.sleep(100_000);
    expect(textOf(await (await stage.open({}, stage.durable())).get("key"))).toBe("value");
  }),
);

test(
  "one large batch is split on the first read, and removing it gives the pages back",
  staged(async (stage) => {
    const database = await stage.open({ segmentBytes: 512 });
    await database.write(upTo(300).map((i) => ({ key: keyOf(i), value: "value" })));
    await database.get("");
    await database.verify();
    expect(database.statistics().pages).toBeGreaterThan(60);
    await database.write(upTo(300).map((i) => ({ key: keyOf(i), value: null })));
    for (const _ of upTo(3)) await database.compact();
    await database.verify();
    expect(database.statistics().pages).toBe(2);
  }),
);

test(
  "a reader completes a split that a crash has interrupted",
  staged(async (stage) => {
    const database = await stage.open();
    await database.write(upTo(8).map((i) => ({ key: keyOf(i), value: "value" })));
    await database.flush();
    const before = stage.durable();
    const { steps } = stage;
    await database.get("");
    await database.flush();
    const { end } = steps.find(({ step }) => step === "grow")!;
    const [name] = segmentsOf(before) as [string];
    const recovered = await stage.open(
      {},
      before.set(
        name,
        stage
          .durable()
          .get(name)!
          .slice(0, end - 1),
      ),
    );
    steps.length = 0;
    expect(textOf(await recovered.get(keyOf(0)))).toBe("value");
    expect(steps.map(({ step }) => step)).toEqual(["link"]);
  }),
);

test(
  "pages and deltas that were just written are read from the cache",
  staged(async (stage) => {
    const database = await stage.open({ deltasMax: 3 });
    await fill(database, upTo(20));
    await database.flush();
    stage.fault({ kind: "disk-eio", operations: ["read"], perMillion: 1_000_000 });
    for (const i of upTo(20)) expect(textOf(await database.get(keyOf(i)))).toBe("value");
  }),
);

test(
  "checkpoints bound the log that recovery replays, even if nothing needs cleaning",
  staged(async (stage) => {
    const options = { pageBytes: 1_000, deltasMax: 16, segmentBytes: 2_048, bufferBytes: 65_536, spacePercent: 1_000 };
    const database = await stage.open(options);
    const { length } = stage.durable().get("snapshot")!;
    await fill(database, upTo(200));
    await stage.host.timers.sleep(100_000);
    expect(stage.durable().get("snapshot")!.length).toBeGreaterThan(length);
  }),
);

test("ranks keep the order of keys when a gap runs out", () => {
  const ranks = new Ranks();
  const keys = upTo(80).map(keyOf);
  expect(keys.map((key) => ranks.add(key))).toContain(false);
  expect(keys.every((key, i) => ranks.of(key) > ranks.of(keys[i - 1] ?? ""))).toBe(true);
});
