/** The statement of a request as a trace shows it. That text may be cut, so this is for reports and never for a verdict. */
import { httpStatement } from "./http/decoder.ts";
import { HOUSEKEEPING, type Statement } from "./kit/statement.ts";
import { mongodbStatement } from "./mongodb/statement.ts";
import { mysqlStatement } from "./mysql/statement.ts";
import { CONNECT, PREPARE } from "./postgres/decoder.ts";
import { redisStatement } from "./redis/statement.ts";
import { sqliteStatement } from "./sqlite/statement.ts";

export function shownStatement(protocol: string, text: string): Statement {
  if ([CONNECT, PREPARE, "PING"].includes(text)) return HOUSEKEEPING;
  const [name = "", subject = ""] = text.split(" ", 2);
  if (protocol === "http") return httpStatement(name);
  if (protocol === "mongodb") return mongodbStatement(new Map([[name, subject]]));
  if (protocol === "mysql") return mysqlStatement(text);
  // The parser of Postgres rejects a cut text, and SQLite's tokens are near enough.
  if (protocol !== "redis") return sqliteStatement(text);
  // The results of a transaction are in the reply to EXEC.
  const statement = redisStatement([name]);
  return statement.role === "housekeeping" ? statement : { ...statement, role: "data" };
}
