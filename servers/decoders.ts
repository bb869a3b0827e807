/** The decoders of the wire protocols, by the name of their folder. `npm run layers` adds new decoders to this list. */
import type { Decoder, Shown } from "./kit/reader.ts";
import { shownSql } from "./kit/shown-sql.ts";
import { sqliteStatement } from "./sqlite/statement.ts";
import { DECODER as http } from "./http/decoder.ts";
import { DECODER as mongodb } from "./mongodb/decoder.ts";
import { DECODER as mysql } from "./mysql/decoder.ts";
import { DECODER as postgres } from "./postgres/decoder.ts";
import { DECODER as redis } from "./redis/decoder.ts";
import { DECODER as rabbitmq } from "./rabbitmq/decoder.ts";

export const DECODERS: { readonly [protocol: string]: Decoder } = {
  http,
  mongodb,
  mysql,
  postgres,
  redis,
  rabbitmq,
};

/**
 * Returns the rules by which reports interpret a protocol's requests in a trace. SQLite is the fallback: it has no
 * decoder, and logs its statements itself.
 */
export function shownOf(protocol: string): Shown {
  return DECODERS[protocol]?.shown ?? shownSql(sqliteStatement);
}
