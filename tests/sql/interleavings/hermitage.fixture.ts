/**
 * The anomalies of Martin Kleppmann's Hermitage catalogue, on a ledger of two accounts. Each case has the steps that
 * would produce its anomaly, and a test that recognises it in a run.
 */
import type { Event, Setup } from "./driver.fixture.ts";

export type Anomaly = {
  /** Each session has begun a transaction before them. */
  readonly steps: readonly string[];
  occurred(run: Run): boolean;
};

export class Run {
  readonly #events: readonly Event[];

  constructor(events: readonly Event[]) {
    this.#events = events.filter(({ outcome }) => outcome !== "waits");
  }

  /** The outcomes of the steps that start like this. */
  of(start: string): string[] {
    return this.#events.filter(({ step }) => step.startsWith(start)).map(({ outcome }) => outcome);
  }

  committed(...sessions: number[]): boolean {
    return sessions.every((session) => this.of(`${session} COMMIT`)[0] === "COMMIT");
  }
}

export const LEDGER: Setup = {
  tables: "CREATE TABLE t (id int PRIMARY KEY, balance int)",
  rows: "DELETE FROM t; INSERT INTO t VALUES (1, 100), (2, 200)",
};

const set = (id: number, balance: number): string => `UPDATE t SET balance = ${balance} WHERE id = ${id}`;
const get = (id: number): string => `SELECT balance FROM t WHERE id = ${id}`;
const ALL = "SELECT balance FROM t ORDER BY id";
const RICH = "SELECT count(*) FROM t WHERE balance > 500";

export const ANOMALIES: { readonly [name: string]: Anomaly } = {
  "G0 write cycle": {
    steps: [
      `1 ${set(1, 101)}`,
      `2 ${set(1, 102)}`,
      `2 ${set(2, 202)}`,
      `1 ${set(2, 201)}`,
      "1 COMMIT",
      "2 COMMIT",
      `3 ${ALL}`,
    ],
    occurred: (run) => !["101 201", "102 202"].includes(run.of("3 SELECT")[0]!),
  },
  "G1a aborted read": {
    steps: [`1 ${set(1, 666)}`, `2 ${get(1)}`, "1 ROLLBACK", `2 ${get(1)}`, "2 COMMIT"],
    occurred: (run) => run.of("2 SELECT").includes("666"),
  },
  "G1b intermediate read": {
    steps: [`1 ${set(1, 666)}`, `2 ${get(1)}`, `1 ${set(1, 101)}`, "1 COMMIT", `2 ${get(1)}`, "2 COMMIT"],
    occurred: (run) => run.of("2 SELECT").includes("666"),
  },
  "G1c circular information flow": {
    steps: [`1 ${set(1, 101)}`, `2 ${set(2, 202)}`, `1 ${get(2)}`, `2 ${get(1)}`, "1 COMMIT", "2 COMMIT"],
    occurred: (run) => run.of("1 SELECT")[0] === "202" && run.of("2 SELECT")[0] === "101",
  },
  "OTV observed transaction vanishes": {
    steps: [
      ...[`1 ${set(1, 101)}`, `1 ${set(2, 201)}`, `2 ${set(1, 102)}`, "1 COMMIT", `3 ${ALL}`],
      ...[`2 ${set(2, 202)}`, `3 ${ALL}`, "2 COMMIT", `3 ${ALL}`, "3 COMMIT"],
    ],
    occurred: (run) => run.of("3 SELECT").some((rows) => !["101 201", "102 202"].includes(rows)),
  },
  "PMP predicate-many-preceders": {
    steps: [`1 ${RICH}`, "2 INSERT INTO t VALUES (3, 900)", "2 COMMIT", `1 ${RICH}`, "1 COMMIT"],
    occurred: (run) => run.of("1 SELECT").join() === "0,1",
  },
  "PMP with a write predicate": {
    steps: [
      ...["1 UPDATE t SET balance = balance * 2", "2 DELETE FROM t WHERE balance = 200", "1 COMMIT"],
      ...["2 SELECT count(*) FROM t WHERE balance = 200", "2 COMMIT"],
    ],
    occurred: (run) => run.committed(1, 2) && run.of("2 SELECT")[0] === "1",
  },
  "P4 lost update": {
    steps: [`1 ${get(1)}`, `2 ${get(1)}`, `1 ${set(1, 110)}`, `2 ${set(1, 120)}`, "1 COMMIT", "2 COMMIT"],
    occurred: (run) => run.committed(1, 2),
  },
  "G-single read skew": {
    steps: [`1 ${get(1)}`, `2 ${set(1, 50)}`, `2 ${set(2, 250)}`, "2 COMMIT", `1 ${get(2)}`, "1 COMMIT"],
    occurred: (run) => run.committed(1, 2) && run.of("1 SELECT").join() === "100,250",
  },
  "G-single with a predicate": {
    steps: ["1 SELECT count(*) FROM t WHERE balance < 150", `2 ${set(1, 900)}`, "2 COMMIT", `1 ${RICH}`, "1 COMMIT"],
    occurred: (run) => run.committed(1, 2) && run.of("1 SELECT").join() === "1,1",
  },
  "G-single with a write predicate": {
    steps: [
      `1 ${get(1)}`,
      `2 ${set(1, 50)}`,
      `2 ${set(2, 250)}`,
      "2 COMMIT",
      "1 DELETE FROM t WHERE balance = 200",
      "1 COMMIT",
    ],
    occurred: (run) => run.committed(1, 2) && run.of("1 DELETE")[0] === "DELETE 0",
  },
  "G2-item write skew": {
    steps: [`1 ${get(2)}`, `2 ${get(1)}`, `1 ${set(1, -200)}`, `2 ${set(2, -100)}`, "1 COMMIT", "2 COMMIT"],
    occurred: (run) => run.committed(1, 2),
  },
  "G2 anti-dependency cycle": {
    steps: [
      `1 ${RICH}`,
      `2 ${RICH}`,
      "1 INSERT INTO t VALUES (3, 900)",
      "2 INSERT INTO t VALUES (4, 900)",
      "1 COMMIT",
      "2 COMMIT",
    ],
    occurred: (run) => run.committed(1, 2),
  },
  "G2 read-only anomaly": {
    steps: [`1 ${ALL}`, `2 ${set(2, 250)}`, "2 COMMIT", `3 ${ALL}`, "3 COMMIT", `1 ${set(1, 0)}`, "1 COMMIT"],
    occurred: (run) => run.committed(1, 2, 3) && run.of("3 SELECT")[0] === "100 250",
  },
};
