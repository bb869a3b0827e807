import { expect, test } from "vitest";
import * as system from "./index.ts";
import { Cancellation, type LockingTransaction, type LockMode, type Waiting } from "./index.ts";
import { type ClientOptions, doubling, holding, MS, Stage, type StageOptions, type Tap } from "./stage.fixture.ts";

const MODES: readonly LockMode[] = ["key-share", "share", "no-key-update", "update"];
const SECOND = 1_000 * MS;
const SKIP = { wait: "skip" } as const;

/** "a" to "l" are on n1, and the later keys on n2. */
function staged(name: string, script: (stage: Stage) => Promise<unknown>, options?: StageOptions): void {
  test(name, async () => {
    const stage = new Stage(system, options);
    await stage.play(script);
    expect([...stage.monitor.violations, ...stage.lockMonitor.violations]).toEqual([]);
  });
}

function begin(stage: Stage, options?: ClientOptions): LockingTransaction {
  return stage.client(options).session().begin({ isolation: "read-committed" });
}

async function holder(stage: Stage, key: string, mode: LockMode, options?: ClientOptions): Promise<LockingTransaction> {
  const txn = begin(stage, options);
  await txn.lock([key], mode, { isWrite: mode === "update" });
  return txn;
}

async function isFree(stage: Stage, key: string, mode: LockMode = "update"): Promise<boolean> {
  await stage.sleep(MS);
  const txn = begin(stage);
  const [locked] = await txn.lock([key], mode, SKIP);
  txn.rollback();
  await stage.sleep(MS);
  return locked !== null;
}

const outcomeOf = (work: Promise<unknown>): Promise<string> =>
  work.then(
    () => "done",
    (error) => error.reason ?? error.message,
  );

staged("the modes conflict as Postgres's row locks do", async (stage) => {
  const table: string[] = [];
  for (const held of MODES) {
    const txn = await holder(stage, "a", held);
    let row = "";
    for (const mode of MODES) row += (await isFree(stage, "a", mode)) ? "." : "x";
    table.push(row);
    txn.rollback();
  }
  expect(table).toEqual(["...x", "..xx", ".xxx", "xxxx"]);
});

staged("waiters are woken at once and in order, and see what the last holder wrote", async (stage) => {
  const first = await holder(stage, "a", "update");
  const append = async (name: string): Promise<void> => {
    const txn = begin(stage);
    await txn.statement().get("a");
    const [locked] = await txn.lock(["a"], "update");
    expect(locked!.isChanged).toBe(true);
    for (const key of ["a", "z"]) txn.put(key, locked!.value + name);
    await txn.commit();
  };
  const waiting = [1, 2, 3].map((i) => stage.sleep(i * 70 * MS).then(() => append(`${i}`)));
  await stage.sleep(3 * SECOND);
  first.put("a", "0");
  const start = await first.commit();
  await Promise.all(waiting);
  const last = begin(stage);
  expect(await last.statement().getMany(["a", "z"])).toEqual(["0123", "0123"]);
  expect((await last.commit()) - start).toBeLessThan(10 * MS);
});

staged("a commit in one phase verifies and releases the locks in its request", async (stage) => {
  const kinds: string[] = [];
  const tap: Tap = (request, deliver) => {
    kinds.push(request.kind);
    return deliver();
  };
  const txn = begin(stage, { tap });
  await txn.lock(["b", "a"], "update");
  txn.put("a", "1");
  await txn.commit();
  expect([await isFree(stage, "a"), await isFree(stage, "b")]).toEqual([true, true]);
  expect([kinds, stage.log]).toEqual([["lock", "one-phase"], ["one-phase"]]);
});

staged("an upgrade goes first, and others queue behind a waiter unless they overtake", async (stage) => {
  const [upgrading, other] = [await holder(stage, "a", "share"), await holder(stage, "a", "share")];
  const waiter = begin(stage).lock(["a"], "update");
  expect(await isFree(stage, "a", "share")).toBe(false);
  const overtaking = begin(stage);
  await overtaking.lock(["a"], "share", { isOvertaking: true });
  const upgrade = upgrading.lock(["a"], "update");
  for (const txn of [other, overtaking]) txn.rollback();
  await upgrade;
  upgrading.rollback();
  await waiter;
});

staged("a failed call locks nothing, and the transaction goes on", async (stage) => {
  const blocker = await holder(stage, "z", "update");
  const txn = await holder(stage, "b", "update");
  const signal = new Cancellation();
  const failing = (waiting: Waiting) => outcomeOf(txn.lock(["a", "b", "z"], "update", waiting));
  expect([await failing({ wait: "nowait" }), await failing({ timeoutUs: 300 * MS })]).toEqual(["nowait", "timeout"]);
  void stage.sleep(50 * MS).then(() => signal.cancel(new Error("cancelled")));
  expect(await failing({ signal })).toBe("cancelled");
  blocker.rollback();
  expect([await isFree(stage, "a"), await isFree(stage, "b"), await isFree(stage, "z")]).toEqual([true, false, true]);
  await txn.commit();
});

