/** The prepared statements and portals of one session. The name "" is replaced by each new use. */
import { LimitError, SqlError } from "../errors.ts";
import type { ResultColumn, Row } from "../execution.ts";
import type { SqlLimits } from "../limits.ts";
import type { SqlType } from "../types/index.ts";
import type { Run } from "./run.ts";
import type { Compiled, Statement } from "./statements.ts";

export type Prepared = {
  /** Null for an empty query. */
  readonly statement: Statement | null;
  readonly parameterTypes: readonly SqlType[];
  readonly columns: readonly ResultColumn[] | null;
  /** Null unless it is a query or a write. */
  compiled: Compiled | null;
};

export type Portal = {
  readonly prepared: Prepared;
  readonly parameters: Row;
  /** For each column; false if absent. */
  readonly isBinary: readonly boolean[];
  /** Null until its first Execute. */
  run: Run | null;
};

export function checkParameterCount({ parameterTypes: { length } }: Prepared, name: string, count: number): void {
  if (count === length) return;
  const message = `bind message supplies ${count} parameters, but prepared statement "${name}" requires ${length}`;
  throw new SqlError("08P01", message);
}

export class Portals {
  /** How many portals have been bound. */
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

  /** `bytes` is the size of its parameters. */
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

  /** A cursor holds nothing but memory, so it is only forgotten. */
  close(name: string): void {
    this.#size -= this.#portals.get(name)?.size ?? 0;
    this.#portals.delete(name);
  }

  /** Closes those that were bound after `bound` had this value. */
  closeAfter(bound: number): void {
    for (const [name, { number }] of this.#portals) if (number > bound) this.close(name);
  }

  /** Returns what it has counted. The unnamed statement and portal are always allowed. */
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
