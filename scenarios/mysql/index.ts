/** The scenarios of the MySQL manager. */
import { type Listed, type Listing, listingIn } from "../listed.ts";

export const SCENARIOS: readonly Listed[] = [
  {
    name: "mysql",
    title: "two managers promote, clone and split semi-synchronous MySQL under faults",
    default: false,
    load: async () => (await import("./mysql.ts")).mysql,
  },
  {
    name: "mysql-lossy",
    title: "the MySQL manager with an operator who accepts the loss of writes",
    default: false,
    load: async () => (await import("./mysql.ts")).mysqlLossy,
  },
  {
    name: "mysql-calm",
    title: "the MySQL manager without faults: every request must finish or be refused",
    default: false,
    load: async () => (await import("./mysql.ts")).mysqlCalm,
  },
  {
    name: "mysql-failover",
    title: "the MySQL manager replaces a dead or isolated primary without loss",
    default: true,
    load: async () => (await import("./mysql.ts")).mysqlFailover,
  },
];

export const listed: (name: string) => Listing = listingIn(SCENARIOS);
