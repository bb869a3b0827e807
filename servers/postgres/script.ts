/** The `.sql` files of a setup, as `psql` and the application's user would run them on an installed Postgres. */
import { encoded, message } from "./wire.ts";
import type { Login } from "./query.ts";

type Variables = { readonly [name: string]: string };

/** `pg_dump` brackets its output with these commands of `psql`. */
const RESTRICTION = /^\\(?:un)?restrict .*$/gm;
/** The statements that need a query of their own, where they begin a line. The second group has the rows of a COPY. */
const ALONE =
  /^(COPY .* FROM stdin;)\r?\n([\s\S]*?)^\\\.\r?$|^[ \t]*((?:CREATE (?:UNIQUE )?INDEX|DROP INDEX|REINDEX \w+) CONCURRENTLY\b[^;]*;|(?:VACUUM|CREATE DATABASE)\b[^;]*;)/gim;

/** For each query, its messages. */
export function queriesOf(script: string): Buffer[] {
  const text = encoded(script.replace(RESTRICTION, ""));
  const queries: Buffer[] = [];
  let from = 0;
  for (const { 0: whole, 1: copy, 2: rows, 3: alone, index } of text.matchAll(ALONE)) {
    const data = copy === undefined ? [] : [message("d", Buffer.from(rows!, "latin1")), message("c")];
    queries.push(message("Q", text.slice(from, index)), Buffer.concat([message("Q", copy ?? alone!), ...data]));
    from = index + whole.length;
  }
  return [...queries, message("Q", text.slice(from))];
}

/** The user and database in a program's variables, except those that the scripts create themselves. */
export function loginOf(env: Variables, scripts: readonly string[]): Login {
  const url = Object.values(env).find((value) => /^postgres(?:ql)?:\/\//.test(value)) ?? "";
  const [, inUrl, path] = /\/\/(?:([\w.-]+)(?::[^@]*)?@)?[^/]*(?:\/([\w.-]+))?/.exec(url) ?? [];
  const setting = (pattern: RegExp): string | undefined =>
    Object.entries(env).find(([name]) => pattern.test(name))?.[1];
  const user = inUrl ?? setting(/^(?:PG|POSTGRES|DB|DATABASE)_?USER(?:NAME)?$/);
  const database = path ?? setting(/^(?:PG|POSTGRES|DB|DATABASE)_?(?:DATABASE|DB|NAME)$/);
  const created = scripts.flatMap((script) => [...script.matchAll(/\bCREATE\s+(ROLE|USER|DATABASE)\s+"?([\w.-]+)/gi)]);
  const isCreated = (kind: RegExp, name: string): boolean =>
    created.some((each) => kind.test(each[1]!) && each[2] === name);
  return {
    ...(user && !isCreated(/role|user/i, user) ? { user } : {}),
    ...(database && !isCreated(/database/i, database) ? { database } : {}),
  };
}
