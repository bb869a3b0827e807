import { describe, expect, test } from "vitest";
import { Random } from "../../sim/random.ts";
import { RangesError } from "../ranges/errors.ts";
import * as system from "./index.ts";
import type { Isolation, Operations, Transaction } from "./index.ts";
import type { Request } from "./protocol.ts";
import { holding, MS, Stage, type StageOptions, type Tap } from "./stage.fixture.ts";

const { AmbiguousCommitError, TransactionUsageError, TRANSACTION_LIMITS } = system;

async function play(script: (stage: Stage) => Promise<void>, options?: StageOptions): Promise<void> {
  const stage = new Stage(system, options);
  await stage.play(script);
  expect(stage.monitor.violations).toEqual([]);
}

const outcomeOf = (transaction: Transaction): Promise<string> =>
  transaction.commit().then(
    () => "committed",
    (error) => error.reason ?? error.name,
  );

/** "a" and "z" are in different ranges. */
const putBoth = (value: string) => (txn: Operations) => void [txn.put("a", value), txn.put("z", value)];
const getBoth = (txn: Operations) => Promise.all([txn.get("a"), txn.get("z")]);
const unanswered = (): Promise<never> => Promise.reject(new RangesError("ambiguous", "no answer"));

describe("isolation", () => {
  const second = async (isolation: Isolation, act: (txn: Operations, i: number) => Promise<unknown>) => {
    const stage = new Stage(system);
    const outcome = await stage.play(async () => {
      const both = [stage.client().begin({ isolation }), stage.client().begin({ isolation })] as const;
      for (const [i, txn] of both.entries()) await act(txn, i);
      expect(await outcomeOf(both[0])).toBe("committed");
      return outcomeOf(both[1]);
    });
    expect(stage.monitor.violations).toEqual([]);
    return outcome;
  };

  test.each([
    ["serializable", "conflict", "conflict", "conflict"],
    ["snapshot", "conflict", "committed", "committed"],
    ["read-committed", "committed", "committed", "committed"],
  ] as const)("%s: lost update %s, write skew %s, phantom %s", async (isolation, lost, skew, phantom) => {
    expect(await second(isolation, async (txn) => txn.put("a", `${await txn.get("a")}+`))).toBe(lost);
    expect(await second(isolation, async (txn, i) => txn.put("az"[i]!, `${await getBoth(txn)}`))).toBe(skew);
    expect(await second(isolation, async (txn, i) => txn.put(`b${i}`, `${await txn.scan({ prefix: "b" })}`))).toBe(
      phantom,
    );
    expect(await second(isolation, (txn) => txn.update("a", (old) => `${old}+`))).toBe("conflict");
  });

  test("a reader with a slow clock sees what was committed before it began", () =>
    play(async (stage) => {
      await stage.client({ aheadUs: 90 * MS }).run((txn) => txn.put("z", "1"));
      expect(
        await stage.client({ attemptsMax: 1 }).run(async (txn) => [await txn.get("a"), await txn.get("z")]),
      ).toEqual([null, "1"]);
      expect(stage.monitor.paths.get("uncertainty")).toBe(1);
    }));

  test("a node's observed clock does not hide a write that it took over later (cockroachdb/cockroach#23749)", () =>
    play(
      async (stage) => {
        await stage.client({ aheadUs: 50 * MS }).run((txn) => txn.put("a", "1"));
        const reader = stage.client().begin();
        await reader.get("z");
        stage.moveLease("a", "n2");
        expect(await reader.get("a")).toBe("1");
      },
      { aheadUs: { n1: 50 * MS } },
    ));

  test("nor an intent that it resolves later, at a higher timestamp (cockroachdb/cockroach#36431)", () =>
    play(async (stage) => {
      const writer = stage.client().begin();
      await stage.client({ aheadUs: 50 * MS }).run((txn) => txn.get("a"));
      const { tap, release } = holding("resolve");
      stage.nodeTap = tap;
      putBoth("1")(writer);
      await writer.commit();
      const reader = stage.client().begin();
      await reader.get("y");
      release();
      await stage.sleep(MS);
      expect(await reader.get("z")).toBe("1");
    }));

  test("what a node writes after a snapshot has visited it is not uncertain", () =>
    play(async (stage) => {
      const reader = stage.client().begin();
      await reader.get("a");
      await stage.sleep(MS);
      await stage.client().run((txn) => void [txn.put("a", "1"), txn.put("b", "1")]);
      expect(await reader.get("b")).toBeNull();
    }));
});

