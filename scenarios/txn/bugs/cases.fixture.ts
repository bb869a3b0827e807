/** The witness of each bug of transactions, and the rules of the monitor that it breaks. */
import type { LockingTransaction, Operations, Transaction } from "../../../systems/transactions/index.ts";
import { doubling, holding, MS, Stage } from "../../../systems/transactions/stage.fixture.ts";
import { type Case, expectStep, load } from "../../witness.fixture.ts";

type System = typeof import("../../../systems/transactions/index.ts");

/** "a" and "b" are on n1, and "z" is on n2. */
function staged(breaks: string, script: (stage: Stage) => Promise<unknown>): Case {
  const witness: Case["witness"] = async (root) => {
    const stage = new Stage(await load<System>(root, "systems/transactions/index.ts"));
    await stage.play(script);
    const violations = [...stage.monitor.violations, ...stage.lockMonitor.violations];
    return { violated: violations.map(({ property }) => property!), told: violations[0]?.message ?? "every rule held" };
  };
  return { witness, breaks: [breaks] };
}

const putting =
  (...keys: string[]) =>
  (txn: Pick<Operations, "put">) => {
    for (const key of keys) txn.put(key, "1");
  };

/** Whether it commits does not matter: the monitor checks either outcome. */
function commitWith(txn: Transaction | LockingTransaction, ...keys: string[]): Promise<unknown> {
  putting(...keys)(txn);
  return txn.commit().catch((error: Error) => expectStep(error.name === "TransactionRetryError", "a definite outcome"));
}

/** Returns a transaction that began before another one read "a". */
async function olderThanRead(stage: Stage, client = stage.client()): Promise<Transaction> {
  const older = client.begin();
  await stage.sleep(MS);
  await stage.client().run((txn) => txn.get("a"));
  return older;
}

async function holderOf(stage: Stage, key: string): Promise<LockingTransaction> {
  const txn = stage.client().session().begin();
  await txn.lock([key], "update");
  return txn;
}

export const CASES: { readonly [id: string]: Case } = {
  "PUB-37": staged("no-commit-below-read", async (stage) => {
    const older = await olderThanRead(stage);
    stage.moveLease("a", "n2");
    await commitWith(older, "a");
  }),
  "PUB-39": staged("atomicity", async (stage) => {
    const older = stage.client().begin();
    await stage.sleep(MS);
    const { tap, release } = holding("commit");
    const delayed = commitWith(stage.client({ tap }).begin(), "a", "z");
    await stage.sleep(MS);
    await commitWith(older, "z");
    release();
    await delayed;
  }),
  "PUB-40": staged("reads-still-hold", async (stage) => {
    const reader = stage.client().begin();
    await reader.get("b");
    await stage.client().run(putting("b"));
    await stage.client().run((txn) => txn.get("a"));
    await stage.client().run(putting("b"));
    await commitWith(reader, "a");
  }),
  "TXN-1": staged("no-commit-below-read", async (stage) => {
    const [first, second] = [stage.client().begin(), stage.client().begin()];
    await first.get("a");
    await second.get("a");
    await commitWith(second, "a");
  }),
  "TXN-2": staged("no-commit-below-read", async (stage) => commitWith(await olderThanRead(stage), "a")),
  "TXN-3": staged("atomicity", async (stage) => {
    await commitWith(await olderThanRead(stage, stage.client({ tap: doubling("intents") })), "a", "z");
  }),
  "TXN-4": staged("atomicity", (stage) => commitWith(stage.client({ tap: doubling("one-phase") }).begin(), "a")),
  "TXN-5": staged("locks-exclude", async (stage) => {
    const first = await holderOf(stage, "a");
    stage.moveLease("a", "n2");
    await commitWith(await holderOf(stage, "a"), "c");
    await commitWith(first, "b", "z");
  }),
  "TXN-6": staged("real-deadlock", async (stage) => {
    const [first, second] = [await holderOf(stage, "a"), await holderOf(stage, "z")];
    const waiting = { timeoutUs: 100 * MS, deadlockUs: 20 * MS };
    await first.lock(["z"], "update", waiting).catch(() => {});
    await second.lock(["a"], "update", waiting).catch(() => {});
  }),
};
