/** The scenarios of the SQL layer. */
import { type Listed, type Listing, listingIn, OLD_BUILD } from "../listed.ts";

export const SCENARIOS: readonly Listed[] = [
  {
    name: "sql",
    title: "SQL on one node: very short runs of sql-single",
    default: true,
    load: async () => (await import("./servers.ts")).sql,
  },
  {
    name: "sql-single",
    title: "SQL on one node: each workload, and no serialization failure at read committed",
    default: false,
    load: async () => (await import("./servers.ts")).sqlSingle,
  },
  {
    name: "sql-cluster",
    title: "SQL on a faulty cluster: each workload, with a built-in client",
    default: false,
    load: async () => (await import("./cluster.ts")).sqlCluster,
  },
  {
    name: "sql-bank",
    title: "SQL on a faulty cluster: transfers keep the total, and agree with their ledger",
    default: false,
    packages: ["pg"],
    load: async () => (await import("./cluster.ts")).sqlBank,
  },
  {
    name: "sql-append",
    title: "SQL on a faulty cluster: transactions append to lists, at each isolation level",
    default: false,
    packages: ["pg"],
    load: async () => (await import("./cluster.ts")).sqlAppend,
  },
  {
    name: "sql-unique",
    title: "SQL on a faulty cluster: races for unique keys, foreign keys and an advisory lock",
    default: false,
    packages: ["pg"],
    load: async () => (await import("./cluster.ts")).sqlUnique,
  },
  {
    name: "sql-queue",
    title: "SQL on a faulty cluster: a job queue with SKIP LOCKED does each job once",
    default: false,
    packages: ["pg"],
    load: async () => (await import("./cluster.ts")).sqlQueue,
  },
  {
    name: "sql-served",
    title: "`serve sql` on the production host, with its own data directory, under power losses",
    default: false,
    packages: ["pg"],
    load: async () => (await import("./servers.ts")).sqlServed,
  },
  {
    name: "sql-joined",
    title: "two processes of `serve sql --join` on the production host, and three store nodes",
    default: false,
    packages: ["pg"],
    load: async () => (await import("./servers.ts")).sqlJoined,
  },
  {
    name: "sql-upgrade",
    title: `sql-served, upgraded from the older Seedbed in $${OLD_BUILD}`,
    default: false,
    packages: ["pg"],
    variable: OLD_BUILD,
    load: async () => (await import("./upgrade.ts")).sqlUpgrade,
  },
];

export const listed: (name: string) => Listing = listingIn(SCENARIOS);
