/** One transaction of a workload: its statements, its savepoints, and the errors that it can explain. */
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

/** Errors that fail one statement only: a deadlock, a lock that is not available, and a cancellation. */
const RECOVERABLE = ["40P01", "55P03", "57014"];

export const RECOVERED = "sql: a transaction goes on after an interrupted statement";

export type TransactionOptions = {
  readonly level: Level;
  /** Rejects with QueryError. */
  readonly send: (text: string, values: readonly Parameter[]) => Promise<Reply>;
  readonly pauseUsMax: number;
  /** Each statement has a savepoint, and is repeated once after a recoverable error. */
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

  /** Runs `body` under a savepoint. After an error with one of the codes, it rolls back to there and returns null. */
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

  /** Runs `body` and undoes it. */
  async undone(body: () => Promise<unknown>): Promise<void> {
    const { send } = this.#options;
    await send("SAVEPOINT undone; SAVEPOINT inner_one", []);
    await body();
    await send(`${this.random.pick(["", "RELEASE inner_one; "])}ROLLBACK TO undone`, []);
  }

  /** The application's think time. */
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
