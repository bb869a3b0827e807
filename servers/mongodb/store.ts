/**
 * Reads and restores the collections of a MongoDB server. A field that holds another document's ObjectId is treated as
 * a foreign key.
 */
import type { Collection, Row } from "../../checkers/states/state.ts";
import type { CatalogEntry } from "../kit/statement.ts";
import { type Document, decode, document, isRaw, type Raw, TYPE, type Value } from "./bson.ts";
import { jsonOf } from "./json.ts";
import { DUMP, message, RESTORE } from "./wire.ts";
import type { ServerNode } from "../kind.ts";
import { replyIn } from "./query.ts";
import { PersistentConnection } from "../kit/persistent-connection.ts";
import type { Snapshot, Store, StoreContext } from "../store.ts";

/** A snapshot of one collection. `dumped` is the server's description of it, with the documents still encoded. */
type Contents = { readonly dumped: Document; readonly documents: readonly Raw[]; readonly collection: Collection };
/** A snapshot of all collections. `contents` is keyed by "database.collection". */
type Collections = Snapshot & { readonly contents: ReadonlyMap<string, Contents> };
type References = { [field: string]: readonly [collection: string, field: string] };

/**
 * Collections with more documents than this are assumed to hold reference data, and are neither compared nor restored.
 * Reading them in every episode would take most of the time.
 */
const DOCUMENTS_MAX = 5_000;
/** Decoding depth of a dump: the reply, its list of collections, each collection, and its list of documents. */
const LEVELS = 4;

export class MongodbStore implements Store<Collections> {
  readonly #connection: PersistentConnection;
  readonly #context: StoreContext;
  /**
   * The name and foreign keys of each collection, by path. All snapshots share these objects, so that ids are compared
   * in the same way regardless of when a snapshot was read.
   */
  readonly #known: Map<string, { readonly name: string; readonly references: References }> = new Map();
  readonly #lasting: WeakSet<Row> = new WeakSet();
  #tooLarge: string[] | null = null;
  #last: Collections["contents"] = new Map();

  constructor(context: StoreContext, { address }: ServerNode) {
    this.#connection = new PersistentConnection(context.host, address);
    this.#context = context;
  }

  async read(): Promise<Collections> {
    const limit = this.#tooLarge === null ? DOCUMENTS_MAX + 1 : 0;
    const reply = await this.#ask(document({ [DUMP]: 1, limit, except: this.#tooLarge ?? [] }));
    const all = reply.get("collections") as Document[];
    if (this.#tooLarge === null) {
      this.#tooLarge = all.filter((each) => (each.get("documents") as Raw[]).length === limit).map(pathOf);
      for (const path of this.#tooLarge)
        this.#context.onGap(
          path,
          `the collection has more than ${DOCUMENTS_MAX} documents, and is neither compared nor restored`,
        );
    }
    const kept = all.filter((each) => !this.#tooLarge!.includes(pathOf(each)));
    const contents = new Map(kept.map((each) => [pathOf(each), this.#contentsOf(each)]));
    for (const [path, each] of contents) if (each !== this.#last.get(path)) this.#findReferences(path, each, contents);
    this.#last = contents;
    return { contents, state: [...contents.values()].map(({ collection }) => collection) };
  }

  /**
   * Restores the snapshot `wanted`. A collection created since then is emptied but not dropped, because the program
   * will not create its indexes again.
   */
  async restore(wanted: Collections, now: Collections): Promise<void> {
    const changes = [...new Map([...now.contents, ...wanted.contents])].flatMap(([path, { dumped }]) => {
      const was = wanted.contents.get(path)?.documents ?? [];
      const is = now.contents.get(path)?.documents ?? [];
      if (!now.contents.has(path)) return [dumped];
      // Reinsert all documents from the first difference on, so that their natural order is restored too.
      const same = sharedStart(was, is);
      if (same === was.length && same === is.length) return [];
      const removed = is.slice(same).map(({ bytes }) => decode(bytes, 1).get("_id")!);
      return [new Map([...dumped, ["removed", removed], ["documents", was.slice(same)]])];
    });
    // The restore command may be sent even without changes, because it also aborts the transactions that killed
    // programs left open.
    if (changes.length > 0 || !this.#context.hasOpenTransaction()) await this.#ask(document({ [RESTORE]: changes }));
    this.#last = wanted.contents;
  }

  async catalog(): Promise<readonly CatalogEntry[]> {
    return [...this.#last.values()].map(({ dumped }) => [
      (dumped.get("options") as Document).has("viewOn") ? "opaque" : "table",
      dumped.get("name") as string,
    ]);
  }

  #contentsOf(dumped: Document): Contents {
    const path = pathOf(dumped);
    const word = dumped.get("name") as string;
    const documents = dumped.get("documents") as Raw[];
    const last = this.#last.get(path);
    const same = sharedStart(last?.documents ?? [], documents);
    if (same === documents.length && same === last?.documents.length) return last;
    const isTaken = [...this.#known.values()].some(({ name }) => name === word);
    if (!this.#known.has(path)) this.#known.set(path, { name: isTaken ? path : word, references: Object.create(null) });
    const rows = documents.map((each, i) => (i < same ? last!.collection.rows[i]! : (jsonOf(each) as Row)));
    const expiring = (jsonOf(dumped.get("indexes")!) as Row[])
      .filter((index) => "expireAfterSeconds" in index && !("partialFilterExpression" in index))
      .map((index) => Object.keys(index["key"] as Row)[0]!.split("."));
    const isExpiring = expiring.length > 0;
    const lasting = this.#lasting;
    for (const [i, { bytes }] of isExpiring ? documents.entries() : [])
      if (!expiring.some((field) => hasDate(decode(bytes), field))) lasting.add(rows[i]!);
    return {
      dumped,
      documents,
      collection: { ...this.#known.get(path)!, word, key: ["_id"], rows, isExpiring, lasting },
    };
  }

  #findReferences(path: string, { documents }: Contents, all: Collections["contents"]): void {
    const { references } = this.#known.get(path)!;
    const latest = documents.at(-1);
    for (const [field, value] of latest === undefined ? [] : decode(latest.bytes, 1)) {
      if (field === "_id" || field in references || !isRaw(value) || value.type !== TYPE.objectId) continue;
      const id = jsonOf(value);
      const target = [...all.values()].find(({ collection }) => collection.rows.some((row) => row["_id"] === id));
      if (target !== undefined) references[field] = [target.collection.name, "_id"];
    }
  }

  /**
   * Sends one of Seedbed's own commands. The reply needs no error check, because the server stops the run if the
   * command fails.
   */
  #ask(command: Document): Promise<Document> {
    return this.#connection.ask(message(command), (received) => replyIn(received, LEVELS));
  }
}

function hasDate(value: Value | undefined, path: readonly string[]): boolean {
  if (Array.isArray(value)) return value.some((each) => hasDate(each, path));
  if (path.length > 0) return value instanceof Map && hasDate(value.get(path[0]!), path.slice(1));
  return isRaw(value) && value.type === TYPE.date;
}

function pathOf(dumped: Document): string {
  return `${dumped.get("database")}.${dumped.get("name")}`;
}

function sharedStart(one: readonly Raw[], other: readonly Raw[]): number {
  const differing = one.findIndex(({ bytes }, i) => other[i]?.bytes.equals(bytes) !== true);
  return differing < 0 ? one.length : differing;
}
