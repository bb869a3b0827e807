/**
 * The bank workload for SQL: transfers between accounts, written in several styles that applications use. Each transfer
 * also inserts a row with two foreign keys into the table `transfers`.
 */
import { satisfies } from "../../run/named-checks.ts";
import type { Outcome } from "../../run/scenario.ts";
import { type Contents, numbersOf, type Schema } from "./audit.ts";
import type { Row } from "./driver.ts";
import type { Session } from "./session.ts";
import type { SqlContext } from "./settings.ts";
import type { Transaction } from "./transaction.ts";
import type { Workload } from "./workload.ts";

type Transfer = { readonly entry: number; readonly from: number; readonly to: number; readonly amount: number };
/** One way to write a transfer in SQL. Returns false if the source account's balance does not cover the amount. */
type Style = (transaction: Transaction, transfer: Transfer) => Promise<boolean>;

const OPENING_BALANCE = 4;
const CHECK_VIOLATION = "23514";
const OVERDRAWN = "sql: a CHECK constraint refuses a transfer";
const READ = { f: "read", value: null };

const ADD = "UPDATE accounts SET balance = balance + $2 WHERE id = $1";

/**
 * Transfers with relative updates, and relies on the CHECK constraint to reject an overdraft. The credit comes first,
 * so that a rejected debit has a write to roll back.
 */
const relative: Style = async (transaction, { from, to, amount }) => {
  const moved = await transaction.attempt([CHECK_VIOLATION], async () => {
    await transaction.change(ADD, to, amount);
    await transaction.pause();
    return transaction.change(ADD, from, -amount);
  });
  if (moved === null) transaction.host.reachable(OVERDRAWN);
  return moved !== null;
};

const guarded: Style = async (transaction, { from, to, amount }) => {
  const debit = "UPDATE accounts SET balance = balance - $2 WHERE id = $1 AND balance >= $2";
  if ((await transaction.change(debit, from, amount)) === 0) return false;
  await transaction.runAndRollBack(() => transaction.change(ADD, to, 100));
  await transaction.change(ADD, to, amount);
  return true;
};

const oneStatement: Style = async (transaction, { from, to, amount }) => {
  const change = "CASE WHEN id = $1 THEN -$3::int ELSE $3::int END";
  await transaction.change(`UPDATE accounts SET balance = balance + ${change} WHERE id IN ($1, $2)`, from, to, amount);
  return true;
};

/**
 * Transfers by reading both balances and writing back the new values. Only read committed always locks the rows that it
 * reads: the stronger isolation levels must prevent a lost update without a lock.
 */
const absolute: Style = async (transaction, { from, to, amount }) => {
  const locks = [" FOR UPDATE", " FOR NO KEY UPDATE", " FOR SHARE"];
  const lock = transaction.random.pick(transaction.level === "read-committed" ? locks : ["", "", "", ...locks]);
  const balances = balancesOf(
    await transaction.rows(`SELECT id, balance FROM accounts WHERE id IN ($1, $2)${lock}`, from, to),
  );
  if (balances[from]! < amount) return false;
  await transaction.pause();
  const set = "UPDATE accounts SET balance = $2 WHERE id = $1";
  await transaction.change(set, from, balances[from]! - amount);
  await transaction.change(set, to, balances[to]! + amount);
  return true;
};

function transfer(session: Session, planned: Transfer): Promise<Outcome> {
  return session.run({ expects: [CHECK_VIOLATION] }, async (transaction) => {
    const { entry, from, to, amount } = planned;
    const style = transaction.random.pick([relative, guarded, oneStatement, absolute, absolute]);
    // A transfer that the balance does not cover still commits, with the amount 0. That commit must change no balance.
    const isCovered = await style(transaction, planned);
    await transaction.change("INSERT INTO transfers VALUES ($1, $2, $3, $4)", entry, from, to, isCovered ? amount : 0);
    return { type: "ok" };
  });
}

function balancesOf(rows: readonly Row[]): { readonly [id: string]: number } {
  return Object.fromEntries(rows.map((row) => [row["id"], Number(row["balance"])]));
}

/**
 * Reads all balances from one snapshot. A single statement sees one snapshot at every isolation level. Explicit
 * transactions above read committed split the read into two statements.
 */
function read(session: Session, isImplicit: boolean): Promise<Outcome> {
  return session.run({ isImplicit }, async (transaction) => {
    const isSplit = !isImplicit && transaction.level !== "read-committed";
    const rows: Row[] = [];
    for (const part of isSplit ? ["id < 2", "id >= 2"] : [transaction.random.pick(["true", "balance >= 0"])]) {
      rows.push(...(await transaction.rows(`SELECT id, balance FROM accounts WHERE ${part}`)));
      if (isSplit) await transaction.pause();
    }
    return { type: "ok", value: balancesOf(rows) };
  });
}

function problems({ accounts, transfers }: Contents): string[] {
  const sumOf = (column: string, id: unknown): number =>
    transfers!.reduce((sum, row) => sum + (row[column] === id ? Number(row["amount"]) : 0), 0);
  return accounts!.flatMap(({ id, balance }) => {
    const wanted = OPENING_BALANCE + sumOf("target", id) - sumOf("source", id);
    return Number(balance) === wanted ? [] : [`Account ${id} holds ${balance}, but its transfers make ${wanted}.`];
  });
}

function schema({ settings }: SqlContext): Schema {
  return {
    tables: [
      {
        name: "accounts",
        columns: "id int PRIMARY KEY, balance int NOT NULL CHECK (balance >= 0)",
        indexes: ["(balance)", "(balance DESC, id)"],
        lookups: ["balance >= 0", "balance < 4", "balance IN (3, 4)", "balance > 2 AND balance <= 5"],
      },
      {
        name: "transfers",
        columns: "id int PRIMARY KEY, source int REFERENCES accounts, target int REFERENCES accounts, amount int",
        indexes: ["(source, target)"],
        lookups: ["source >= 0", "source = 1 AND target > 1"],
      },
    ],
    setUp: [
      "CREATE INDEX accounts_0 ON accounts (balance)",
      `INSERT INTO accounts SELECT n, ${OPENING_BALANCE} FROM generate_series(1, ${settings.keys}) AS n`,
    ],
    probe: "UPDATE accounts SET balance = balance",
    problems,
    entries: ({ transfers }) => numbersOf(transfers!, "id"),
  };
}

export const BANK: Workload = {
  schema,
  operations: (random, { settings }) => {
    const accounts = Array.from({ length: settings.keys }, (_, i) => i + 1);
    return (entry) => {
      const [from, to] = random.shuffle(accounts);
      const value = { entry, from: from!, to: to!, amount: random.between(1, 3) };
      return random.chance(250_000) ? READ : { f: "transfer", value };
    };
  },
  perform: ({ f, value }, session, { host }) =>
    f === "read" ? read(session, host.random.chance(500_000)) : transfer(session, value as Transfer),
  reads: () => [READ],
  checks: [
    {
      name: "bank",
      check: (run) => satisfies("bank", { "total-amount": Number(run.settings["keys"]) * OPENING_BALANCE }).check(run),
    },
  ],
  paths: [OVERDRAWN],
};
