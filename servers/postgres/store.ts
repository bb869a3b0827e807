/** Reads and restores all databases of a Postgres server. Only the installed server can have more than one. */
import { engineOf } from "./engine.ts";
import { uniquelyNamed } from "../../checkers/states/state.ts";
import type { ServerNode } from "../kind.ts";
import type { CatalogEntry } from "../kit/statement.ts";
import { type Counts, type Snapshot, type Store, type StoreContext, StoreError } from "../store.ts";
import { Database, EMPTY, literal, quoted, type Tables } from "./database.ts";
import { CREATED_AT_LOGIN, OWN_DATABASE } from "./real/catalog.ts";
import { CATALOG_QUERY, ENGINE_CATALOG_QUERY } from "./statement.ts";

type Listed = { readonly name: string; readonly isImplicit: boolean; readonly isCurrent: boolean };
/** A snapshot of all databases. They are keyed by object id, because a program's first login renames a database. */
type Databases = Snapshot & { readonly databases: ReadonlyMap<string, Listed & { readonly tables: Tables }> };

const DATABASES = `SELECT oid, datname, shobj_description(oid, 'pg_database'), datname = current_database()
  FROM pg_database WHERE datallowconn AND datname NOT IN ('template1', '${OWN_DATABASE}') ORDER BY 4 DESC, 2`;
const SEQUENCES = `SELECT format('%I.%I', schemaname, sequencename), increment_by FROM pg_sequences
  WHERE increment_by > 0 AND NOT cycle AND schemaname !~ '^pg_'`;
const ADVISORY = "SELECT objid FROM pg_locks WHERE locktype = 'advisory' AND granted ORDER BY 1";

export class PostgresStore implements Store<Databases> {
  readonly #context: StoreContext;
  readonly #node: ServerNode;
  readonly #isInstalled: boolean;
  /** The server's default database, to which a login without a database name connects. */
  readonly #current: Database;
  readonly #others: Map<string, Database> = new Map();
  readonly #owners: Map<string, string> = new Map();
  #listed: readonly Listed[] = [];

  constructor(context: StoreContext, node: ServerNode) {
    this.#context = context;
    this.#node = node;
    this.#isInstalled = engineOf(node.definition) === "installed";
    this.#current = new Database(context, node, null);
  }

  async read(): Promise<Databases | null> {
    if (!this.#isInstalled && this.#context.hasOpenTransaction()) return null;
    const databases = new Map<string, Listed & { readonly tables: Tables }>();
    const [all] = this.#isInstalled ? await this.#current.rows([DATABASES]) : [[["", "", null, "t"]]];
    // If there are several databases, pin the current one by name, because the server's default may change after a
    // restart.
    if (all!.length > 1) this.#current.name = all![0]![1]!;
    for (const [id, name, comment, isCurrent] of all!) {
      const listed = { name: name!, isImplicit: comment === CREATED_AT_LOGIN, isCurrent: isCurrent === "t" };
      const tables = await this.#use(listed, (database) => database.read());
      if (tables === null) return null;
      databases.set(id!, { ...listed, tables });
    }
    this.#listed = [...databases.values()];
    const state = [...databases.values()].flatMap(({ name, isCurrent, tables }) =>
      uniquelyNamed(tables.state, isCurrent ? "the main database" : name, this.#owners),
    );
    return { databases, state };
  }

  /**
   * True if the set of databases or schema objects has changed. The programs must then be restarted, because they may
   * remember having created a table.
   */
  needsBoot(wanted: Databases, now: Databases): boolean {
    const schemaOf = ({ databases }: Databases): string =>
      [...databases].flatMap(([id, { isImplicit, tables }]) => [...(isImplicit ? [] : [id]), ...tables.objects]).join();
    return schemaOf(wanted) !== schemaOf(now);
  }

  async restore(wanted: Databases, now: Databases): Promise<void> {
    for (const [id, { name }] of wanted.databases)
      if (!now.databases.has(id) && ![...now.databases.values()].some((each) => each.name === name))
        throw new StoreError(`The database ${name} was dropped, and cannot be restored.`);
    for (const [id, is] of now.databases) {
      const was = wanted.databases.get(id) ?? [...wanted.databases.values()].find(({ name }) => name === is.name);
      if (was !== undefined || is.isImplicit || is.isCurrent)
        await this.#use(is, (database) => database.restore(was?.tables ?? EMPTY, is.tables));
      else await this.#current.rows([`DROP DATABASE ${quoted(is.name)}`]);
    }
  }

  async catalog(): Promise<readonly CatalogEntry[]> {
    const query = engineOf(this.#node.definition) === "seedbed" ? ENGINE_CATALOG_QUERY : CATALOG_QUERY;
    const entries: CatalogEntry[][] = [];
    for (const each of this.#listed) entries.push(...(await this.#use(each, (database) => database.rows([query]))));
    return entries.flat();
  }

  async counters(): Promise<Counts> {
    const all = (await this.#current.rows([SEQUENCES]))[0]!;
    const nexts = await this.#current.rows(
      all.map(([name, by]) => `SELECT last_value + is_called::int * ${by} FROM ${name}`),
    );
    return new Map(all.map(([name], i) => [name!, BigInt(nexts[i]![0]![0]!)]));
  }

  async setCounters(counts: Counts): Promise<void> {
    await this.#current.rows([...counts].map(([name, next]) => `SELECT setval(${literal(name)}, ${next}, false)`));
  }

  async locks(): Promise<readonly string[]> {
    const [held] = this.#isInstalled ? await this.#current.rows([ADVISORY]) : [[]];
    return held!.map(([key]) => `the advisory lock ${key}`);
  }

  async #use<T>({ name, isCurrent }: Listed, work: (database: Database) => Promise<T>): Promise<T> {
    if (isCurrent) return work(this.#current);
    if (!this.#others.has(name)) this.#others.set(name, new Database(this.#context, this.#node, name));
    const result = await work(this.#others.get(name)!);
    // Close the connection, because an open one would prevent programs from dropping or copying their database.
    if (name !== "postgres") await this.#others.get(name)!.close();
    return result;
  }
}
