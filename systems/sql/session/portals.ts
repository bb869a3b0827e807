/**
 * The prepared statements and portals of one session. The unnamed statement and the unnamed portal, which have the name
 * "", are replaced by each new use.
 */
import { LimitError, SqlError } from "../errors.ts";
import type { ResultColumn, Row } from "../execution.ts";
import type { SqlLimits } from "../limits.ts";
import type { SqlType } from "../types/index.ts";
import type { Run } from "./run.ts";
import type { Compiled, Statement } from "./statements.ts";

export type Prepared = {
  /** The parsed statement, or null for an empty query string. */
  readonly statement: Statement | null;
  readonly parameterTypes: readonly SqlType[];
  readonly columns: readonly ResultColumn[] | null;
  /** The statement's plan. Null for statements that have no plan: DDL, session commands and the empty query. */
  compiled: Compiled | null;
};

export type Portal = {
  readonly prepared: Prepared;
  readonly parameters: Row;
  /** For each result column, true if it is sent in binary format. A missing entry means text. */
  readonly isBinary: readonly boolean[];
  /** The portal's execution state, or null before its first Execute message. */
  run: Run | null;
};

export function checkParameterCount({ parameterTypes: { length } }: Prepared, name: string, count: number): void {
  if (count === length) return;
  const message = `bind message supplies ${count} parameters, but prepared statement "${name}" requires ${length}`;
  throw new SqlError("08P01", message);
}

export class Portals {
  /** The number of portals bound so far in this session. It gives each portal its sequence number. */
  bound = 0;
  readonly #limits: SqlLimits;
  readonly #prepared: Map<string, { readonly prepared: Prepared; readonly size: number }> = new Map();
  readonly #portals: Map<string, { readonly portal: Portal; readonly size: number; readonly number: number }> =
    new Map();
  #size = 0;

  constructor(limits: SqlLimits) {
    this.#limits = limits;
  }

  prepare(name: string, prepared: Prepared): void {
    if (this.#prepared.has(name)) throw new SqlError("42P05", `prepared statement "${name}" already exists`);
    const length = name.length + (prepared.statement?.sql.length ?? 0) + prepared.parameterTypes.length;
    const size = this.#hold(name, length, this.#prepared, this.#limits.statementsMax, "prepared statements");
    this.#prepared.set(name, { prepared, size });
  }

  prepared(name: string): Prepared {
    const found = this.#prepared.get(name);
    if (found !== undefined) return found.prepared;
    const what = name === "" ? "unnamed prepared statement" : `prepared statement "${name}"`;
    throw new SqlError("26000", `${what} does not exist`, name === "" ? {} : { routine: "FetchPreparedStatement" });
  }

  deallocate(name: string): void {
    this.#size -= this.#prepared.get(name)?.size ?? 0;
    this.#prepared.delete(name);
  }

  deallocateAll(): void {
    for (const name of this.#prepared.keys()) if (name !== "") this.deallocate(name);
  }

  /**
   * Stores `portal` under `name`. `bytes` is the size of its parameter values, which counts towards the session's
   * limit.
   */
  bind(name: string, portal: Portal, bytes: number): void {
    if (name === "") this.close(name);
    if (this.#portals.has(name)) throw new SqlError("42P03", `cursor "${name}" already exists`);
    const length = name.length + (portal.prepared.statement?.sql.length ?? 0) + bytes;
    const size = this.#hold(name, length, this.#portals, this.#limits.portalsMax, "portals");
    this.#portals.set(name, { portal, size, number: ++this.bound });
  }

  portal(name: string): Portal {
    const found = this.#portals.get(name);
    if (found === undefined) throw new SqlError("34000", `portal "${name}" does not exist`);
    return found.portal;
  }

  /** Removes a portal. Its cursor holds only memory, so it needs no cleanup. */
  close(name: string): void {
    this.#size -= this.#portals.get(name)?.size ?? 0;
    this.#portals.delete(name);
  }

  /** Closes the portals that were bound after the counter `this.bound` had the value `bound`. */
  closeAfter(bound: number): void {
    for (const [name, { number }] of this.#portals) if (number > bound) this.close(name);
  }

  /**
   * Counts a new statement or portal against the session's limits, and returns the size that it counted. The unnamed
   * statement and portal are exempt, and count as 0.
   */
  #hold(name: string, size: number, held: ReadonlyMap<string, unknown>, countMax: number, what: string): number {
    if (name === "") return 0;
    const { preparedBytesMax } = this.#limits;
    if (held.size - Number(held.has("")) >= countMax)
      throw new LimitError(`a session can have at most ${countMax} ${what}`);
    if (this.#size + size > preparedBytesMax)
      throw new LimitError(
        `the prepared statements and portals of a session can have at most ${preparedBytesMax} bytes`,
      );
    this.#size += size;
    return size;
  }
}
