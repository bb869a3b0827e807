/** Parses statements within the limits, and remembers recent ones for all sessions of a front end. */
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

/** Postgres's parser. Throws SqlError. */
export type Parse = (sql: string) => readonly RawStmt[];

/** A plan is valid while the names in its statement refer to the same tables and types, and in one time zone. */
export type Compiled = {
  readonly plan: Plan;
  readonly tables: readonly (Table | null)[];
  readonly enums?: readonly (SqlType | null)[];
  readonly zoneUs?: number;
  readonly declared: string;
};

export type Statement = {
  readonly sql: string;
  /** The whole text, which may have other statements. */
  readonly source: string;
  readonly node: Node;
  /** A statement with neither of these is a query, a write, or unsupported. */
  readonly command: Command | null;
  readonly ddlTag: string | null;
  /** The tables to lock, once they are known. */
  uses: readonly TableUse[] | null;
  /** The enumerations that it names, once `uses` is known. */
  enums?: readonly RelationName[];
  /** The latest plan that any session has made. */
  compiled: Compiled | null;
};

/** The protocol counts them in 16 bits. */
const PARAMETERS_MAX = 65_535;
/** Characters of all remembered texts, and of one. */
const CACHE_LENGTH_MAX = 1 << 17;
const CACHED_LENGTH_MAX = 1 << 13;

const QUERIES: readonly string[] = ["SelectStmt", "InsertStmt", "UpdateStmt", "DeleteStmt", "CopyStmt", "ExplainStmt"];
const KEYWORDS = /(CREATE|ALTER|DROP) (OR REPLACE )?(MATERIALIZED |FOREIGN |EVENT )?\w+|\w+/;

/** Refuses any other statement by its first words. */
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

/** Everything that reads the tree later is recursive. */
function checkTree(tree: object, depthLeft: number): void {
  if (depthLeft === 0) throw new LimitError("the statement is nested too deeply", "54001");
  const left = Array.isArray(tree) ? depthLeft : depthLeft - 1;
  if ("ParamRef" in tree && ((tree.ParamRef as ParamRef).number ?? 0) > PARAMETERS_MAX)
    throw new LimitError(`a statement can have at most ${PARAMETERS_MAX} parameters`);
  for (const child of Object.values(tree)) if (typeof child === "object" && child !== null) checkTree(child, left);
}
