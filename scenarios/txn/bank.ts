/**
 * The bank workload: transfers between accounts must preserve the total. An account at its opening balance has no row,
 * so rows are created and deleted during scans.
 */
import { satisfies } from "../../run/named-checks.ts";
import type { Check, Outcome, Scenario } from "../../run/scenario.ts";
import { type AttemptContext, type TxnVariant, txnScenario } from "./base.ts";
import { listed } from "./index.ts";
import { readKeys } from "./reading.ts";
import { keysOf, LOCKING, type TxnContext } from "./settings.ts";
import { LOCKING_PATHS } from "./watch.ts";

type Transfer = { readonly from: string; readonly to: string; readonly amount: number };

const OPENING_BALANCE = 3;
const READ = { f: "read", value: null };

const balanceOf = (value: string | null): number => (value === null ? OPENING_BALANCE : Number(value));
const stored = (balance: number): string | null => (balance === OPENING_BALANCE ? null : String(balance));

async function audit(attempt: AttemptContext): Promise<Outcome> {
  const accounts = keysOf(attempt.context);
  const values = await readKeys(attempt, accounts, attempt.txn.isolation === "read-committed");
  return { type: "ok", value: Object.fromEntries(accounts.map((account, i) => [account, balanceOf(values[i]!)])) };
}

/**
 * Moves an amount between two accounts. It uses the atomic `update` only under read committed: the stronger isolation
 * levels must protect a plain read followed by a write.
 */
async function transfer({ from, to, amount }: Transfer, { txn, pause }: AttemptContext): Promise<Outcome> {
  const change = async (account: string, next: (balance: number) => number): Promise<unknown> => {
    if (txn.isolation === "read-committed") return txn.update(account, (value) => stored(next(balanceOf(value))));
    const value = stored(next(balanceOf(await txn.get(account))));
    return value === null ? txn.delete(account) : txn.put(account, value);
  };
  let isCovered = false;
  await change(from, (balance) => {
    isCovered = balance >= amount;
    return isCovered ? balance - amount : balance;
  });
  if (!isCovered) return { type: "fail", error: "not covered" };
  await pause();
  await change(to, (balance) => balance + amount);
  return { type: "ok" };
}

const keepsTotal: Check = {
  name: "bank",
  check: (run) => {
    const { keys } = run.settings as TxnContext["settings"];
    return satisfies("bank", { "total-amount": keys * OPENING_BALANCE }).check(run);
  },
};

const BANK = {
  workload: (random, context) => () => {
    const [from, to] = random.shuffle(keysOf(context));
    return random.chance(350_000)
      ? READ
      : { f: "transfer", value: { from: from!, to: to!, amount: random.between(1, 2) } };
  },
  asRead: () => READ,
  perform: ({ f, value }, attempt) => (f === "read" ? audit(attempt) : transfer(value as Transfer, attempt)),
  finalRead: () => READ,
  checks: [keepsTotal],
} satisfies Partial<TxnVariant>;

export const txnBank: Scenario = txnScenario({ ...listed("txn-bank"), ...BANK });

export const txnLocksBank: Scenario = txnScenario({
  ...listed("txn-locks-bank"),
  ...BANK,
  settings: LOCKING,
  paths: LOCKING_PATHS,
});