describe("commit", () => {
  test("takes one command within a range, also if its timestamp has to move", () =>
    play(async (stage) => {
      const txn = stage.client().begin();
      txn.put("b", `${await txn.get("a")}`);
      await stage.client().run((other) => other.get("b"));
      await txn.commit();
      expect(stage.log).toEqual(["one-phase"]);
    }));

  test("across ranges leaves nothing behind but the newest versions", () =>
    play(async (stage) => {
      await stage.client().run(putBoth("1"));
      await stage.sleep(MS);
      expect(stage.log).toEqual(["intents", "intents", "record", "resolve"]);
      await stage.client().run((txn) => void [txn.put("a", "2"), txn.delete("z")]);
      await stage.sweepAfter(61_000 * MS);
      expect([...stage.rows]).toMatchObject([
        ["a", { history: { value: "2", older: null }, intent: null, record: null }],
      ]);
    }));

  test.each([
    ["one-phase", (txn: Operations) => txn.put("a", "1"), ["1", null]],
    ["commit", putBoth("1"), ["1", "1"]],
  ] as const)("is ambiguous, and is not repeated, if its %s request is unanswered", (kind, body, values) =>
    play(async (stage) => {
      const tap: Tap = (request, deliver) => (request.kind === kind ? deliver().then(unanswered) : deliver());
      await expect(stage.client({ tap }).run(body)).rejects.toThrow(AmbiguousCommitError);
      expect(await stage.client().run(getBoth)).toEqual(values);
    }),
  );

  test("is aborted for certain if an intent is unanswered", () =>
    play(async (stage) => {
      let attempts = 0;
      const tap: Tap = (request, deliver) => (request.kind === "intents" ? deliver().then(unanswered) : deliver());
      const run = stage.client({ tap, attemptsMax: 3 }).run((txn) => putBoth(`${++attempts}`)(txn));
      await expect(run).rejects.toMatchObject({ reason: "unavailable" });
      expect([attempts, await stage.client().run(getBoth)]).toEqual([3, [null, null]]);
    }));

  test.each([
    [true, "committed", "timeout"],
    [false, "aborted", "committed"],
  ])("that stalls, with heartbeats %s, is %s, and a younger writer ends as %s", (isBeating, first, second) =>
    play(async (stage) => {
      const { tap: hold, release } = holding("commit");
      const tap: Tap = (request, deliver) =>
        request.kind === "heartbeat" && !isBeating ? unanswered() : hold(request, deliver);
      const slow = stage.client({ tap, heartbeatUs: 50 * MS }).begin();
      putBoth("slow")(slow);
      const outcome = outcomeOf(slow);
      await stage.sleep(MS);
      const younger = stage.client({ timeoutUs: 1_000 * MS }).begin();
      younger.put("z", "younger");
      expect(await outcomeOf(younger)).toBe(second);
      release();
      expect(await outcome).toBe(first);
    }),
  );

  test("is refused for a key with too many recent versions, until they are collected", () =>
    play(
      async (stage) => {
        const put = () => stage.client({ attemptsMax: 1 }).run((txn) => txn.put("a", "x".repeat(60)));
        const old = stage.client().begin();
        await put().then(put);
        await expect(put()).rejects.toMatchObject({ reason: "overloaded" });
        await stage.sweepAfter(2_000 * MS);
        await put();
        await expect(old.get("a")).rejects.toMatchObject({ reason: "too-old" });
        expect(await outcomeOf(old)).toBe("too-old");
      },
      { service: { historyBytesMax: 100, retentionUs: 1_000 * MS } },
    ));
});

test("scans agree with a map, with the transaction's own writes, over ranges and in both directions", () =>
  play(
    async (stage) => {
      const random = new Random("scans", "test");
      const keys = ["", "a", "a\0", "a\xff", "a\xff\xff", "b", "m", "m\0", "n", "\xff", "\xff\xff"];
      const model = new Map<string, string>();
      const client = stage.client({ encoding: "latin1", readBytesMax: 40 });
      for (let round = 0; round < 25; round++) {
        const txn = client.begin();
        for (let step = 0; step < 8; step++) {
          const key = random.pick(keys);
          if (random.chance(600_000)) void [txn.put(key, `${round}`), model.set(key, `${round}`)];
          else void [txn.delete(key), model.delete(key)];
          const bounds = ["start", "end", "prefix"].filter(() => random.chance(300_000));
          const { start = "", end, prefix = "" } = Object.fromEntries(bounds.map((name) => [name, random.pick(keys)]));
          const [limit, isBackward] = [random.pick([0, 1, 2, 3, 99]), random.chance(500_000)];
          const wanted = keys.filter(
            (k) => model.has(k) && k >= start && k < (end ?? "\u0100") && k.startsWith(prefix),
          );
          expect(await txn.scan({ start, prefix, limit, isBackward, ...(end === undefined ? {} : { end }) })).toEqual(
            (isBackward ? wanted.reverse() : wanted).slice(0, limit).map((k) => ({ key: k, value: model.get(k) })),
          );
        }
        await txn.commit();
      }
    },
    { ranges: { "": "n1", "a\xff": "n2", m: "n1" } },
  ));

