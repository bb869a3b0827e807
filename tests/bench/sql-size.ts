/** `serve sql` with more data than it keeps in memory, and a node of `serve ranges` that catches up. It reads /proc. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import * as fs from "node:fs";
import * as os from "node:os";
import * as path from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { builtMain } from "./built.ts";
import { stablePort } from "../ports.ts";
import { type SqlProcess, startSql } from "../sql/server.fixture.ts";
import { headline, type row } from "./measure.ts";
import { processorUs, psql } from "./sql/tpcb.ts";

type Process = Pick<SqlProcess, "pid" | "log" | "kill">;

const ROW_BYTES = 4_000;
const ROWS_PER_INSERT = 500;
const WAIT_MS = 900_000;
const ENV = { NODE_OPTIONS: `--import=${new URL("sql/pauses.mjs", import.meta.url)}` };

const sizesOf = (text: string): number[] => text.split(",").filter(Boolean).map(Number);
const updatesOf = (rows: number): number => Math.min(1_000, Math.ceil(rows / 20));
const since = (startMs: number): string => `${((performance.now() - startMs) / 1_000).toFixed(1)} s`;

export async function benchSqlSize(): Promise<void> {
  const main = builtMain();
  for (const size of sizesOf(process.env["SQL_MEGABYTES"] ?? "200,2000")) await measureSize(main, size, headline);
  for (const size of sizesOf(process.env["SQL_CATCH_UP_MEGABYTES"] ?? "200"))
    await measureCatchUp(main, size, headline);
}

/** `main` is the compiled command line. Throws if a statement fails or a row is missing. */
export async function measureSize(main: string, megabytes: number, print: typeof row): Promise<void> {
  const directory = fs.mkdtempSync(path.join(os.tmpdir(), "seedbed-sql-"));
  let server: SqlProcess | undefined;
  try {
    server = await startSql({ main, directory, env: ENV });
    await longestPause(server);
    let startMs = performance.now();
    const rows = await load(server, megabytes);
    const loadUs = await processorUs(server.pid);
    print(`${megabytes} MB: loading`, since(startMs), `${rows} rows of ${ROW_BYTES} bytes; ${seconds(loadUs)}`);
    await updateAtRandom(server, rows);
    const updateUs = ((await processorUs(server.pid)) - loadUs) / updatesOf(rows);
    print(`${megabytes} MB: processor time of a random update`, `${updateUs.toFixed(0)} us`, "parsing included");
    const [peak, pause] = [peakOf(server), await longestPause(server)];
    print(`${megabytes} MB: longest pause`, ...pause);
    await server.kill();
    startMs = performance.now();
    server = await startSql({ main, directory, env: ENV });
    print(`${megabytes} MB: restart after a kill`, since(startMs), seconds(await processorUs(server.pid)));
    await checkRows(server, rows);
    print(`${megabytes} MB: peak resident memory`, peak, `${peakOf(server)} after the restart and a scan of all rows`);
  } finally {
    await server?.kill();
    fs.rmSync(directory, { recursive: true, force: true });
  }
}

/** A second node joins one that has all data, and gets a replica of each range while rows are updated. */
export async function measureCatchUp(main: string, megabytes: number, print: typeof row): Promise<void> {
  const directory = fs.mkdtempSync(path.join(os.tmpdir(), "seedbed-ranges-"));
  const started: Process[] = [];
  try {
    const [peer, http] = [await stablePort(), await stablePort()];
    const first = await startNode(started, main, `${directory}/a`, [`--listen-peer=${peer}`, `--listen-http=${http}`]);
    const server = await startSql({ main, directory, flags: ["--join", `${peer}`] });
    started.push(server);
    const rows = await load(server, megabytes);
    await longestPause(first);
    const startMs = performance.now();
    const flags = [`--listen-peer=${await stablePort()}`, `--listen-http=${await stablePort()}`, `--join=${peer}`];
    const second = await startNode(started, main, `${directory}/b`, flags);
    await longestPause(second);
    let ranges: { voters: string[] | null }[] = [];
    const hasCaughtUp = async (): Promise<boolean> => {
      ({ ranges = [] } = await (await fetch(`http://127.0.0.1:${http}/ranges`)).json());
      return ranges.length > 0 && ranges.every(({ voters }) => voters?.length === 2);
    };
    await Promise.all([updateAtRandom(server, rows), until("the new node has caught up", hasCaughtUp, 1_000)]);
    print(`${megabytes} MB: a new node catches up`, since(startMs), `${ranges.length} ranges`);
    for (const [name, node] of Object.entries({ sender: first, receiver: second })) {
      print(`${megabytes} MB: longest pause of the ${name}`, ...(await longestPause(node)));
      print(`${megabytes} MB: peak resident memory of the ${name}`, peakOf(node));
    }
    await checkRows(server, rows);
  } finally {
    await Promise.all(started.map((each) => each.kill()));
    fs.rmSync(directory, { recursive: true, force: true });
  }
}

