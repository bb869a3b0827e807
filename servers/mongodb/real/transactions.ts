/**
 * Tracks the open MongoDB transactions of one boot, and decides which commands must wait for them. A conflict between
 * transactions fails at once. A conflicting write outside a transaction would block the real server, so it is first
 * tried in a transaction that is then aborted, and is sent only if that finds no conflict.
 */
import type { Timer } from "../../../sim/host.ts";
import { at, type Document, document, documentsIn, numberOf, type Value } from "../bson.ts";
import { nameOf } from "../wire.ts";
import { type Mongod, STATEMENTS } from "./mongod.ts";
import { DEFINITIONS } from "./rewrite.ts";

export type Transaction = {
  /** The command fields that identify the transaction: `lsid`, `txnNumber` and `autocommit`. */
  readonly fields: Document;
  /** The collections that the transaction has used, as "database.collection". */
  readonly used: Set<string>;
  /** The client's address ("host:port") on the connection that sent the transaction's latest command. */
  client: string;
  readonly timeout: Timer;
};

/** The time after which an open transaction is aborted: MongoDB's default `transactionLifetimeLimitSeconds`. */
const LIFETIME_US = 60_000_000;
const WRITE_CONFLICT = 112;
const CONFLICT_US = 1_000;
const DOUBLINGS_MAX = 10;
const FIELDS = ["lsid", "txnNumber", "autocommit"];

export class Transactions {
  /**
   * The open transactions, by their server-side `lsid`. A transaction aborted by an error stays here until the client
   * ends it too.
   */
  readonly #open: Map<Value | undefined, Transaction> = new Map();
  /** For each session, the number of write conflicts since its last commit. */
  readonly #conflictCounts: Map<Value | undefined, number> = new Map();
  readonly #mongod: Mongod;
  readonly #after: (delayUs: number, act: () => void) => Timer;
  readonly #onEnd: () => void;

  /** `onEnd` is called whenever a transaction may have ended. */
  constructor(mongod: Mongod, after: (delayUs: number, act: () => void) => Timer, onEnd: () => void) {
    this.#mongod = mongod;
    this.#after = after;
    this.#onEnd = onEnd;
  }

  /** Returns the transactions that the command may have to wait for, or an empty list if it can run now. */
  blocking(command: Document): Transaction[] {
    const name = nameOf(command);
    const lsid = command.get("lsid");
    if (numberOf(command.get("txnNumber")) > numberOf(this.#open.get(lsid)?.fields.get("txnNumber"))) this.abort(lsid);
    if (this.#open.size === 0 || command.has("autocommit")) return [];
    const database = `${command.get("$db")}.`;
    const own = name === "renameCollection" ? [command.get(name), command.get("to")] : [database + command.get(name)];
    const isOwn = (used: string): boolean => (name === "dropDatabase" ? used.startsWith(database) : own.includes(used));
    const users = [...this.#open.values()].filter(({ used }) => [...used].some(isOwn));
    if (users.length === 0) return [];
    if (DEFINITIONS.has(name)) return this.#exists(command) ? [] : users;
    return (STATEMENTS.has(name) || /^findandmodify$/i.test(name)) && this.#conflicts(command) ? users : [];
  }

  /** Updates the set of open transactions after the server has executed a command. */
  record(command: Document, hasFailed: boolean, client: string): void {
    if (!command.has("autocommit")) return;
    const name = nameOf(command);
    const lsid = command.get("lsid");
    if (command.has("startTransaction") && !this.#open.has(lsid)) {
      const fields = new Map([...command].filter(([field]) => FIELDS.includes(field)));
      this.#open.set(lsid, {
        fields,
        used: new Set(),
        client,
        timeout: this.#after(LIFETIME_US, () => this.abort(lsid)),
      });
    }
    const open = this.#open.get(lsid);
    if (open === undefined || numberOf(open.fields.get("txnNumber")) !== numberOf(command.get("txnNumber"))) return;
    open.client = client;
    for (const each of [command.get(name), ...joinedIn(command.get("pipeline"))])
      if (typeof each === "string") open.used.add(`${command.get("$db")}.${each}`);
    if (name === "commitTransaction" || name === "abortTransaction") this.#forget(lsid);
    else if (hasFailed) this.#onEnd();
  }

  /** Aborts the transaction of a session, if it has one. */
  abort(lsid: Value | undefined): void {
    const open = this.#open.get(lsid);
    if (open === undefined) return;
    this.#abort(open.fields);
    this.#forget(lsid);
  }

  abortAll(): void {
    for (const lsid of this.#open.keys()) this.abort(lsid);
  }

  /**
   * Returns how long to delay the reply to a command: write conflicts get an exponential backoff. Drivers retry a
   * conflict immediately, and a dead program's transaction stays open for a minute, so the retries would otherwise be
   * most of a run's events.
   */
  delayUsOf(command: Document, reply: Document): number {
    const lsid = command.get("lsid");
    if (nameOf(command) === "commitTransaction") this.#conflictCounts.delete(lsid);
    if (reply.get("code") !== WRITE_CONFLICT) return 0;
    const count = this.#conflictCounts.get(lsid) ?? 0;
    this.#conflictCounts.set(lsid, Math.min(DOUBLINGS_MAX, count + 1));
    return count === 0 ? 0 : CONFLICT_US << count;
  }

  #forget(lsid: Value | undefined): void {
    this.#open.get(lsid)!.timeout.cancel();
    this.#open.delete(lsid);
    this.#onEnd();
  }

  #abort(fields: Document): void {
    this.#mongod.send(new Map([["abortTransaction", 1], ...fields, ["$db", "admin"]]));
  }

  #conflicts(command: Document): boolean {
    const field = STATEMENTS.get(nameOf(command)) ?? "";
    // Remove `readConcern` and `writeConcern`, which MongoDB does not allow on a command inside a transaction.
    for (let trial = new Map([...command].filter(([name]) => !name.endsWith("Concern"))); ; ) {
      const fields = this.#mongod.ownTransaction();
      const reply = this.#mongod.send(new Map([...trial, ...fields, ["startTransaction", true]]));
      this.#abort(fields);
      const error = documentsIn(reply.get("writeErrors"))[0] ?? reply;
      if (error.get("code") === WRITE_CONFLICT) return true;
      // The trial transaction stops at its first error, but an unordered write would continue, so try the remaining
      // statements too.
      const rest = documentsIn(trial.get(field)).slice(numberOf(error.get("index")) + 1);
      if (error === reply || command.get("ordered") !== false || rest.length === 0) return false;
      trial = trial.set(field, rest);
    }
  }

  /**
   * True if the command would only create a collection or indexes that already exist, as programs do at startup. Such a
   * command needs no exclusive lock.
   */
  #exists(command: Document): boolean {
    const name = nameOf(command);
    if (name !== "create" && name !== "createIndexes") return false;
    const reply = this.#mongod.send(document({ listIndexes: command.get(name), $db: command.get("$db") }));
    const existing = documentsIn(at(reply, "cursor", "firstBatch")).map((index) => index.get("name"));
    return (
      existing.length > 0 && documentsIn(command.get("indexes")).every((index) => existing.includes(index.get("name")))
    );
  }
}

/** Returns the names of the other collections that an aggregation pipeline reads. */
function joinedIn(value: Value | undefined): (Value | undefined)[] {
  if (Array.isArray(value)) return value.flatMap(joinedIn);
  if (!(value instanceof Map)) return [];
  return [...["from", "coll", "$unionWith"].map((name) => value.get(name)), ...[...value.values()].flatMap(joinedIn)];
}
