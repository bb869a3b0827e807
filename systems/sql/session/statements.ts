/**
 * Parses SQL text, enforces the limits on its size and depth, and caches recent statements for all sessions of a front
 * end.
 */
import type { Node, ParamRef, RawStmt } from "libpg-query";
import { bytesOfText, textOfBytes } from "../../kit/byte-string.ts";
import { utf8Length } from "../../kit/text.ts";
import type { RelationName } from "../catalog/definition.ts";
import type { TableUse } from "../catalog/open-tables.ts";
import type { Table } from "../catalog/table.ts";
import { ddlTagOf } from "../ddl/index.ts";
import { LimitError, UnsupportedError } from "../errors.ts";
import type { SqlLimits } from "../limits.ts";
import type { Plan } from "../plan.ts";
import { kindOf } from "../syntax.ts";
import type { SqlType } from "../types/index.ts";
import { type Command, commandOf } from "./commands.ts";

/** Parses SQL text into Postgres parse trees, one per statement. Throws SqlError for invalid SQL. */
export type Parse = (sql: string) => readonly RawStmt[];

/**
 * A plan with the tables, enum types and time zone for which it was made. The plan is valid only while those are
 * unchanged.
 */
export type Compiled = {
  readonly plan: Plan;
  readonly tables: readonly (Table | null)[];
  readonly enums?: readonly (SqlType | null)[];
  readonly zoneUs?: number;
  readonly declared: string;
};

export type Statement = {
  readonly sql: string;
  /** The complete SQL text that the client sent, which may contain other statements too. */
  readonly source: string;
  readonly node: Node;
  /**
   * The session command, such as BEGIN or SET, or null. If `ddlTag` is null too, the statement is a query, a write, or
   * unsupported.
   */
  readonly command: Command | null;
  readonly ddlTag: string | null;
  /** The table locks that the statement needs. Null until they are first computed. */
  uses: readonly TableUse[] | null;
  /** The enum types that the statement names. Set together with `uses`. */
  enums?: readonly RelationName[];
  /** The most recent plan for this statement, made by any session, or null if there is none yet. */
  compiled: Compiled | null;
};

/** Maximum number of parameters in a statement. The Postgres protocol counts them in 16 bits. */
const PARAMETERS_MAX = 65_535;
/**
 * Maximum total length in characters of the SQL texts in the statement cache. A text longer than CACHED_LENGTH_MAX is
 * not cached.
 */
const CACHE_LENGTH_MAX = 1 << 17;
const CACHED_LENGTH_MAX = 1 << 13;

const QUERIES: readonly string[] = ["SelectStmt", "InsertStmt", "UpdateStmt", "DeleteStmt", "CopyStmt", "ExplainStmt"];
const KEYWORDS = /(CREATE|ALTER|DROP) (OR REPLACE )?(MATERIALIZED |FOREIGN |EVENT )?\w+|\w+/;

/**
 * Throws UnsupportedError unless the statement is a SELECT, INSERT, UPDATE, DELETE, COPY or EXPLAIN. The error names
 * the statement by its first keywords.
 */
export function requireQuery({ node, sql }: Statement): void {
  if (QUERIES.includes(kindOf(node))) return;
  const [words] = KEYWORDS.exec(sql.replace(/(--.*|\/\*[\s\S]*?(\*\/|$)|\s)+/g, " ").toUpperCase()) ?? [kindOf(node)];
  if ("CreateTableAsStmt" in node) throw new UnsupportedError(`${words} AS`);
  throw new UnsupportedError("MergeStmt" in node ? "MERGE" : "RenameStmt" in node ? `${words} RENAME` : words);
}

export class Statements {
  readonly #parse: Parse;
  readonly #limits: SqlLimits;
  readonly #cache: Map<string, readonly Statement[]> = new Map();
  #length = 0;

  constructor(parse: Parse, limits: SqlLimits) {
    this.#parse = parse;
    this.#limits = limits;
  }

  of(sql: string): readonly Statement[] {
    const known = this.#cache.get(sql);
    if (known !== undefined) return known;
    const statements = sql === "" ? [] : this.#read(sql);
    if (sql.length > CACHED_LENGTH_MAX) return statements;
    this.#cache.set(sql, statements);
    this.#length += sql.length;
    for (const oldest of this.#cache.keys()) {
      if (this.#length <= CACHE_LENGTH_MAX) break;
      this.#cache.delete(oldest);
      this.#length -= oldest.length;
    }
    return statements;
  }

  #read(sql: string): Statement[] {
    const { statementBytesMax, depthMax } = this.#limits;
    if (utf8Length(sql) > statementBytesMax)
      throw new LimitError(`a statement can have at most ${statementBytesMax} bytes`);
    const parsed = this.#parse(sql);
    checkTree(parsed, depthMax);
    const bytes = parsed.length > 1 ? bytesOfText(sql) : null;
    return parsed.map(({ stmt, stmt_location: start = 0, stmt_len: length = Infinity }) => ({
      sql: bytes === null ? sql : textOfBytes(bytes.slice(start, start + length)).trim(),
      source: sql,
      node: stmt!,
      command: commandOf(stmt!),
      ddlTag: ddlTagOf(stmt!),
      uses: null,
      compiled: null,
    }));
  }
}

/**
 * Throws if a parse tree is too deep, or has too high a parameter number. The depth is limited because all later
 * processing of the tree is recursive.
 */
function checkTree(tree: object, depthLeft: number): void {
  if (depthLeft === 0) throw new LimitError("the statement is nested too deeply", "54001");
  const left = Array.isArray(tree) ? depthLeft : depthLeft - 1;
  if ("ParamRef" in tree && ((tree.ParamRef as ParamRef).number ?? 0) > PARAMETERS_MAX)
    throw new LimitError(`a statement can have at most ${PARAMETERS_MAX} parameters`);
  for (const child of Object.values(tree)) if (typeof child === "object" && child !== null) checkTree(child, left);
}
