/** What the manager relies on. Every case runs on the simulated server, on MariaDB and on MySQL. */
import { isDeepStrictEqual } from "node:util";
import { expect } from "vitest";
import type { Driver, ServerStatus, Target } from "../../systems/mysql/driver.ts";
import { formatPosition, hasReached, isInHistory } from "../../systems/mysql/position.ts";

export type Bench = {
  readonly driver: Driver;
  /** As the application. "unknown": the connection was lost. */
  write(server: string, id: number, value: number): Promise<"ok" | "refused" | "unknown">;
  read(server: string, id: number): Promise<number | null>;
  crash(server: string): Promise<void>;
  restart(server: string): Promise<void>;
  sleep(ms: number): Promise<void>;
};

export type Case = {
  readonly name: string;
  readonly servers: number;
  run(bench: Bench, ...servers: string[]): Promise<void>;
};

const ALL = { min: 0, max: null };
const FOLLOWS = { isReceiving: true, acknowledges: false, error: null };
const on = (server: string, epoch: number = 1): Target => ({ server, epoch });

async function statusWhen(
  bench: Bench,
  server: string,
  holds: (status: ServerStatus) => unknown,
): Promise<ServerStatus> {
  for (let attempt = 0; ; attempt++) {
    const status = await bench.driver.status(server);
    if (holds(status)) return status;
    if (attempt === 6_000) throw new Error(`Gave up waiting for ${holds}: ${JSON.stringify(status)}`);
    await bench.sleep(10);
  }
}

async function caughtUp(bench: Bench, replica: string, source: string): Promise<ServerStatus> {
  const goal = (await bench.driver.status(source)).applied;
  return await statusWhen(bench, replica, ({ applied }) => hasReached(applied, goal));
}

/** A transaction is in the log, and so counts as applied, a moment before other sessions can read its rows. */
async function expectSoon(bench: Bench, read: () => Promise<unknown[]>, expected: readonly unknown[]): Promise<void> {
  for (let attempt = 0; attempt < 1_000 && !isDeepStrictEqual(await read(), expected); attempt++) await bench.sleep(10);
  expect(await read()).toEqual(expected);
}

async function writeAll(bench: Bench, server: string, ids: readonly number[]): Promise<void> {
  for (const id of ids) expect(await bench.write(server, id, id * 10)).toBe("ok");
}

/** Starts writes that get no acknowledgement, and returns once the first is in the log. */
async function startWaiting(bench: Bench, server: string, ids: readonly number[]): Promise<Promise<string>[]> {
  const before = formatPosition((await bench.driver.status(server)).applied);
  const writes = ids.map((id) => bench.write(server, id, id * 10));
  await statusWhen(bench, server, ({ applied }) => formatPosition(applied) !== before);
  expect(await Promise.race([...writes, bench.sleep(30)])).toBeUndefined();
  return writes;
}

/** The number of transactions up to a position. MariaDB counts them in one sequence, and MySQL for each server. */
const countOf = (position: ServerStatus["applied"]): number =>
  position.reduce((sum, { sequence }) => sum + sequence, 0);