for (const [apartUs, victim] of [
  [50 * MS, 0],
  [2 * SECOND, 2],
] as const) {
  staged(`a deadlock has one victim, the first that is due after it closes: ${victim}`, async (stage) => {
    const keys = ["a", "z", "b"];
    const txns = await Promise.all(keys.map((key) => holder(stage, key, "update")));
    const outcomes = txns.map(async (txn, i) => {
      await stage.sleep(i * apartUs);
      const outcome = await outcomeOf(txn.lock([keys[(i + 1) % 3]!], "update"));
      txn.rollback();
      return outcome;
    });
    expect(await Promise.all(outcomes)).toEqual(keys.map((_, i) => (i === victim ? "deadlock" : "done")));
  });
}

staged("a deadlock ends when its last waiter is due, also if an earlier one has not reported yet", async (stage) => {
  const [patient, hasty] = [await holder(stage, "a", "update"), await holder(stage, "z", "update")];
  const waiting = outcomeOf(patient.lock(["z"], "update", { deadlockUs: 3_600 * SECOND }));
  await stage.sleep(5 * MS);
  expect(await outcomeOf(hasty.lock(["a"], "update", { deadlockUs: 20 * MS, timeoutUs: 10 * SECOND }))).toBe(
    "deadlock",
  );
  hasty.rollback();
  expect(await waiting).toBe("done");
});

staged("a cycle through the order of a queue has no victim", async (stage) => {
  const [first, third] = [await holder(stage, "a", "share"), await holder(stage, "z", "update")];
  const finish = (txn: LockingTransaction, key: string, mode: LockMode) =>
    txn.lock([key], mode).then(() => txn.commit());
  const second = finish(begin(stage), "a", "update");
  await stage.sleep(MS);
  await Promise.all([second, finish(third, "a", "share"), finish(first, "z", "update")]);
});

staged("a lock whose release is delayed closes no cycle", async (stage) => {
  const { tap, release } = holding("keep");
  const [first, second] = [begin(stage, { tap }), await holder(stage, "z", "update")];
  (await first.lock(["a"], "update"))[0]!.release();
  const waits = [first.lock(["z"], "update"), second.lock(["a"], "update").then(() => second.commit())];
  await stage.sleep(3 * SECOND);
  release();
  await Promise.all(waits);
});

staged("late copies neither take a released lock nor release a newer one", async (stage) => {
  const copies: (() => Promise<unknown>)[] = [];
  const tap: Tap = (_, deliver) => {
    copies.push(deliver);
    return deliver();
  };
  const session = stage.client({ tap }).session();
  const first = session.begin();
  await first.lock(["a", "b"], "update");
  first.rollback();
  const second = session.begin();
  await second.lock(["a"], "update");
  for (const copy of copies.toReversed()) await copy();
  expect([await isFree(stage, "a"), await isFree(stage, "b")]).toEqual([false, true]);
  await second.commit();
});

staged("a lock that is lost and granted again to a late copy does not pass for kept", async (stage) => {
  let copy = async (): Promise<unknown> => {};
  const tap: Tap = (request, deliver) => (request.kind === "lock" ? (copy = deliver) : deliver)();
  const txn = await holder(stage, "a", "share", { tap });
  stage.moveLease("a", "n2");
  await copy();
  txn.put("b", "1");
  expect(await outcomeOf(txn.commit())).toBe("lock-lost");
});

for (const writes of [[], ["a"], ["b"], ["z"], ["b", "z"]]) {
  staged(`a lock is lost when its lease has been away, with writes of [${writes}]`, async (stage) => {
    const [kept, lost] = [await holder(stage, "y", "update"), await holder(stage, "a", "update")];
    for (const node of ["n2", "n1"]) stage.moveLease("a", node);
    stage.moveLease("y", "n2");
    for (const key of writes) lost.put(key, "1");
    expect([await outcomeOf(lost.commit()), await outcomeOf(kept.commit())]).toEqual(["lock-lost", "done"]);
  });
}

staged("a repeated commit without writes does not take its own release for a loss", async (stage) => {
  await (await holder(stage, "a", "share", { tap: doubling("verify") })).commit();
  expect(await isFree(stage, "a")).toBe(true);
});

staged("a commit that a lock in another range declines stays above the reads of others", async (stage) => {
  const { tap, release } = holding("one-phase");
  const txn = stage.client({ tap }).session().begin();
  await txn.lock(["z"], "share");
  await txn.statement().get("a");
  txn.put("a", "1");
  const committed = txn.commit();
  // The other read must come after the commit has chosen its timestamp.
  await stage.sleep(10 * MS);
  const read = stage.client().begin();
  await read.get("a");
  release();
  expect(await committed).toBeGreaterThan(await read.commit());
});

