/** One transaction of a SQL workload: runs its statements, manages savepoints, and recovers from expected errors. */
import type { Host, HostRandom } from "../../sim/host.ts";
import type { Parameter, Reply, Row } from "./driver.ts";
import type { Level } from "./settings.ts";

export class QueryError extends Error {
  readonly code: string;

  constructor({ code, message }: Reply, text: string) {
    super(`${code} (${message}) for ${text}`);
    this.code = code!;
  }
}

/**
 * The SQLSTATEs after which a transaction can roll back to a savepoint and continue: deadlock, lock not available, and
 * query cancelled.
 */
const RECOVERABLE = ["40P01", "55P03", "57014"];

export const RECOVERED = "sql: a transaction goes on after an interrupted statement";

export type TransactionOptions = {
  readonly level: Level;
  /** Sends one query. Rejects with QueryError if the reply is an error. */
  readonly send: (text: string, values: readonly Parameter[]) => Promise<Reply>;
  readonly pauseUsMax: number;
  /** If true, each statement runs under a savepoint, and is retried once after a recoverable error. */
  readonly isRecovering: boolean;
};

export class Transaction {
  readonly host: Host;
  readonly random: HostRandom;
  readonly level: Level;
  readonly #options: TransactionOptions;

  constructor(host: Host, options: TransactionOptions) {
    this.host = host;
    this.random = host.random;
    this.level = options.level;
    this.#options = options;
  }

  async rows(text: string, ...values: Parameter[]): Promise<readonly Row[]> {
    return (await this.#run(text, values)).rows;
  }

  /** Returns the number of rows that the statement has changed. */
  async change(text: string, ...values: Parameter[]): Promise<number> {
    return (await this.#run(text, values)).count;
  }

  /**
   * Runs `body` under a savepoint. If it fails with one of the SQLSTATEs in `codes`, rolls back to the savepoint and
   * returns null.
   */
  async attempt<T>(codes: readonly string[], body: () => Promise<T>, name = "attempt"): Promise<T | null> {
    const { send } = this.#options;
    await send(`SAVEPOINT ${name}`, []);
    const result = await body().catch((error: unknown) => {
      if (error instanceof QueryError && codes.includes(error.code)) return null;
      throw error;
    });
    await send(result === null ? `ROLLBACK TO ${name}; RELEASE ${name}` : `RELEASE ${name}`, []);
    return result;
  }

  /** Runs `body` under a savepoint, and then rolls its changes back. */
  async runAndRollBack(body: () => Promise<unknown>): Promise<void> {
    const { send } = this.#options;
    await send("SAVEPOINT undone; SAVEPOINT inner_one", []);
    await body();
    await send(`${this.random.pick(["", "RELEASE inner_one; "])}ROLLBACK TO undone`, []);
  }

  /** Sleeps for a random time of at most `pauseUsMax`, to simulate an application's think time within a transaction. */
  async pause(): Promise<void> {
    const { pauseUsMax } = this.#options;
    if (pauseUsMax > 0) await this.host.timers.sleep(this.random.between(0, pauseUsMax));
  }

  async #run(text: string, values: readonly Parameter[]): Promise<Reply> {
    const { send, isRecovering } = this.#options;
    if (!isRecovering) return send(text, values);
    const first = await this.attempt(RECOVERABLE, () => send(text, values), "one_statement");
    if (first !== null) return first;
    const second = await send(text, values);
    this.host.reachable(RECOVERED);
    return second;
  }
}
