/** Runs the queries of invariants on MongoDB, and derives the server's login flags from the programs' environments. */
import { unescape as percentDecoded } from "node:querystring";
import type { Address, Host } from "../../sim/host.ts";
import { at, type Document, document, documentsIn, numberOf, type Value } from "./bson.ts";
import { bsonOf, jsonOf } from "./json.ts";
import { isOk, lengthOf, MAIN_DATABASE, message, parse } from "./wire.ts";
import type { Variables } from "../kind.ts";
import { exchange } from "../kit/exchange.ts";
import { type MongodbQuery, ROWS_MAX, type Row, type Selected } from "../query.ts";

const URL_START = /^mongodb(?:\+srv)?:\/\//;

/**
 * Returns `--password` and `--replSet` flags for the passwords and replica set names found in the programs' environment
 * variables.
 */
export function loginFlags(environments: readonly Variables[]): string[] {
  const variables = environments.flatMap((env) => Object.entries(env));
  const flags = variables.flatMap(([name, value]) => {
    if (!URL_START.test(value)) {
      if (/REPLICA_?SET/i.test(name) && value !== "") return [`--replSet=${value}`];
      return /PASS|PWD/i.test(name) ? [`--password=${value}`] : [];
    }
    const [password, set] = [/\/\/[^:/]*:([^/]*)@/, /[?&]replicaSet=([^&]+)/i].map((each) => each.exec(value)?.[1]);
    return [
      ...(password === undefined ? [] : [`--password=${percentDecoded(password)}`]),
      ...(set === undefined ? [] : [`--replSet=${percentDecoded(set)}`]),
    ];
  });
  return [...new Set(flags)];
}

/** Runs the query of an invariant. In the result, `seen` is the total number of documents in the queried collection. */
export async function selectOnMongodb(
  host: Host,
  server: Address,
  { collection, filter = {}, pipeline = [] }: MongodbQuery,
  $db: string = MAIN_DATABASE,
): Promise<Selected> {
  const ask = (stages: Value[]): Promise<Document> => {
    const command = { aggregate: collection, pipeline: stages, cursor: document({ batchSize: ROWS_MAX + 2 }), $db };
    return exchange(host, server, message(document(command)), replyIn);
  };
  const found = await ask(bsonOf([{ $match: filter }, ...pipeline, { $limit: ROWS_MAX + 1 }]) as Value[]);
  if (!isOk(found)) return { error: String(found.get("errmsg")) };
  if (numberOf(at(found, "cursor", "id")) !== 0) return { error: "its result is larger than 16 MiB." };
  const [total] = documentsIn(at(await ask([document({ $count: "n" })]), "cursor", "firstBatch"));
  const rows = documentsIn(at(found, "cursor", "firstBatch")).map((each) => jsonOf(each) as Row);
  return { rows, seen: total === undefined ? 0 : numberOf(total.get("n")) };
}

/** Parses the body of a MongoDB reply. Returns undefined while the reply is incomplete. */
export function replyIn(received: Buffer, levels?: number): Document | undefined {
  const length = lengthOf(received);
  return length === undefined ? undefined : parse(received.subarray(0, length), levels).body;
}
