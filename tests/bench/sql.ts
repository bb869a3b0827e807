/** `seedbed serve sql` on one node next to Debian's Postgres, in turns, both with syncs. It reads Linux's /proc. */
import * as fs from "node:fs";
import * as os from "node:os";
import * as path from "node:path";
import { residentBytes } from "../../runtime/processes/spawn.ts";
import { builtMain } from "./built.ts";
import { startPostgres } from "../sql/postgres.fixture.ts";
import { type SqlProcess, startSql } from "../sql/server.fixture.ts";
import { headline, median, row } from "./measure.ts";
import { scan } from "./sql/scan.ts";
import { checkBalances, load, psql, type Round, runRound, type Server } from "./sql/tpcb.ts";

export type SqlSizes = {
  readonly accounts: number;
  /** Of one round. One more round before the counted ones warms both sides up. */
  readonly transactions: number;
  readonly rounds: number;
  /** How long the slow reader reads nothing. */
  readonly stallMs: number;
};

const SIZES: SqlSizes = {
  accounts: Number(process.env["SQL_ACCOUNTS"] ?? 1_000_000),
  transactions: Number(process.env["SQL_TRANSACTIONS"] ?? 8_000),
  rounds: 3,
  stallMs: 5_000,
};
const CLIENTS = [1, 8];
const HEADLINES = /processor time|^loading|^restart/;

const megabytes = (bytes: number): string => `${(bytes / 1e6).toFixed(0)} MB`;
const since = (startMs: number): string => `${((performance.now() - startMs) / 1_000).toFixed(1)} s`;

export async function benchSql(): Promise<void> {
  await measureSql(builtMain(), SIZES, (name, ...rest) => (HEADLINES.test(name) ? headline : row)(name, ...rest));
}

/** `main` is the compiled command line. Throws if a statement fails or a balance is wrong. */
export async function measureSql(main: string, sizes: SqlSizes, print: typeof row): Promise<void> {
  const postgres = await startPostgres({ fsync: "on" });
  const directory = fs.mkdtempSync(path.join(os.tmpdir(), "seedbed-sql-"));
  let ours: SqlProcess | undefined;
  try {
    ours = await startSql({ main, directory });
    for (const [name, server] of Object.entries({ Seedbed: ours, Postgres: postgres })) {
      const startMs = performance.now();
      await load(server, sizes.accounts);
      print(`loading ${sizes.accounts} accounts, ${name}`, since(startMs));
    }
    // As pgbench -i does, so that this work does not fall into the rounds.
    await psql(postgres, "VACUUM ANALYZE; CHECKPOINT");
    let transactions = 0;
    for (const clients of CLIENTS) transactions += await compare(ours, postgres, clients, sizes, print);
    await ours.kill();
    const startMs = performance.now();
    ours = await startSql({ main, directory });
    print("restart after a kill", since(startMs), `${megabytes(residentBytes(ours.pid)!)} resident`);
    const readers = { fast: {}, slow: { stallMs: sizes.stallMs, pauseMs: 2 } };
    for (const [name, pace] of Object.entries(readers)) {
      const { rows, addedBytes, seconds } = await scan(ours, "accounts", pace);
      if (rows !== sizes.accounts) throw new Error(`The scan returned ${rows} rows.`);
      print(`memory that a scan adds, ${name} reader`, megabytes(addedBytes), `${seconds.toFixed(1)} s`);
    }
    for (const server of [ours, postgres]) await checkBalances(server, transactions);
    print("transactions that the balances account for", `${transactions}`, "all, on both sides");
  } finally {
    await Promise.all([ours?.kill(), postgres.stop()]);
    fs.rmSync(directory, { recursive: true, force: true });
  }
}

/** Returns the number of transactions that each side has run. */
async function compare(
  ours: Server,
  theirs: Server,
  clients: number,
  sizes: SqlSizes,
  print: typeof row,
): Promise<number> {
  const each = Math.ceil(sizes.transactions / clients);
  const round = (server: Server): Promise<Round> => runRound(server, sizes.accounts, clients, each);
  const pairs: [Round, Round][] = [];
  for (let i = 0; i <= sizes.rounds; i++) pairs.push([await round(ours), await round(theirs)]);
  const counted = pairs.slice(1);
  const ratios = counted.map(([a, b]) => a.processorUs / b.processorUs);
  const both = (field: keyof Round): string[] =>
    [0, 1].map((side) => median(counted.map((pair) => pair[side]![field])).toFixed(0));
  const [times, rates] = [both("processorUs"), both("perSecond")];
  const range = `${Math.min(...ratios).toFixed(2)} to ${Math.max(...ratios).toFixed(2)}`;
  const name = `${clients} client${clients === 1 ? "" : "s"}`;
  print(
    `${name}: processor time of a transaction`,
    `${median(ratios).toFixed(2)} times`,
    `${times[0]} us, Postgres ${times[1]} us; rounds ${range}`,
  );
  print(`${name}: transactions per second`, rates[0]!, `Postgres ${rates[1]}`);
  return pairs.length * clients * each;
}