staged("heartbeats keep locks, and those of a silent session expire", async (stage) => {
  let isSilent = false;
  const lost: string[] = [];
  const tap: Tap = (_, deliver) => (isSilent ? new Promise(() => {}) : deliver());
  const session = stage.client({ tap }).session({ onLockLost: (key) => lost.push(key) });
  await session.lock("a", "update");
  await session.begin().lock(["z"], "update");
  await stage.sleep(12 * SECOND);
  expect([await isFree(stage, "a"), await isFree(stage, "z"), lost]).toEqual([false, false, []]);
  isSilent = true;
  await stage.sleep(7 * SECOND);
  expect([await isFree(stage, "a"), await isFree(stage, "z"), lost]).toEqual([true, true, ["a"]]);
});

staged("a session's own locks are counted, and outlast its transactions", async (stage) => {
  const session = stage.client({ tap: doubling("lock") }).session();
  for (const key of ["a", "a", "z"]) await session.lock(key, "update");
  const txn = session.begin();
  await txn.lock(["a"], "update");
  txn.put("a", "1");
  await txn.commit();
  expect([session.unlock("a", "share"), session.unlock("a", "update"), await isFree(stage, "a")]).toEqual([
    false,
    true,
    false,
  ]);
  expect([session.unlock("a", "update"), await isFree(stage, "a"), await isFree(stage, "z")]).toEqual([
    true,
    true,
    false,
  ]);
  session.close();
  expect(await isFree(stage, "z")).toBe(true);
});

staged("a write without a lock breaks the locks that conflict with it", async (stage) => {
  const outcomes: string[] = [];
  for (const [mode, value] of [
    ["share", "1"],
    ["key-share", "2"],
    ["key-share", null],
  ] as const) {
    const txn = await holder(stage, "a", mode);
    await stage.client().run((other) => other.update("a", () => value));
    txn.put("z", "1");
    outcomes.push(await outcomeOf(txn.commit()));
  }
  expect(outcomes).toEqual(["lock-lost", "done", "lock-lost"]);
});

staged("the next holder waits for the intents of one that has lost its lock", async (stage) => {
  const { tap, release } = holding("commit");
  const first = await holder(stage, "z", "update", { tap });
  for (const key of ["a", "z"]) first.put(key, "1");
  const committed = first.commit();
  await stage.sleep(MS);
  stage.moveLease("z", "n1");
  void stage.sleep(100 * MS).then(release);
  expect(await begin(stage).lock(["z"], "update")).toMatchObject([{ value: "1" }]);
  await committed;
});

staged("inspect waits only for a writer, even if another follows, and takes no lock", async (stage) => {
  const [writer, txn] = [await holder(stage, "a", "update"), begin(stage)];
  await holder(stage, "b", "no-key-update");
  const next = holder(stage, "a", "update");
  const inspected = txn.inspect(["b", "a"]);
  await stage.sleep(MS);
  writer.put("a", "1");
  await writer.commit();
  expect(await inspected).toMatchObject([{ value: null }, { value: "1" }]);
  (await next).rollback();
  expect(await isFree(stage, "a")).toBe(true);
});

staged("a savepoint undoes later writes and locks, and a statement sees only earlier writes", async (stage) => {
  const txn = await holder(stage, "a", "share");
  txn.put("b", "1");
  const savepoint = txn.savepoint();
  const reader = txn.statement();
  await txn.lock(["a", "z"], "update");
  for (const key of ["b", "z"]) txn.put(key, "2");
  expect([await reader.getMany(["b", "z"]), await txn.latest().get("z")]).toEqual([["1", null], "2"]);
  expect(await txn.lock(["z"], "share")).toMatchObject([{ value: "2", isWrittenByStatement: true }]);
  txn.rollbackTo(savepoint);
  expect([await isFree(stage, "a", "share"), await isFree(stage, "a"), await isFree(stage, "z")]).toEqual([
    true,
    false,
    true,
  ]);
  await txn.commit();
  expect(await stage.client().run((other) => other.scan())).toEqual([{ key: "b", value: "1" }]);
});

staged("pages merge a snapshot with earlier writes, in both directions", async (stage) => {
  await stage.client().run((txn) => [..."acegnpr"].forEach((key) => void txn.put(key, "1")));
  const txn = stage.client().session().begin({ isolation: "snapshot" });
  for (const key of "bz") txn.put(key, "2");
  for (const key of "ar") txn.delete(key);
  await txn.statement().get("c");
  await stage.client().run((other) => other.put("d", "3"));
  const keys = async (options: system.ScanOptions): Promise<string> => {
    let text = "";
    for await (const page of txn.statement().pages({ ...options, firstPageSize: 1 }))
      text += page.map(({ key }) => key);
    return text.replaceAll(",", "");
  };
  expect([await keys({}), await keys({ isBackward: true, limit: 3 })]).toEqual(["bcegnpz", "zpn"]);
});

staged(
  "a node refuses locks beyond its limit",
  async (stage) => {
    const txn = begin(stage);
    await expect(txn.lock(["a", "b", "c"], "share")).rejects.toThrow(system.TransactionLimitError);
    await stage.sleep(MS);
    await txn.lock(["b", "c"], "share");
    await expect(txn.lock(["b"], null as never)).rejects.toThrow(/modes of a lock/);
  },
  { service: { locksMax: 2 } },
);