export const CASES: readonly Case[] = [
  {
    name: "only an open server takes writes, and a restart closes it and keeps them",
    servers: 1,
    async run(bench, a) {
      const { driver } = bench;
      const closed = { isReadOnly: true, isSemiSync: false, replication: null };
      expect(await driver.status(a)).toEqual({ ...closed, applied: [], history: [] });
      expect(await bench.write(a, 1, 10)).toBe("refused");
      await driver.stopReceiving(on(a));
      await driver.detach(on(a));
      await driver.openForWrites(on(a), false);
      await writeAll(bench, a, [1, 2]);
      await driver.closeForWrites(on(a));
      expect(await bench.write(a, 3, 30)).toBe("refused");
      await driver.openForWrites(on(a), true);
      const { applied, ...open } = await driver.status(a);
      expect(applied).toMatchObject([{ domain: 0, sequence: 2 }]);
      expect(open).toEqual({ isReadOnly: false, isSemiSync: true, history: applied, replication: null });
      await bench.crash(a);
      await expect(driver.status(a)).rejects.toMatchObject({ code: "unreachable", server: a });
      await bench.restart(a);
      expect(await driver.status(a)).toEqual({ ...closed, applied, history: applied });
      expect([await bench.read(a, 2), await bench.read(a, 3)]).toEqual([20, null]);
    },
  },
  {
    name: "a lower epoch is refused, also after a reset and a restart",
    servers: 1,
    async run(bench, a) {
      const { driver } = bench;
      const fenced = () => expect(driver.openForWrites(on(a, 1), false)).rejects.toMatchObject({ code: "fenced" });
      await driver.closeForWrites(on(a, 1));
      await driver.reset(on(a, 2), []);
      await fenced();
      await bench.crash(a);
      await bench.restart(a);
      await fenced();
      expect((await driver.status(a)).isReadOnly).toBe(true);
      await driver.openForWrites(on(a, 2), false);
      expect((await driver.status(a)).isReadOnly).toBe(false);
    },
  },
  {
    name: "replicas pass on what they receive, and a promoted one continues the sequence",
    servers: 3,
    async run(bench, a, b, c) {
      const { driver } = bench;
      await driver.replicate(on(b), a, false);
      await driver.replicate(on(c), b, false);
      expect((await driver.status(b)).replication).toEqual({ ...FOLLOWS, source: a, received: [] });
      await driver.openForWrites(on(a), false);
      await writeAll(bench, a, [1, 2]);
      const { applied, history, replication } = await caughtUp(bench, c, a);
      expect(replication).toEqual({ ...FOLLOWS, source: b, received: applied });
      await driver.closeForWrites(on(a));
      await driver.detach(on(b));
      await driver.openForWrites(on(b), false);
      await writeAll(bench, b, [3]);
      await driver.replicate(on(a), b, false);
      expect(hasReached((await driver.status(a)).replication!.received!, applied)).toBe(true);
      for (const server of [a, b, c]) {
        const status = await caughtUp(bench, server, b);
        expect([countOf(status.applied), status.history.length]).toEqual([3, 2]);
        expect([isInHistory(applied, status.history), isInHistory(status.applied, history)]).toEqual([true, false]);
        await expectSoon(bench, async () => [await bench.read(server, 3)], [30]);
      }
    },
  },
  {
    name: "a semi-synchronous commit is logged, invisible and unanswered until a replica acknowledges it",
    servers: 2,
    async run(bench, a, b) {
      await bench.driver.replicate(on(b), a, false);
      await bench.driver.openForWrites(on(a), true);
      const [write] = await startWaiting(bench, a, [1]);
      await caughtUp(bench, b, a);
      await expectSoon(bench, async () => [await bench.read(a, 1), await bench.read(b, 1)], [null, 10]);
      await bench.driver.replicate(on(b), a, true);
      await writeAll(bench, a, [2]);
      expect([await write, await bench.read(a, 1)]).toEqual(["ok", 10]);
    },
  },
  {
    name: "closing disconnects the commits that wait, and keeps them in the log",
    servers: 2,
    async run(bench, a, b) {
      const { driver } = bench;
      await driver.replicate(on(b), a, true);
      await driver.openForWrites(on(a), true);
      await writeAll(bench, a, [1]);
      await driver.stopReceiving(on(b));
      const writes = await startWaiting(bench, a, [2, 3, 4, 5, 6]);
      await driver.closeForWrites(on(a));
      expect(await Promise.all(writes)).not.toContain("ok");
      const { applied, isReadOnly } = await driver.status(a);
      expect([isReadOnly, await driver.countRows(a, ALL)]).toEqual([true, applied[0]!.sequence]);
      expect(applied[0]!.sequence).toBeGreaterThan(1);
      expect((await driver.status(b)).replication).toMatchObject({ isReceiving: false, received: [{ sequence: 1 }] });
    },
  },
  {
    name: "a server whose commits wait can be copied, and the copy releases them",
    servers: 2,
    async run(bench, a, b) {
      const { driver } = bench;
      await driver.openForWrites(on(a), true);
      for (const id of [1, 2, 3]) {
        void bench.write(a, id, id * 10);
        await bench.sleep(100);
      }
      await statusWhen(bench, a, ({ applied }) => applied.length > 0);
      const snapshot = await driver.snapshot(a);
      expect([snapshot.position, await snapshot.next(10)]).toEqual([[], null]);
      await snapshot.close();
      await driver.reset(on(b), snapshot.schema);
      await driver.setPosition(on(b), snapshot.position);
      await driver.replicate(on(b), a, true);
      await statusWhen(bench, b, ({ applied }) => applied[0]?.sequence === 3);
      await writeAll(bench, a, [4]);
      expect(await driver.countRows(a, ALL)).toBe(4);
    },
  },
  {
    name: "a commit that waits survives a crash",
    servers: 1,
    async run(bench, a) {
      await bench.driver.openForWrites(on(a), true);
      const [write] = await startWaiting(bench, a, [1]);
      await bench.crash(a);
      await bench.restart(a);
      expect(await write).toBe("unknown");
      expect([countOf((await bench.driver.status(a)).applied), await bench.read(a, 1)]).toEqual([1, 10]);
    },
  },
  {
    name: "a replica applies what it acknowledged after its source has died, and a restart forgets what it received",
    servers: 2,
    async run(bench, a, b) {
      const { driver } = bench;
      await driver.replicate(on(b), a, true);
      await driver.openForWrites(on(a), true);
      await writeAll(bench, a, [1, 2, 3]);
      const { applied } = await driver.status(a);
      await bench.crash(a);
      await bench.sleep(200);
      const acknowledging = { ...FOLLOWS, source: a, acknowledges: true, received: applied };
      expect((await driver.status(b)).replication).toEqual(acknowledging);
      await driver.stopReceiving(on(b));
      const { replication } = await statusWhen(bench, b, (status) => hasReached(status.applied, applied));
      expect(replication).toEqual({ ...acknowledging, isReceiving: false });
      await bench.crash(b);
      await bench.restart(b);
      await driver.stopReceiving(on(b));
      const restarted = { source: a, isReceiving: false, received: null, error: null };
      expect(await driver.status(b)).toMatchObject({ applied, replication: restarted });
      await driver.detach(on(b));
      expect((await driver.status(b)).replication).toBeNull();
    },
  },
  {
    name: "a server with a transaction that its source lacks stops with an error",
    servers: 2,
    async run(bench, a, b) {
      const { driver } = bench;
      for (const server of [a, b]) await driver.openForWrites(on(server), false);
      await writeAll(bench, a, [1, 2]);
      await writeAll(bench, b, [7]);
      await driver.closeForWrites(on(b));
      await driver.replicate(on(b), a, false);
      const { replication, applied } = await statusWhen(bench, b, (status) => status.replication!.error);
      expect([replication!.isReceiving, countOf(applied), await bench.read(b, 2)]).toEqual([false, 1, null]);
    },
  },
  {
    name: "a copy holds the rows of its position, replicates the rest, and cannot serve an earlier position",
    servers: 3,
    async run(bench, a, b, c) {
      const { driver } = bench;
      for (const server of [a, b]) await driver.openForWrites(on(server), false);
      await writeAll(bench, a, [1, 2, 3]);
      await writeAll(bench, b, [9]);
      await driver.closeForWrites(on(b));
      const snapshot = await driver.snapshot(a);
      await writeAll(bench, a, [4]);
      await driver.reset(on(b), snapshot.schema);
      const sizes = [];
      for (let chunk = await snapshot.next(2); chunk !== null; chunk = await snapshot.next(2)) {
        sizes.push(chunk.rows.length);
        await driver.load(on(b), chunk);
        await driver.load(on(b), chunk);
      }
      const checksums = await snapshot.checksums!();
      await snapshot.close();
      expect([checksums[0]!.rows, await driver.checksums!(b)]).toEqual([3, checksums]);
      expect([sizes, countOf(snapshot.position), (await driver.status(b)).applied]).toEqual([[2, 1], 3, []]);
      await driver.setPosition(on(b), snapshot.position);
      await driver.setPosition(on(b), snapshot.position);
      await bench.crash(b);
      await bench.restart(b);
      const second = await driver.snapshot(b);
      await second.close();
      expect([second.position, await driver.countRows(b, ALL)]).toEqual([snapshot.position, 3]);
      await driver.replicate(on(b), a, false);
      await caughtUp(bench, b, a);
      await expectSoon(bench, async () => [await bench.read(b, 4), await bench.read(b, 9)], [40, null]);
      const [equal] = await driver.checksums!(b);
      expect(await driver.checksums!(a)).toEqual([equal]);
      await driver.stopReceiving(on(b));
      expect(await bench.write(a, 4, 41)).toBe("ok");
      expect(await driver.checksums!(a)).toEqual([{ ...equal, hash: expect.not.stringMatching(`^${equal!.hash}$`) }]);
      await driver.replicate(on(c), b, false);
      expect((await statusWhen(bench, c, (status) => status.replication!.error)).applied).toEqual([]);
    },
  },
  {
    name: "pruning deletes only rows outside the range, a few at a time, also on replicas",
    servers: 2,
    async run(bench, a, b) {
      const { driver } = bench;
      await driver.replicate(on(b), a, true);
      await driver.openForWrites(on(a), true);
      await writeAll(bench, a, [0, 1, 2, 3, 4, 5, 6]);
      const keep = { min: 3, max: 4 };
      expect([await driver.countRows(a, keep), await driver.countRows(a, { min: 4, max: null })]).toEqual([2, 3]);
      for (const count of [2, 2, 1, 0]) expect(await driver.prune(on(a), keep, 2)).toBe(count);
      await caughtUp(bench, b, a);
      await expectSoon(bench, async () => [await driver.countRows(b, ALL), await driver.countRows(b, keep)], [2, 2]);
    },
  },
];