async function startNode(started: Process[], main: string, directory: string, flags: string[]): Promise<Process> {
  const words = [main, "serve", "ranges", `--data-dir=${directory}`, ...flags];
  const child = spawn(process.execPath, words, {
    env: { ...process.env, ...ENV },
    stdio: ["ignore", "ignore", "pipe"],
  });
  const exited = once(child, "close");
  let log = "";
  child.stderr.setEncoding("utf8").on("data", (text: string) => (log += text));
  const kill = async (): Promise<void> => void (await Promise.all([child.kill("SIGKILL"), exited]));
  const node = { pid: child.pid!, log: () => log, kill };
  started.push(node);
  await until("a node serves", () => log.includes('"message":"serving"') || child.exitCode !== null);
  if (child.exitCode !== null) throw new Error(`serve ranges has exited with ${child.exitCode}:\n${log}`);
  return node;
}

/** Returns the number of rows. */
async function load(server: SqlProcess, megabytes: number): Promise<number> {
  const rows = Math.ceil((megabytes * 1e6) / ROW_BYTES);
  const statements = ["CREATE TABLE documents (id integer PRIMARY KEY, edits integer, body text)"];
  for (let first = 1; first <= rows; first += ROWS_PER_INSERT) {
    const series = `generate_series(${first}, ${Math.min(rows, first + ROWS_PER_INSERT - 1)})`;
    statements.push(`INSERT INTO documents SELECT n, 0, repeat('x', ${ROW_BYTES}) FROM ${series} AS n`);
  }
  await psql(server, statements.join(";\n"));
  return rows;
}

async function updateAtRandom(server: SqlProcess, rows: number): Promise<void> {
  const ids = Array.from({ length: updatesOf(rows) }, () => 1 + Math.floor(Math.random() * rows));
  await psql(server, ids.map((id) => `UPDATE documents SET edits = edits + 1 WHERE id = ${id};`).join("\n"));
}

async function checkRows(server: SqlProcess, rows: number): Promise<void> {
  const found = await psql(server, "SELECT count(*), sum(edits) FROM documents");
  if (found !== `${rows}|${updatesOf(rows)}`)
    throw new Error(`Expected ${rows}|${updatesOf(rows)}, and found ${found}.`);
}

/** Since the last call: the value and the note of a row. */
async function longestPause({ pid, log }: Process): Promise<[string, string]> {
  const reports = (): string[] => log().match(/(?<=^pauses ).*(?=\n)/gm) ?? [];
  const before = reports().length;
  process.kill(pid, "SIGUSR2");
  await until("the server reports its pauses", () => reports().length > before);
  const { wallMs, processorMs } = JSON.parse(reports().at(-1)!);
  return [`${wallMs.toFixed(0)} ms`, `${processorMs.toFixed(0)} ms of processor time`];
}

function peakOf({ pid }: Process): string {
  const [, kibibytes] = /^VmHWM:\s+(\d+) kB$/m.exec(fs.readFileSync(`/proc/${pid}/status`, "utf8"))!;
  return `${((Number(kibibytes) * 1_024) / 1e6).toFixed(0)} MB`;
}

function seconds(us: number): string {
  return `${(us / 1e6).toFixed(1)} s of processor time`;
}

async function until(what: string, holds: () => boolean | Promise<boolean>, pauseMs = 20): Promise<void> {
  for (const endMs = performance.now() + WAIT_MS; !(await holds()); await sleep(pauseMs))
    if (performance.now() > endMs) throw new Error(`Gave up waiting until ${what}.`);
}
