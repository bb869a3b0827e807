/**
 * Emulates advisory locks between connections that share PGlite's single backend. The backend holds a connection's
 * session locks only while that connection uses it; in between, they are recorded here. When a second connection first
 * runs while a lock is held, the locking functions are replaced with wrappers that check the recorded locks.
 * Transaction-level locks need no record, since transactions never overlap.
 */
import type { Backend } from "./backend.ts";

/**
 * A held advisory lock. `key` is a bigint, or two integers separated by a comma. `count` is how many times it has been
 * taken.
 */
type Lock = { readonly key: string; readonly isShared: boolean; readonly count: number };

/** The error message of an advisory lock call that would have to wait for another connection. */
export const LOCK_IS_HELD =
  "another connection holds this advisory lock, and this server cannot wait for it any longer";

const HELD = `SELECT CASE objsubid WHEN 1 THEN ((classid::bigint << 32) | objid::bigint)::text
  ELSE classid::int || ',' || objid::int END || ' ' || mode FROM pg_locks WHERE locktype = 'advisory'`;

function wrapper(name: string, types: string): string {
  const key = types === "bigint" ? "$1" : "$1 || ',' || $2";
  const call = `pg_catalog.seedbed_${name}(${types === "bigint" ? "$1" : "$1, $2"})`;
  const conflicts = name.endsWith("_shared") ? "seedbed.exclusive_locks" : "seedbed.locks";
  const isHeld = `strpos(coalesce(current_setting('${conflicts}', true), ''), ' ' || ${key} || ' ') > 0`;
  const [result, body] = name.includes("_try_")
    ? ["boolean", `IF ${isHeld} THEN RETURN false; END IF; RETURN ${call};`]
    : [
        "void",
        `IF ${isHeld} THEN RAISE lock_not_available USING MESSAGE = '${LOCK_IS_HELD}'; END IF; PERFORM ${call};`,
      ];
  return `ALTER FUNCTION pg_catalog.${name}(${types}) RENAME TO seedbed_${name};
    CREATE FUNCTION pg_catalog.${name}(${types}) RETURNS ${result} STRICT LANGUAGE plpgsql AS $$ BEGIN ${body} END $$;`;
}

export class AdvisoryLocks {
  readonly #backend: Backend;
  readonly #held: Map<object, readonly Lock[]> = new Map();
  readonly #waiters: Set<() => void> = new Set();
  /** False until some SQL has mentioned advisory locks, so that programs without them incur no extra queries. */
  #isUsed = false;
  #hasWrappers = false;

  constructor(backend: Backend) {
    this.#backend = backend;
  }

  note(sql: string): void {
    this.#isUsed ||= /advisory_lock/i.test(sql);
  }

  isHeldByOthers(owner: object): boolean {
    return this.#held.size > Number(this.#held.has(owner));
  }

  /**
   * Acquires the recorded locks of `owner` in the backend, and publishes the other connections' locks to the wrapper
   * functions.
   */
  async apply(owner: object): Promise<void> {
    if (this.isHeldByOthers(owner) && !this.#hasWrappers) await this.#installWrappers();
    if (this.#hasWrappers) {
      const others = [...this.#held].flatMap(([each, locks]) => (each === owner ? [] : locks));
      const keys = (locks: readonly Lock[]): string => `' ${locks.map(({ key }) => key).join(" ")} '`;
      const exclusive = others.filter(({ isShared }) => !isShared);
      await this.#backend.query(
        `SET seedbed.locks = ${keys(others)}; SET seedbed.exclusive_locks = ${keys(exclusive)}`,
      );
    }
    for (const lock of this.#held.get(owner) ?? [])
      await this.#backend.query(`SELECT ${callOf("lock", lock)} FROM generate_series(1, ${lock.count})`);
  }

  /** Releases the backend's advisory locks, and records them as held by `owner`. */
  async save(owner: object): Promise<void> {
    if (!this.#isUsed) return;
    const locks: Lock[] = [];
    for (const row of await this.#backend.query(HELD)) {
      const [key, mode] = row.split(" ") as [string, string];
      const lock = { key, isShared: mode === "ShareLock", count: 0 };
      // Unlock repeatedly to count the acquisitions, because pg_locks does not show how often a lock was taken.
      const unlock = `SET LOCAL log_min_messages = error; SELECT ${callOf("unlock", lock)}`;
      while ((await this.#backend.query(unlock))[0] === "t") lock.count++;
      locks.push(lock);
    }
    this.#record(owner, locks);
  }

  /** Releases the backend's advisory locks without recording them, so the record stays as it was at `apply`. */
  async discard(): Promise<void> {
    await this.#backend.query("SELECT pg_advisory_unlock_all()");
  }

  releaseAll(owner: object): void {
    this.#record(owner, []);
  }

  /** Resolves when any connection has released a lock, or after `timeoutMs`. */
  released(timeoutMs: number): Promise<void> {
    return new Promise((resolve) => {
      const wake = (): void => {
        clearTimeout(timer);
        this.#waiters.delete(wake);
        resolve();
      };
      const timer = timeoutMs === Infinity ? undefined : setTimeout(wake, timeoutMs);
      this.#waiters.add(wake);
    });
  }

  #record(owner: object, locks: readonly Lock[]): void {
    const isKept = (old: Lock): boolean =>
      locks.some(({ key, isShared }) => key === old.key && isShared === old.isShared);
    const hasReleased = !(this.#held.get(owner) ?? []).every(isKept);
    if (locks.length === 0) this.#held.delete(owner);
    else this.#held.set(owner, locks);
    if (hasReleased) for (const wake of [...this.#waiters]) wake();
  }

  async #installWrappers(): Promise<void> {
    // The wrappers are stored in the database, so an earlier boot may already have installed them.
    const found = await this.#backend.query("SELECT 1 FROM pg_proc WHERE proname = 'seedbed_pg_advisory_lock'");
    const names = ["pg", "pg_try"].flatMap((start) =>
      ["lock", "lock_shared", "xact_lock", "xact_lock_shared"].map((end) => `${start}_advisory_${end}`),
    );
    const wrappers = names.flatMap((name) => [wrapper(name, "bigint"), wrapper(name, "integer, integer")]);
    // Discard cached plans too, because they would still call the original functions.
    if (found.length === 0) await this.#backend.query(`${wrappers.join("\n")} DISCARD PLANS`);
    this.#hasWrappers = true;
  }
}

function callOf(verb: "lock" | "unlock", { key, isShared }: Lock): string {
  const type = key.includes(",") ? "integer" : "bigint";
  const args = key.split(",").map((part) => `'${part}'::${type}`);
  return `pg_advisory_${verb}${isShared ? "_shared" : ""}(${args.join(", ")})`;
}
