/**
 * Runs the statements of several sessions in a given order, through `pg`, and records what each returns and where it
 * waits. It asks the server whether a session waits for a lock, so no outcome depends on the machine's speed.
 */
import { createRequire } from "node:module";
import { setTimeout } from "node:timers/promises";

/** `tables` creates them, and `rows` replaces their rows. */
export type Setup = { readonly tables: string; readonly rows: string };

/** A step is a session's number, from 1, and a statement: "2 COMMIT". Steps of a waiting session are put off. */
export type Script = {
  readonly setup: Setup;
  readonly steps: readonly string[];
  /**
   * Ends the run at a deadlock, and when two sessions wait at once: which one fails, or goes first, is a race in
   * Postgres. Without it, only a session that has lowered its deadlock_timeout can be a deadlock's victim.
   */
  readonly endsAtRace?: boolean;
};

/** `outcome` is the rows, as in "1,10 2,20", or the command tag, or the SQLSTATE and the constraint, or "waits". */
export type Event = { readonly turn: number; readonly step: string; readonly outcome: string };

type Result = { command: string; rowCount: number | null; rows: (string | null)[][]; fields: unknown[] };
type Client = {
  readonly processID: number;
  query(query: string | { text: string; rowMode: "array" }): Promise<Result | Result[]>;
  end(): Promise<void>;
};
type Running = { readonly step: string; readonly done: Promise<void>; outcome: string | null };

/** The outcome of the one documented 40001 that Postgres does not give at REPEATABLE READ. */
export const REUSED_KEY = "40001 reused key";

const SESSIONS = 3;
/** How long a statement that has ended on Postgres may go on waiting. Only a failing test waits this long. */
const PATIENCE_MS = 20_000;
/** The tables that scripts may create. */
const RESET = "DROP TABLE IF EXISTS t, child, grandchild, other CASCADE";
const AS_TEXT = { getTypeParser: () => (text: string) => text };

export class Driver {
  readonly #kind: "postgres" | "seedbed";
  readonly #monitor: Client;
  readonly #clients: readonly Client[];
  readonly #running = new Map<Client, Running>();
  /** The one whose tables exist unchanged. */
  #setup: Setup | null = null;
  /** The run has left its reference, with REUSED_KEY. */
  #hasDiverged = false;

  private constructor(kind: "postgres" | "seedbed", [monitor, ...clients]: Client[]) {
    this.#kind = kind;
    this.#monitor = monitor!;
    this.#clients = clients;
  }

  static async connect(kind: "postgres" | "seedbed", url: string): Promise<Driver> {
    const { Client } = createRequire(import.meta.url)("pg");
    const clients = Array.from({ length: SESSIONS + 1 }, () => new Client({ connectionString: url, types: AS_TEXT }));
    for (const client of clients) await client.connect();
    return new Driver(kind, clients);
  }

