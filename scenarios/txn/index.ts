/** The scenarios of distributed transactions. */
import { type Listed, type Listing, listingIn } from "../listed.ts";

export const SCENARIOS: readonly Listed[] = [
  {
    name: "txn",
    title: "transactions on three nodes: short runs of txn-append",
    default: true,
    load: async () => (await import("./micro-operations.ts")).txn,
  },
  {
    name: "txn-append",
    title: "transactions that append to lists, at each isolation level, while ranges change under all faults",
    default: false,
    load: async () => (await import("./micro-operations.ts")).txnAppend,
  },
  {
    name: "txn-register",
    title: "transactions that read and write registers, at each isolation level",
    default: false,
    load: async () => (await import("./micro-operations.ts")).txnRegister,
  },
  {
    name: "txn-long-fork",
    title: "transactions: all snapshots see single writes in the same order",
    default: false,
    load: async () => (await import("./micro-operations.ts")).txnLongFork,
  },
  {
    name: "txn-bank",
    title: "transactions: transfers between accounts keep the total",
    default: false,
    load: async () => (await import("./bank.ts")).txnBank,
  },
  {
    name: "txn-phantoms",
    title: "serializable transactions that insert a row if a scan finds none",
    default: false,
    load: async () => (await import("./phantoms.ts")).txnPhantoms,
  },
  {
    name: "txn-locks",
    title: "txn-append with locks, savepoints, deadlocks and killed lock holders",
    default: false,
    load: async () => (await import("./micro-operations.ts")).txnLocks,
  },
  {
    name: "txn-locks-bank",
    title: "txn-bank with locks, savepoints, deadlocks and killed lock holders",
    default: false,
    load: async () => (await import("./bank.ts")).txnLocksBank,
  },
  {
    name: "txn-calm",
    title: "transactions without faults: no commit is ambiguous, and nothing expires",
    default: false,
    load: async () => (await import("./calm.ts")).txnCalm,
  },
];

export const listed: (name: string) => Listing = listingIn(SCENARIOS);
