/**
 * Reads and restores the SQLite databases on a program's disk. They are compared by their rows, and restored by
 * rewriting their files.
 */
import type { Collection } from "../../checkers/states/state.ts";
import { sqliteOn } from "../../runtime/guests/sqlite/databases.ts";
import { SqliteFailure } from "../../runtime/guests/sqlite/failure.ts";
import {
  canReplace,
  type Image,
  ImageReader,
  imageOf,
  replace,
  type Select,
} from "../../runtime/guests/sqlite/images.ts";
import type { FileSystem } from "../../sim/disk/file-system.ts";
import type { CatalogEntry } from "../kit/statement.ts";
import { plainValue, quotedName } from "./query.ts";
import { ROWS_MAX, type Snapshot, type Store, type StoreContext, StoreError, valueIn } from "../store.ts";
import { CATALOG_QUERY } from "./statement.ts";

type Database = { readonly image: Image; readonly state: readonly Collection[] };
type Databases = Snapshot & { readonly databases: ReadonlyMap<string, Database> };

const NO_IMAGE: Image = new Map();
/** A query that lists the program's tables, without the shadow tables in which a full-text index stores its data. */
const TABLES = `SELECT name, type FROM pragma_table_list WHERE schema = 'main' AND type IN ('table', 'virtual')
  AND name NOT LIKE 'sqlite!_%' ESCAPE '!' ORDER BY name`;

export class SqliteStore implements Store<Databases> {
  readonly #context: StoreContext;
  readonly #system: FileSystem;
  readonly #suffix: string;
  readonly #latest: Map<string, Database> = new Map();
  /** For each table, whether it had too many rows to compare when it was first seen. */
  readonly #isLarge: Map<string, boolean> = new Map();
  #reader: ImageReader | undefined;

  /** `suffix` is appended to the name of each of this store's collections. */
  constructor(context: StoreContext, system: FileSystem, suffix: string) {
    this.#context = context;
    this.#system = system;
    this.#suffix = suffix;
  }

  async read(): Promise<Databases> {
    const { files, databases: running } = sqliteOn(this.#system);
    if ([...(running?.connections ?? [])].some(({ path }) => path === ""))
      this.#context.onGap("SQLite", "a database in memory is neither compared nor restored");
    for (const [i, file] of [...files].entries()) {
      const image = imageOf(this.#system, file);
      if (isSame(image, this.#latest.get(file)?.image)) continue;
      const suffix = `${i === 0 ? "" : ` in ${file}`}${this.#suffix}`;
      this.#reader ??= new ImageReader(this.#context.host);
      try {
        const state = this.#reader.read(file, image, (select) => this.#collectionsOf(select, suffix));
        this.#latest.set(file, { image, state });
      } catch (error) {
        if (!(error instanceof SqliteFailure)) throw error;
        throw new StoreError(`The SQLite database ${file} cannot be read: ${error.message}.`);
      }
    }
    return { databases: new Map(this.#latest), state: [...this.#latest.values()].flatMap(({ state }) => state) };
  }

  async catalog(): Promise<readonly CatalogEntry[]> {
    return [...this.#latest].flatMap(([file, { image }]) =>
      this.#reader!.read(file, image, (select) => select(CATALOG_QUERY).rows.map((row) => row.map(String))),
    );
  }

  needsBoot(wanted: Databases, now: Databases): boolean {
    const running = sqliteOn(this.#system).databases;
    return running !== null && stale(wanted, now).some(([file, ...images]) => !canReplace(running, file, ...images));
  }

  async restore(wanted: Databases, now: Databases): Promise<void> {
    for (const [file, image] of stale(wanted, now))
      replace(this.#system, file, image, sqliteOn(this.#system).databases);
  }

  #collectionsOf(select: Select, suffix: string): Collection[] {
    return select(TABLES).rows.flatMap(([table, kind]): Collection[] => {
      const word = String(table);
      const name = `${table}${suffix}`;
      const quoted = quotedName(String(table));
      if (kind === "virtual" && !isReadable(select, quoted)) {
        this.#context.onGap(name, `the virtual table cannot be read, and is not compared`);
        return [];
      }
      if (!this.#isLarge.has(name))
        this.#isLarge.set(name, Number(select(`SELECT count(*) FROM ${quoted}`).rows[0]![0]) > ROWS_MAX);
      if (this.#isLarge.get(name)) {
        this.#context.onGap(name, `the table has more than ${ROWS_MAX} rows, and is not compared`);
        return [];
      }
      // `table_info` omits generated columns, which is intended: they may call a function that only the program
      // defines.
      const columns = select(`PRAGMA table_info(${quoted})`).rows.map(([, field, type, , , place]) => ({
        field: String(field),
        isInteger: /^integer$/i.test(String(type)),
        isKey: place !== 0n,
      }));
      const key = columns.filter(({ isKey }) => isKey);
      const references = select(`PRAGMA foreign_key_list(${quoted})`).rows.map(([, , target, from, to]) => [
        from,
        [`${target}${suffix}`, to ?? "id"],
      ]);
      const rows = select(`SELECT ${columns.map(({ field }) => quotedName(field))} FROM ${quoted}`).rows.map((values) =>
        Object.fromEntries(
          values.map((value, i) => [columns[i]!.field, typeof value === "string" ? valueIn(value) : plainValue(value)]),
        ),
      );
      const counter = key.length === 1 && key[0]!.isInteger ? { counter: key[0]!.field } : {};
      return [
        {
          name,
          word,
          rows,
          key: key.map(({ field }) => field),
          references: Object.fromEntries(references),
          ...counter,
        },
      ];
    });
  }
}

/** True if a virtual table can be queried. That fails if its module or tokenizer exists only in the program. */
function isReadable(select: Select, quoted: string): boolean {
  try {
    select(`SELECT * FROM ${quoted}`, 1);
    return true;
  } catch (error) {
    if (error instanceof SqliteFailure) return false;
    throw error;
  }
}

/** Returns each database file that differs between two snapshots, with its wanted and its current contents. */
function stale(wanted: Databases, now: Databases): [string, Image, Image][] {
  return [...now.databases]
    .map(([file, { image }]): [string, Image, Image] => [file, wanted.databases.get(file)?.image ?? NO_IMAGE, image])
    .filter(([, one, other]) => !isSame(one, other));
}

function isSame(one: Image, other: Image | undefined): boolean {
  return one.size === other?.size && [...one].every(([path, bytes]) => other.get(path)?.equals(bytes));
}
