/**
 * A client's connection to a randomly chosen SQL front end. It runs transactions, deliberately interrupts some of them,
 * and turns errors into operation outcomes.
 */
import { chaosEndUs } from "../../run/timeline.ts";
import type { Outcome } from "../../run/scenario.ts";
import { EPOCH_US } from "../../sim/control.ts";
import type { Host } from "../../sim/host.ts";
import { type Connection, type Driver, LOST, type Parameter, type Reply } from "./driver.ts";
import { LEVELS, type Level, type SqlContext, sqlOf } from "./settings.ts";
import { QueryError, RECOVERED, Transaction } from "./transaction.ts";

export type Deployment = {
  readonly driver: Driver;
  /** Names of the hosts that run a SQL front end. */
  readonly servers: readonly string[];
  /**
   * True if the store runs in the front end's process. A transaction then cannot lose a lock while its connection is
   * open.
   */
  readonly isSingleNode: boolean;
  /**
   * True if the servers are shut down and restarted for an upgrade, which happens even in a run without other faults.
   */
  readonly isUpgraded?: boolean;
};

export type TransactionSpec = {
  /** The transaction's isolation level. Defaults to the level that the run's setting `isolation` selects. */
  readonly level?: Level;
  /**
   * SQLSTATEs that this transaction's statements are expected to cause, in addition to those from conflicts and faults.
   */
  readonly expects?: readonly string[];
  /** True if the transaction's body is a single query, which is sent without BEGIN and COMMIT. */
  readonly isImplicit?: boolean;
};

type Body = (transaction: Transaction) => Promise<Outcome>;

const INTERRUPTIONS = ["statement_timeout", "lock_timeout", "cancel", "close", "stall", "rollback"] as const;
type Interruption = (typeof INTERRUPTIONS)[number];

/**
 * The isolation level and the interruption drawn for one transaction. `mayCommit` becomes true once a request that can
 * commit the transaction is about to be sent.
 */
type Attempt = { readonly level: Level; readonly interruption: Interruption | null; mayCommit: boolean };

const IDLE_MS = 400;
const REPLY_TIMEOUT_US = { faulty: 1_000_000, calm: 10_000_000 };
const INTERRUPTION_MS_MAX = 30;

const CODES: { readonly [code: string]: string } = {
  "40001": "sql: a transaction fails to serialize",
  "40P01": "sql: a deadlock is broken",
  "55P03": "sql: a lock is not available",
  "57014": "sql: a statement is cancelled",
};
const UNKNOWN = "sql: the outcome of a commit is unknown";

export const SESSION_PATHS: readonly string[] = [...Object.values(CODES), UNKNOWN, RECOVERED];

const SHUTDOWN = "57P01";
const isLost = (code: string): boolean => code.startsWith("08") || code === "25P03" || code === SHUTDOWN;

export class Session {
  /** True if the run has a single node, no faults and no upgrade, so that only the workload itself can cause errors. */
  readonly isFaultFree: boolean;
  readonly #host: Host;
  readonly #settings: SqlContext["settings"];
  readonly #deployment: Deployment;
  readonly #defaultLevel: Level;
  #connection: Connection | null = null;
  /**
   * True once a cancel request was sent for this connection. The request may arrive late, and cancel any later
   * statement.
   */
  #hasCancelled = false;

  constructor(host: Host, { settings }: SqlContext, deployment: Deployment) {
    this.isFaultFree = deployment.isSingleNode && !settings.hasFaults && deployment.isUpgraded !== true;
    this.#host = host;
    this.#settings = settings;
    this.#deployment = deployment;
    this.#defaultLevel = settings.isolation === "mixed" ? "read-committed" : settings.isolation;
  }

