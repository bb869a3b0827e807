/**
 * Tests the transaction client with calls at and beyond its limits. The transaction must stay usable after each
 * rejected call, and is finally rolled back.
 */
import type { Host } from "../../sim/host.ts";
import type { Router } from "../../systems/ranges/service.ts";
import { TRANSACTION_LIMITS, TransactionUsageError, transactionClient } from "../../systems/transactions/index.ts";

/** A key prefix that no workload uses. */
const PREFIX = "x\xff";

export async function tryOddInput(host: Host, router: Router): Promise<void> {
  const encoding = host.random.pick(["utf8", "latin1"] as const);
  const client = transactionClient(host, router, { encoding });
  const txn = client.begin();
  const expect = (condition: boolean, what: string): void => host.always(condition, "odd-input", () => what);
  const refused = async (what: string, call: () => unknown): Promise<void> => {
    const error = await (async () => call())().then(
      () => null,
      (reason: unknown) => reason,
    );
    expect(error instanceof TransactionUsageError && error.message !== "", `${what} was not refused`);
  };
  const { keyBytes, valueBytes, transactionBytes } = TRANSACTION_LIMITS;
  const large = "v".repeat(valueBytes);
  txn.put("y".repeat(keyBytes), large);
  txn.put("y".repeat(keyBytes), large);
  await refused("a transaction beyond its size", () => {
    const full = transactionClient(host, router, { encoding: "latin1" }).begin();
    try {
      for (let i = 0; i < transactionBytes / valueBytes; i++) full.put(`${i}`, large);
    } finally {
      full.rollback();
    }
  });
  await refused("a long key", () => txn.get("y".repeat(keyBytes + 1)));
  await refused("a long value", () => txn.put("y".repeat(keyBytes), `${large}v`));
  await refused("a number as a value", () => txn.put("y", 1 as never));
  await refused("a negative limit", () => txn.scan({ limit: -1 }));
  await refused("an unknown option of a scan", () => txn.scan({ reverse: true } as never));
  await refused("an unknown level", () => client.begin({ isolation: "chaos" as never }));
  if (encoding === "latin1") await refused("a character that is no byte", () => txn.delete("\u0100"));
  else txn.put("\u0100", "");
  for (const key of [`${PREFIX}\xff`, PREFIX, "x", "y"]) txn.put(key, key);
  const keysOf = async (options: object): Promise<string> => (await txn.scan(options)).map(({ key }) => key).join();
  expect((await keysOf({ limit: 0 })) === "" && (await keysOf({ start: "y", end: "x" })) === "", "an empty scan");
  expect((await keysOf({ prefix: PREFIX })) === `${PREFIX},${PREFIX}\xff`, "a scan of a prefix");
  expect((await keysOf({ start: "x", isBackward: true, limit: 9 })).endsWith(`${PREFIX},x`), "a scan without an end");
  txn.rollback();
  await refused("a write after the end", () => txn.put("y", ""));
  await refused("a commit after a rollback", () => txn.commit());
}