  async close(): Promise<void> {
    for (const client of [this.#monitor, ...this.#clients]) await client.end();
  }

  /** For Seedbed, `reference` is Postgres's run. It says when a wait is about to end, as that of a deadlock is. */
  async run({ setup, steps, endsAtRace = false }: Script, reference: readonly Event[] = []): Promise<Event[]> {
    if (this.#setup !== setup) await this.#monitor.query(`${RESET}; ${setup.tables}`);
    this.#setup = steps.some((step) => /CREATE|ALTER|DROP/.test(step)) ? null : setup;
    await this.#monitor.query(setup.rows);
    // With lock_timeout, a wait that never ends fails one test, instead of holding up all later ones.
    const timeouts = `SET deadlock_timeout = '${endsAtRace ? "20ms" : "1h"}'; SET lock_timeout = ${2 * PATIENCE_MS}`;
    for (const client of this.#clients) await client.query(timeouts);
    this.#hasDiverged = false;
    const events: Event[] = [];
    const left = [...steps];
    for (let turn = 0; !(endsAtRace && this.#running.size > 1); turn++) {
      const next = left.findIndex((step) => !this.#running.has(this.#clientOf(step)));
      if (next < 0) break;
      const started = this.#start(left.splice(next, 1)[0]!);
      await this.#settle(reference.filter((event) => event.turn === turn));
      const ended = [...this.#running].filter(([, { outcome }]) => outcome !== null);
      if (endsAtRace && ended.some(([, { outcome }]) => outcome === "40P01")) {
        events.push({ turn, step: started.step, outcome: "deadlock" });
        break;
      }
      events.push({ turn, step: started.step, outcome: started.outcome ?? "waits" });
      for (const [client, running] of ended) {
        if (running !== started) events.push({ turn, step: running.step, outcome: running.outcome! });
        this.#running.delete(client);
      }
    }
    await this.#endSessions();
    if (this.#kind === "seedbed") {
      const problems = await outcomeOf(this.#monitor, "SELECT seedbed_check_indexes()");
      if (problems !== "") events.push({ turn: -1, step: "indexes", outcome: problems });
    }
    return events;
  }

  #clientOf(step: string): Client {
    return this.#clients[Number(step[0]) - 1]!;
  }

  #start(step: string): Running {
    const client = this.#clientOf(step);
    const done = outcomeOf(client, step.slice(2)).then((outcome) => {
      running.outcome = outcome;
      this.#hasDiverged ||= outcome === REUSED_KEY;
    });
    const running: Running = { step, done, outcome: null };
    this.#running.set(client, running);
    return running;
  }

  /** Until each running statement has ended or waits for a lock. */
  async #settle(expected: readonly Event[]): Promise<void> {
    for (const deadline = performance.now() + PATIENCE_MS; ; ) {
      const busy = [...this.#running].filter(([, { outcome }]) => outcome === null);
      if (busy.length === 0) return;
      // The pause only spares the server, which is asked until it gives a clear answer.
      await Promise.race([...busy.map(([, { done }]) => done), setTimeout(3)]);
      if (busy.some(([, { outcome }]) => outcome !== null)) continue;
      if (this.#isBehind(expected) && performance.now() < deadline) continue;
      const pids = busy.map(([{ processID }]) => processID);
      if (await (this.#kind === "postgres" ? this.#areBlocked(pids) : this.#areWaiting(pids))) return;
    }
  }

  #isBehind(expected: readonly Event[]): boolean {
    if (this.#hasDiverged) return false;
    return expected.some(({ step, outcome }) =>
      outcome === "deadlock"
        ? ![...this.#running.values()].some((running) => running.outcome === "40P01")
        : outcome !== "waits" && this.#running.get(this.#clientOf(step))?.outcome === null,
    );
  }

  async #areWaiting(pids: readonly number[]): Promise<boolean> {
    const all = pids.map((pid) => `seedbed_is_waiting(${pid})`).join(" AND ");
    return (await outcomeOf(this.#monitor, `SELECT ${all}`)) === "t";
  }

  /** False for a deadlock, which Postgres is about to end. */
  async #areBlocked(pids: readonly number[]): Promise<boolean> {
    const lists = await outcomeOf(this.#monitor, `SELECT pg_blocking_pids(pid) FROM unnest(ARRAY[${pids}]) AS pid`);
    const blockers = new Map(lists.split(" ").map((list, at) => [pids[at], list.match(/\d+/g)?.map(Number)]));
    const isBlocked = (pid: number, path: readonly number[]): boolean =>
      !blockers.has(pid) ||
      (!path.includes(pid) && !!blockers.get(pid)?.every((next) => isBlocked(next, [...path, pid])));
    return pids.every((pid) => isBlocked(pid, []));
  }

  async #endSessions(): Promise<void> {
    const end = async (client: Client): Promise<void> => {
      await this.#running.get(client)?.done;
      await client.query("ROLLBACK; SELECT pg_advisory_unlock_all()");
    };
    await Promise.all(this.#clients.map(end));
    this.#running.clear();
  }
}

async function outcomeOf(client: Client, text: string): Promise<string> {
  try {
    const { command, rowCount, rows, fields } = [await client.query({ text, rowMode: "array" })].flat().at(-1)!;
    if (fields.length === 0) return rowCount === null ? command : `${command} ${rowCount}`;
    return rows.map((row) => row.map((value) => value ?? "null").join(",")).join(" ");
  } catch (error) {
    const { code, constraint, severity, detail } = error as { [field: string]: string | undefined };
    if (severity !== "ERROR") throw error;
    // Postgres sends an error before it releases the locks.
    await client.query("");
    if (detail?.startsWith("The transaction's snapshot still has")) return REUSED_KEY;
    return constraint === undefined ? code! : `${code} ${constraint}`;
  }
}

export function linesOf(events: readonly Event[]): string[] {
  return events.map(({ step, outcome }) => `${step} → ${outcome}`);
}
