/** The bank workload on a real cluster, with its history in Seedbed's format. */
import { setTimeout as sleep } from "node:timers/promises";
import { expect } from "vitest";
import { Random } from "../../sim/random.ts";
import { AmbiguousCommitError, type RangesClient, TransactionRetryError } from "../../systems/ranges/node/index.ts";

type Transactions = RangesClient["transactions"];

const BALANCE = 100;

export class Bank {
  readonly accounts = Array.from({ length: 24 }, (_, i) => `account/${String(i).padStart(2, "0")}`);
  readonly total = BALANCE * this.accounts.length;
  readonly history: object[] = [];
  transferCount = 0;
  readonly #transactions: Transactions;
  /** Each transfer also increments its client's counter, since losing a whole transfer would not change the total. */
  readonly #counters = new Map<string, { min: number; max: number }>();
  #processCount = 0;

  private constructor(transactions: Transactions) {
    this.#transactions = transactions;
  }

  static async open(transactions: Transactions): Promise<Bank> {
    const bank = new Bank(transactions);
    await transactions.run(async (txn) => {
      for (const account of bank.accounts) txn.put(account, String(BALANCE));
    });
    return bank;
  }

  async work(client: number, isRunning: () => boolean): Promise<void> {
    const random = new Random("bank", `client/${client}`);
    const [key, counter] = [`counter/${client}`, { min: 0, max: 0 }];
    this.#counters.set(key, counter);
    for (let process = this.#processCount++; isRunning(); await sleep(random.below(100))) {
      if (random.chance(200_000)) {
        await this.#record(process, "read", null, () => this.#read());
        continue;
      }
      const from = random.pick(this.accounts);
      const to = random.pick(this.accounts.filter((account) => account !== from));
      const value = { from, to, amount: random.between(1, 20) };
      const type = await this.#record(process, "transfer", value, () => this.#transfer(value, key));
      if (type !== "fail") counter.max++;
      if (type === "info") process = this.#processCount++;
      if (type !== "ok") continue;
      counter.min++;
      this.transferCount++;
    }
  }

  /** Adds a final read to the history, and checks that every acknowledged transfer took effect once. */
  async verify(): Promise<void> {
    const read = () => this.#record(this.#processCount++, "read", null, () => this.#read());
    await expect.poll(read, { timeout: 60_000 }).toBe("ok");
    for (const [key, { min, max }] of this.#counters) {
      const count = Number(await this.#transactions.run((txn) => txn.get(key)));
      expect(count, key).toBeGreaterThanOrEqual(min);
      expect(count, key).toBeLessThanOrEqual(max);
    }
  }

  async #read(): Promise<object> {
    const rows = await this.#transactions.run((txn) => txn.scan({ prefix: "account/" }));
    return Object.fromEntries(rows.map(({ key, value }) => [key, Number(value)]));
  }

  /** Null if the funds do not suffice. */
  #transfer(value: { from: string; to: string; amount: number }, counter: string): Promise<object | null> {
    const { from, to, amount } = value;
    return this.#transactions.run(async (txn) => {
      const [debit, credit, count] = (await Promise.all([from, to, counter].map((key) => txn.get(key)))).map(Number);
      if (debit < amount) return null;
      txn.put(from, String(debit - amount));
      txn.put(to, String(credit + amount));
      txn.put(counter, String(count + 1));
      return value;
    });
  }

  async #record(process: number, f: string, value: object | null, call: () => Promise<object | null>) {
    const note = (type: string, data: object | null): string => {
      const timeUs = Math.round(1_000 * performance.now());
      this.history.push({ index: this.history.length, timeUs, process, type, f, value: data });
      return type;
    };
    note("invoke", value);
    try {
      const result = await call();
      return note(result === null ? "fail" : "ok", result ?? value);
    } catch (error) {
      if (error instanceof AmbiguousCommitError) return note("info", value);
      if (error instanceof TransactionRetryError) return note("fail", value);
      throw error;
    }
  }
}