describe("a large transaction", () => {
  const putMany = (txn: Operations) => [..."abcnop"].forEach((key) => void txn.put(key, "1"));
  const intents = ({ rows }: Stage) => [...rows.values()].filter(({ intent }) => intent !== null).length;

  test("sends its intents in parts, and its record's spans outlive the coordinator and the lease", () =>
    play(async (stage) => {
      stage.nodeTap = unanswered;
      const tap: Tap = (request, deliver) => (request.kind === "resolve-span" ? unanswered() : deliver());
      await stage.client({ requestBytesMax: 40, tap }).run(putMany);
      expect(stage.log).toEqual(["intents", "intents", "intents", "intents", "record"]);
      expect(intents(stage)).toBe(6);
      stage.nodeTap = (request, deliver) => (request.kind === "resolve-span" ? deliver() : unanswered());
      stage.moveLease("a", "n3");
      for (let i = 0; i < 2; i++) await stage.sweepAfter(6_000 * MS);
      expect(
        [...stage.rows]
          .map(([key, { history }]) => key + history?.value)
          .sort()
          .join(),
      ).toBe("a1,b1,c1,n1,o1,p1");
    }));

  test("that fails leaves no intent", () =>
    play(async (stage) => {
      const txn = stage.client({ requestBytesMax: 40 }).begin({ isolation: "snapshot" });
      putMany(txn);
      await stage.sleep(MS);
      await stage.client().run((other) => other.put("p", "2"));
      expect(await outcomeOf(txn)).toBe("conflict");
      expect(intents(stage)).toBe(4);
      await stage.sleep(10 * MS);
      expect(intents(stage)).toBe(0);
    }));
});

describe("bad input", () => {
  test("to a transaction is refused, and leaves it usable", () =>
    play(async (stage) => {
      await stage.client({ encoding: "latin1" }).run((txn) => txn.put("binary", "\xff"));
      const txn = stage.client().begin();
      const large = "x".repeat(TRANSACTION_LIMITS.valueBytes);
      txn.put("é", large);
      const full = stage.client({ encoding: "latin1" }).begin();
      for (let i = 0; i < 255; i++) full.put(`${i}`, large);
      expect(() => full.put("b", large)).toThrow("at most 67108864 bytes");
      expect(() => txn.put("a", `${large}x`)).toThrow("A value has 262145 bytes");
      expect(() => txn.delete("é".repeat(513))).toThrow("A key has 1026 bytes");
      expect(() => txn.put("a", 1 as never)).toThrow(TransactionUsageError);
      await expect(txn.scan({ limit: -1 })).rejects.toThrow(TransactionUsageError);
      await expect(txn.scan({ reverse: true } as never)).rejects.toThrow('no option "reverse"');
      await expect(txn.get("binary")).rejects.toThrow("not UTF-8");
      const read = txn.get("a");
      await expect(txn.commit()).rejects.toThrow("Await every read");
      await read.then(() => txn.commit());
      expect(() => txn.put("a", "1")).toThrow("has ended");
      expect(await stage.client().run((other) => other.get("é"))).toBe(large);
    }));

  test("as an option is refused", () => {
    const stage = new Stage(system);
    expect(() => stage.client().begin({ isolation: "repeatable-read" as never })).toThrow(TransactionUsageError);
    expect(() => stage.client({ heartbeatUs: 0 })).toThrow(RangeError);
    expect(() => system.transactionService({ ttl: 1 } as never)).toThrow('no option "ttl"');
  });

  test("from the network never enters the log", () =>
    play(async (stage) => {
      const owner = { id: "x", priority: 1, anchor: "a", expires: 2 ** 50, isPushable: true };
      const writesOf = (...keys: string[]) => keys.map((key) => ({ key, value: null, since: null }));
      const requests: Request[] = [
        { kind: "one-phase", txn: "x", timestamp: 1, writes: [], reads: [] },
        { kind: "one-phase", txn: "x", timestamp: 1, writes: writesOf("a", "a"), reads: [] },
        { kind: "one-phase", txn: "x", timestamp: 2 ** 50, writes: writesOf("a"), reads: [] },
        { kind: "intents", owner, timestamp: 1, writes: writesOf("a") },
        { kind: "commit", owner, timestamp: 1, keys: ["a"] },
        { kind: "commit", owner: { ...owner, expires: 1_001_000_000 }, timestamp: 1, keys: ["z", "a"] },
        { kind: "resolve", txn: "x", timestamp: null, keys: ["z"] },
      ];
      for (const request of requests) await expect(stage.send("a", request)).rejects.toThrow(/must|beyond the bound/);
      expect(stage.log).toEqual([]);
    }));
});
