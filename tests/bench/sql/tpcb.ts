/** pgbench's TPC-B-like workload on any server that speaks Postgres's protocol, and what it costs that server. */
import { execFile } from "node:child_process";
import * as fs from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import { promisify } from "node:util";
import { postgresProgram } from "../../sql/postgres.fixture.ts";

export type Server = { readonly url: string; readonly port: number; readonly pid: number };
export type Round = { readonly processorUs: number; readonly perSecond: number };

/** As in pgbench, and also the rows of one INSERT. */
const ACCOUNTS_PER_BRANCH = 100_000;
const TELLERS_PER_BRANCH = 10;
const TICK_US = 10_000;

const TABLES = `
CREATE TABLE branches (bid integer PRIMARY KEY, bbalance integer, filler text);
CREATE TABLE tellers (tid integer PRIMARY KEY, bid integer, tbalance integer, filler text);
CREATE TABLE accounts (aid integer PRIMARY KEY, bid integer, abalance integer, filler text);
CREATE TABLE history (tid integer, bid integer, aid integer, delta integer, mtime timestamp, filler text)`;

const branchesOf = (accounts: number): number => Math.ceil(accounts / ACCOUNTS_PER_BRANCH);

const scriptOf = (accounts: number): string => `
\\set aid random(1, ${accounts})
\\set bid random(1, ${branchesOf(accounts)})
\\set tid random(1, ${TELLERS_PER_BRANCH * branchesOf(accounts)})
\\set delta random(-5000, 5000)
BEGIN;
UPDATE accounts SET abalance = abalance + :delta WHERE aid = :aid;
SELECT abalance FROM accounts WHERE aid = :aid;
UPDATE tellers SET tbalance = tbalance + :delta WHERE tid = :tid;
UPDATE branches SET bbalance = bbalance + :delta WHERE bid = :bid;
INSERT INTO history (tid, bid, aid, delta, mtime) VALUES (:tid, :bid, :aid, :delta, CURRENT_TIMESTAMP);
END;
`;

async function runClient(program: string, words: readonly (string | number)[], input: string): Promise<string> {
  const running = promisify(execFile)(postgresProgram(program), words.map(String), { env: { LC_ALL: "C" } });
  running.child.stdin!.end(input);
  return (await running).stdout.trim();
}

export function psql({ url }: Server, sql: string): Promise<string> {
  return runClient("psql", ["-XAtq", "-v", "ON_ERROR_STOP=1", url], sql);
}

export async function load(server: Server, accounts: number): Promise<void> {
  const branches = branchesOf(accounts);
  const statements = [
    TABLES,
    `INSERT INTO branches SELECT n, 0 FROM generate_series(1, ${branches}) AS n`,
    `INSERT INTO tellers SELECT n, (n - 1) / ${TELLERS_PER_BRANCH} + 1, 0
     FROM generate_series(1, ${TELLERS_PER_BRANCH * branches}) AS n`,
  ];
  for (let branch = 1; branch <= branches; branch++) {
    const [first, last] = [(branch - 1) * ACCOUNTS_PER_BRANCH + 1, Math.min(accounts, branch * ACCOUNTS_PER_BRANCH)];
    statements.push(
      `INSERT INTO accounts SELECT n, ${branch}, 0, repeat(' ', 84) FROM generate_series(${first}, ${last}) AS n`,
    );
  }
  await psql(server, statements.join(";\n"));
}

/** `each` is the number of transactions of one client. Throws unless all of them succeed. */
export async function runRound(server: Server, accounts: number, clients: number, each: number): Promise<Round> {
  const count = clients * each;
  const beforeUs = await processorUs(server.pid);
  const flags = ["-n", "-M", "prepared", "-f", "-", "-c", clients, "-t", each];
  const output = await runClient("pgbench", [...flags, server.url], scriptOf(accounts));
  if (!output.includes(`actually processed: ${count}/${count}\n`) || !output.includes("failed transactions: 0 "))
    throw new Error(`Some transactions failed:\n${output}`);
  const usedUs = (await processorUs(server.pid)) - beforeUs;
  return { processorUs: usedUs / count, perSecond: Number(/^tps = ([\d.]+)/m.exec(output)![1]) };
}

/** Throws unless the history has every transaction, and each table's balances add up to its deltas. */
export async function checkBalances(server: Server, transactions: number): Promise<void> {
  const sums = ["abalance) FROM accounts", "tbalance) FROM tellers", "bbalance) FROM branches", "delta) FROM history"];
  const sql = ["SELECT count(*) FROM history", ...sums.map((rest) => `SELECT sum(${rest}`)].join(";");
  const [count, ...totals] = (await psql(server, sql)).split("\n");
  if (Number(count) !== transactions || totals.length !== sums.length || new Set(totals).size > 1)
    throw new Error(
      `After ${transactions} transactions, the history has ${count}, and the sums are ${totals.join(", ")}.`,
    );
}

/** Of all threads of a process and its descendants, those that have ended included. */
export async function processorUs(pid: number): Promise<number> {
  for (;;) {
    // The backends of clients that have just left are still ending, and their time moves to the parent.
    await sleep(50);
    try {
      return ticksOf(pid) * TICK_US;
    } catch (error) {
      if (!fs.existsSync(`/proc/${pid}`)) throw error;
    }
  }
}

function ticksOf(pid: number): number {
  const read = (name: string): string => fs.readFileSync(`/proc/${pid}/${name}`, "utf8");
  const children = read(`task/${pid}/children`).match(/\d+/g) ?? [];
  const own = read("stat").split(") ")[1]!.split(" ").slice(11, 15).map(Number);
  return [...own, ...children.map((child) => ticksOf(Number(child)))].reduce((sum, ticks) => sum + ticks);
}
