/** Operates on all the data of Seedbed's mongod process: dumps it, loads a dump, and finds expired documents. */
import { at, type Document, date, document, numberOf, type Value } from "../bson.ts";
import { batchesOf } from "../wire.ts";
import type { Mongod } from "./mongod.ts";

/** Decoding depth of a reply to `find`: the reply, its cursor, the batch, and each document's top-level fields. */
const DOCUMENT_LEVELS = 4;
const BATCH = 100_000;

/**
 * Returns a description of each collection or view, with `database`, `name`, `options`, `indexes`, and `documents` in
 * their natural order. It reads at most `limit` documents per collection (0 means all), and none from the collections
 * in `except`.
 */
export function dump(mongod: Mongod, limit = 0, except: readonly Value[] = []): Document[] {
  return catalog(mongod).map((each) => {
    const find = each.get("name");
    const $db = each.get("database");
    const isRead = !isView(each) && !except.includes(`${$db}.${find}`);
    return each.set(
      "documents",
      isRead ? everything(mongod, { find, limit, batchSize: BATCH, $db }, DOCUMENT_LEVELS) : [],
    );
  });
}

/**
 * Loads collections in the format of `dump`. A collection with a `removed` field already exists, and the documents with
 * those ids are deleted from it first.
 */
export function load(mongod: Mongod, collections: readonly Document[]): void {
  for (const each of collections) {
    const $db = each.get("database") as string;
    const name = each.get("name")!;
    const removed = each.get("removed") as Value[];
    const indexes = (each.get("indexes") as Document[]).filter((index) => index.get("name") !== "_id_");
    mongod.mainDatabase ??= $db;
    if (removed === undefined) {
      mongod.sendOrThrow(new Map([["create", name], ...(each.get("options") as Document), ["$db", $db]]));
      if (indexes.length > 0) mongod.sendOrThrow({ createIndexes: name, indexes, $db });
    } else if (removed.length > 0) {
      const q = document({ _id: document({ $in: removed }) });
      mongod.sendOrThrow({ delete: name, deletes: [document({ q, limit: 0 })], $db });
    }
    for (const documents of batchesOf(each.get("documents") as Document[]))
      mongod.sendOrThrow({ insert: name, documents, bypassDocumentValidation: true, $db });
  }
}

/** Returns the commands that delete the documents which have expired by `nowMs` under TTL indexes. */
export function expiries(mongod: Mongod, nowMs: number): Document[] {
  return catalog(mongod).flatMap((each) =>
    (each.get("indexes") as Document[]).flatMap((index) => {
      const afterMs = numberOf(index.get("expireAfterSeconds")) * 1000;
      const [field, ...others] = (index.get("key") as Document).keys();
      if (!Number.isFinite(afterMs) || others.length > 0) return [];
      const expired: Document = new Map([[field!, document({ $lte: date(nowMs - afterMs) })]]);
      const q = document({ $and: [expired, index.get("partialFilterExpression") ?? new Map()] });
      return document({ delete: each.get("name"), deletes: [document({ q, limit: 0 })], $db: each.get("database") });
    }),
  );
}

/** Compares collections by name. They need sorting because the server lists them in the order of their random UUIDs. */
export function byName(x: Document, y: Document): number {
  return (x.get("name") as string) < (y.get("name") as string) ? -1 : 1;
}

function catalog(mongod: Mongod): Document[] {
  return mongod.databases().flatMap(($db) =>
    everything(mongod, { listCollections: 1, $db })
      .filter((each) => each.get("name") !== "system.views")
      .sort(byName)
      .map((listed) => {
        const each = document({ database: $db, name: listed.get("name"), options: listed.get("options") });
        return each.set("indexes", isView(each) ? [] : everything(mongod, { listIndexes: each.get("name"), $db }));
      }),
  );
}

function isView(collection: Document): boolean {
  return at(collection, "options", "viewOn") !== undefined;
}

function everything(
  mongod: Mongod,
  command: { readonly [name: string]: Value | undefined },
  levels?: number,
): Document[] {
  let cursor = mongod.sendOrThrow(command, levels).get("cursor");
  const batches = [at(cursor, "firstBatch") as Document[]];
  while (numberOf(at(cursor, "id")) !== 0) {
    const collection = (at(cursor, "ns") as string).replace(/^[^.]*\./, "");
    cursor = mongod.sendOrThrow({ getMore: at(cursor, "id"), collection, $db: command["$db"] }, levels).get("cursor");
    batches.push(at(cursor, "nextBatch") as Document[]);
  }
  return batches.flat();
}