  /**
   * Runs `body` as one transaction, and commits if it returns `ok`. An SQL error becomes a `fail` or `info` outcome. An
   * error without a known cause fails the run.
   */
  async run(spec: TransactionSpec, body: Body): Promise<Outcome> {
    const { random, timers } = this.#host;
    const attempt = this.#drawAttempt(spec);
    const { interruption } = attempt;
    const isAsynchronous = interruption === "cancel" || interruption === "close";
    const timer = isAsynchronous
      ? timers.after(random.between(0, INTERRUPTION_MS_MAX * 1000), () => this.#interrupt(interruption))
      : null;
    try {
      if (this.#connection === null) await this.#connect();
      return await (spec.isImplicit ? this.#implicit(attempt, body) : this.#explicit(attempt, body));
    } catch (error) {
      if (!(error instanceof QueryError)) {
        this.#host.always(false, "answers-are-well-formed", () => String(error));
        throw error;
      }
      return await this.#failed(error, spec, attempt);
    } finally {
      timer?.cancel();
    }
  }

  close(): void {
    this.#connection?.close();
    this.#connection = null;
    this.#hasCancelled = false;
  }

  #drawAttempt({ level, isImplicit = false }: TransactionSpec): Attempt {
    const { random, clock } = this.#host;
    const { isolation, interruptionsPerMille } = this.#settings;
    const isChaos = clock.wallUs() < EPOCH_US + chaosEndUs(this.#settings);
    const kinds: readonly Interruption[] = isImplicit ? ["cancel", "close"] : INTERRUPTIONS;
    return {
      level: level ?? (isolation === "mixed" && !isImplicit ? random.pick(LEVELS) : this.#defaultLevel),
      interruption: isChaos && random.chance(interruptionsPerMille * 1000) ? random.pick(kinds) : null,
      mayCommit: false,
    };
  }

  async #connect(): Promise<void> {
    const { driver, servers } = this.#deployment;
    this.#connection = driver(this.#host.random.pick(servers));
    const timeouts = `SET deadlock_timeout = 30; SET idle_in_transaction_session_timeout = ${IDLE_MS}`;
    await this.#send(`${timeouts}; SET default_transaction_isolation = '${sqlOf(this.#defaultLevel)}'`).catch(
      (error: unknown) => {
        this.close();
        throw error;
      },
    );
  }

  #interrupt(how: "cancel" | "close"): void {
    this.#hasCancelled ||= how === "cancel";
    this.#connection?.[how]();
  }

  #implicit(attempt: Attempt, body: Body): Promise<Outcome> {
    attempt.mayCommit = true;
    return body(this.#transaction(attempt.level, false));
  }

  async #explicit(attempt: Attempt, body: Body): Promise<Outcome> {
    const { random, timers } = this.#host;
    const { level, interruption } = attempt;
    const mode = `ISOLATION LEVEL ${sqlOf(level)}`;
    const begin = level === this.#defaultLevel ? "BEGIN" : `BEGIN; SET TRANSACTION ${mode}`;
    const isTimed = interruption === "statement_timeout" || interruption === "lock_timeout";
    const timeout = isTimed ? `; SET LOCAL ${interruption} = ${random.between(1, INTERRUPTION_MS_MAX)}` : "";
    await this.#send(random.pick([begin, `BEGIN ${mode}`]) + timeout);
    const outcome = await body(this.#transaction(level, random.chance(interruption === null ? 100_000 : 600_000)));
    if (interruption === "stall") await timers.sleep(random.between(0, 2 * IDLE_MS * 1000));
    if (outcome.type !== "ok" || interruption === "rollback") {
      await this.#send("ROLLBACK");
      return outcome.type === "ok" ? { type: "fail", error: "rolled back" } : outcome;
    }
    attempt.mayCommit = true;
    const { command } = await this.#send("COMMIT");
    this.#host.always(command === "COMMIT", "errors-have-a-cause", () => `COMMIT was answered with ${command}.`);
    return outcome;
  }

  #transaction(level: Level, isRecovering: boolean): Transaction {
    const send = (text: string, values: readonly Parameter[]): Promise<Reply> => this.#send(text, values);
    return new Transaction(this.#host, { level, send, pauseUsMax: this.#settings.pauseUsMax, isRecovering });
  }

  async #failed(error: QueryError, spec: TransactionSpec, attempt: Attempt): Promise<Outcome> {
    const { code } = error;
    const isExplained = spec.expects?.includes(code) === true || this.#explains(code, attempt);
    this.#host.always(isExplained, "errors-have-a-cause", () => `${error.message}, at ${sqlOf(attempt.level)}`);
    if (code in CODES) this.#host.reachable(CODES[code]!);
    // End the failed transaction with ROLLBACK or COMMIT: COMMIT must roll it back too. If the error preceded BEGIN, no
    // transaction is open.
    if (isLost(code)) this.close();
    else await this.#send(this.#host.random.pick(["ROLLBACK", "COMMIT"])).catch(() => this.close());
    const isUnknown = attempt.mayCommit && (code === "40003" || code === SHUTDOWN || code.startsWith("08"));
    if (isUnknown) this.#host.reachable(UNKNOWN);
    return { type: isUnknown ? "info" : "fail", error: code };
  }

  #explains(code: string, { level, interruption, mayCommit }: Attempt): boolean {
    if (code === SHUTDOWN) return this.#deployment.isUpgraded === true;
    if (isLost(code)) return !this.isFaultFree || interruption === "close" || interruption === "stall";
    if (code === "40001") return level !== "read-committed" || !this.#deployment.isSingleNode;
    if (code === "40003") return mayCommit && !this.isFaultFree;
    if (code === "55P03") return interruption === "lock_timeout";
    if (code === "57014") return interruption === "statement_timeout" || this.#hasCancelled;
    return code === "40P01";
  }

  async #send(text: string, values: readonly Parameter[] = []): Promise<Reply> {
    const connection = this.#connection;
    if (connection === null) throw new QueryError(LOST, text);
    const reply = await new Promise<Reply>((resolve) => {
      const timer = this.#host.timers.after(REPLY_TIMEOUT_US[this.isFaultFree ? "calm" : "faulty"], () =>
        resolve(LOST),
      );
      void connection.query(text, values).then((answer) => {
        timer.cancel();
        resolve(answer);
      });
    });
    if (reply.code !== null) throw new QueryError(reply, text);
    return reply;
  }
}
