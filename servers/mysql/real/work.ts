/**
 * Executes one command of a MySQL client. The server's threads cannot be suspended individually, so a statement is
 * never left waiting for a lock in the real server: it is interrupted, which undoes it, and retried later.
 */
import type { Result } from "../reply.ts";
import { COMMAND, command, STATUS } from "../wire.ts";
import { ServerError } from "../../kit/channel.ts";
import type { Backend } from "./backend.ts";
import type { Daemon, Wait } from "./daemon.ts";
import { shown } from "./replies.ts";
import { brief, remainderOf, type Statement } from "./statement.ts";

/**
 * The part of a session that a command needs: the server process, the connection to it, and the latest status flags.
 */
export type Link = { readonly daemon: Daemon; readonly backend: Backend; status: number };

/**
 * Matches the statements that report on the previous statement, such as SHOW WARNINGS. Seedbed must not insert a
 * statement of its own before them.
 */
const DIAGNOSTIC =
  /\b(?:row_count|found_rows)\s*\(|^\s*(?:show\b.*\b(?:warnings|errors)|get\b.*\bdiagnostics)\b|@@\S*(?:warning|error)_count/;
const LOCK_TIMEOUT = 1205;
/**
 * A lock timeout error that arrives in less real time than this is due to NOWAIT or a timeout of 0, not to an actual
 * wait.
 */
const TIMEOUT_MS_MIN = 900;
/**
 * The real time after which Seedbed first checks whether a statement waits for a lock. `contended` applies if another
 * session may hold locks.
 */
const WATCH_MS = { contended: 0.5, alone: 2_000 };

export class Work {
  /** The packets of the reply collected so far. */
  readonly payloads: Buffer[] = [];
  /** The part of the SQL that has not completed yet. */
  statement: Statement;
  /** The lock for which the latest attempt waited, or null if that attempt completed. */
  wait: Wait | null = null;
  /** The result of the latest completed statement, or null if there is none yet. */
  result: Result | null = null;
  readonly #link: Link;
  readonly #prelude: string;
  readonly #sent: readonly Buffer[];
  #startMs = 0;

  /**
   * `sent` holds the client's packets, ending with the command itself. `prelude` is a SET statement that is run before
   * each attempt.
   */
  constructor(link: Link, sent: readonly Buffer[], statement: Statement, prelude: string) {
    this.#link = link;
    this.#sent = sent;
    this.statement = statement;
    this.#prelude = prelude;
  }

  /**
   * Runs the command until it completes or waits for a lock. If it waits, the caller must call `interrupt` before any
   * lock is released.
   */
  attempt(isContended: boolean): void {
    const { daemon, backend } = this.#link;
    const { code, rewritten, waitsIn, text } = this.statement;
    const kind = this.#sent.at(-1)![0]!;
    const isText = kind === COMMAND.query || kind === COMMAND.prepare;
    if (kind === COMMAND.prepare && /^\s*kill\s/.test(code))
      throw new ServerError("Seedbed cannot simulate KILL as a prepared statement", "Send it as a plain query.");
    const hasPrelude =
      (kind === COMMAND.query || kind === COMMAND.execute) && (waitsIn !== null || !DIAGNOSTIC.test(code));
    const prelude = command(
      COMMAND.query,
      this.#prelude + (waitsIn === null ? "" : ", @seedbed_seconds = 0e0, @seedbed_lock = NULL"),
    );
    let dueMs = isContended ? WATCH_MS.contended : WATCH_MS.alone;
    const watch = (elapsedMs: number): Wait | undefined => {
      if (elapsedMs < dueMs) return undefined;
      dueMs = Math.min(2 * elapsedMs, elapsedMs + 100);
      return daemon.waitOf(backend);
    };
    this.#startMs = performance.now();
    try {
      backend.send([...(hasPrelude ? [prelude] : []), ...(isText ? [command(kind, rewritten, "latin1")] : this.#sent)]);
      const refusal = hasPrelude ? backend.receive()[0]!.error : null;
      if (refusal !== null)
        throw new ServerError(`MySQL reported: ${refusal.message}`, "Keep its clock between 1970 and 2038.");
      const outcome = backend.receive(watch);
      this.wait = Array.isArray(outcome) ? null : outcome;
      if (!Array.isArray(outcome)) return;
      // On a very busy machine, the server's own lock timeout may expire before Seedbed notices the wait. The statement
      // is then retried.
      const isMissed =
        outcome.at(-1)!.error?.code === LOCK_TIMEOUT && performance.now() - this.#startMs > TIMEOUT_MS_MIN;
      if (!isMissed) this.#keep(outcome);
      else this.#keepAllButLast(outcome);
      if (!isMissed) return;
    } catch (error) {
      if (!(error instanceof ServerError) || error.message.includes("(in: ")) throw error;
      throw new ServerError(`${error.message} (in: ${brief(text)})`, error.remedy);
    }
    this.attempt(true);
  }

  /** Interrupts the waiting statement, which undoes its effects. */
  interrupt(): void {
    const { daemon, backend } = this.#link;
    daemon.interrupt(backend);
    const results = backend.receive();
    if (results.at(-1)!.error === null)
      throw new ServerError(
        `Seedbed cannot simulate a lock wait in a statement that ignores errors (in: ${brief(this.statement.text)})`,
        "Leave it out of the scenario.",
      );
    this.#keepAllButLast(results);
  }

  #keepAllButLast(results: readonly Result[]): void {
    this.#keep(results.slice(0, -1));
    const escapes = !(this.#link.status & STATUS.noBackslashEscapes);
    if (this.statement.text !== "") this.statement = remainderOf(this.statement, results.length - 1, escapes);
  }

  #keep(results: readonly Result[]): void {
    for (const result of results) {
      for (const payload of shown(result, this.statement, this.#sent.at(-1)![0] === COMMAND.execute))
        this.payloads.push(payload);
      if (result.prepared === null) this.#link.status = result.status ?? this.#link.status;
      this.result = result;
    }
  }
}
