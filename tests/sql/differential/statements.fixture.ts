/**
 * The endless stream of statements for one connection. It consists of episodes that create, use and drop their tables.
 * Each `yield` receives Postgres's outcome, from which the generator learns the schema and the keys that exist.
 */
import { Random } from "../../../sim/random.ts";
import {
  addColumn,
  addConstraint,
  type Change,
  createIndex,
  createTable,
  dropIndex,
  dropTable,
  truncate,
} from "./definitions.fixture.ts";
import { Draft, type Statement, type Table } from "./draft.fixture.ts";
import { illTyped } from "./expressions.fixture.ts";
import { invalidInput, mistake } from "./mistakes.fixture.ts";
import type { Outcome } from "./outcomes.fixture.ts";
import * as queries from "./queries.fixture.ts";
import * as writes from "./writes.fixture.ts";

type Steps<T = void> = Generator<Statement, T, Outcome>;

function weighted<T>(entries: readonly (readonly [weight: number, T])[]): T[] {
  return entries.flatMap(([weight, item]) => Array<T>(weight).fill(item));
}

/** A statement's kind is the name of the function that makes it. */
const USES = weighted<(draft: Draft) => string>([
  [10, queries.selectRows],
  [10, queries.selectJoin],
  [10, queries.selectGroups],
  [14, queries.selectConstant],
  [5, queries.selectByKey],
  [2, queries.selectDistinct],
  [1, queries.selectDistinctOn],
  [1, queries.selectCombined],
  [2, queries.selectWith],
  [2, queries.selectLocking],
  [10, writes.insert],
  [6, writes.upsert],
  [2, writes.insertSelect],
  [6, writes.updateByKey],
  [3, writes.updateMany],
  [3, writes.deleteRows],
  [1, writes.claim],
  [4, mistake],
  [1, invalidInput],
]);
const CHANGES = weighted<(draft: Draft, name: string) => Change>([
  [4, createIndex],
  [3, addColumn],
  [1, addConstraint],
  [1, dropIndex],
  [1, createTable],
  [1, dropTable],
  [1, truncate],
]);
const BEGINS =
  "BEGIN|BEGIN|BEGIN|START TRANSACTION|BEGIN ISOLATION LEVEL REPEATABLE READ|BEGIN ISOLATION LEVEL SERIALIZABLE";
const SESSION =
  "SELECT pg_try_advisory_lock(1), pg_advisory_unlock(1), pg_advisory_unlock(2)|SELECT pg_advisory_xact_lock(3, 4)|" +
  "SET application_name = 'one'|SET LOCAL application_name TO two|RESET application_name|SHOW application_name|" +
  "SET statement_timeout = '10min'|SET statement_timeout TO 0|SHOW statement_timeout|SHOW transaction_isolation|SHOW TimeZone";

class Episode {
  readonly #random: Random;
  #tables: readonly Table[] = [];
  #names = 0;

  constructor(random: Random) {
    this.#random = random;
  }

  *run(): Steps {
    for (let i = 0; i < 3 || this.#tables.length < 2; i++) yield* this.#change(createTable);
    for (let i = this.#random.below(4); i > 0; i--) yield* this.#change(createIndex);
    for (const table of this.#tables) {
      for (let i = 0; i < 7; i++) yield* this.#use((draft) => writes.insert(draft, table), "insert");
      yield* this.#read(table);
    }
    for (let i = 0; i < 140; i++) {
      const draft = this.#draft();
      if (draft.chance(5)) yield* this.#transaction();
      else if (draft.chance(6)) yield draft.finish("illTyped", `SELECT ${illTyped(draft)}`);
      else yield* this.#step();
    }
    for (const table of this.#tables) yield* this.#read(table);
    yield* this.#send("dropTable", `DROP TABLE ${this.#tables.map(({ name }) => name).join(", ")}`);
  }

  #draft(mayHaveParameters: boolean = true): Draft {
    return new Draft(this.#random, this.#tables, mayHaveParameters);
  }

  *#send(kind: string, alternatives: string): Steps<boolean> {
    const draft = this.#draft();
    return (yield draft.finish(kind, draft.oneOf(alternatives))).error === undefined;
  }

  /** Compares a whole table. */
  *#read(table: Table): Steps<boolean> {
    const { rows, error } = yield this.#draft().finish("selectAll", `SELECT * FROM ${table.name}`);
    table.ids.splice(0, Infinity, ...(rows ?? []).map((row) => row[0]!).sort());
    return error === undefined;
  }

  *#use(make: (draft: Draft) => string, kind: string = make.name): Steps<boolean> {
    const draft = this.#draft();
    return (yield draft.finish(kind, make(draft))).error === undefined;
  }

  *#change(make: (draft: Draft, name: string) => Change): Steps<boolean> {
    const draft = this.#draft(false);
    const { sql, tables } = make(draft, `${make === createTable ? "t" : "n"}${++this.#names}`);
    const { error } = yield draft.finish(make.name, sql);
    if (error === undefined) this.#tables = tables;
    return error === undefined;
  }

  *#step(): Steps<boolean> {
    const roll = this.#random.below(100);
    if (roll < 4) return yield* this.#change(this.#random.pick(CHANGES));
    if (roll < 7) return yield* this.#read(this.#random.pick(this.#tables));
    if (roll < 9) return yield* this.#send("session", SESSION);
    return yield* this.#use(this.#random.pick(USES));
  }

  *#transaction(): Steps {
    const draft = this.#draft();
    const atStart = this.#tables;
    const savepoints: { name: string; tables: readonly Table[] }[] = [];
    let isHealthy = yield* this.#send("transaction", draft.chance(5) ? "BEGIN READ ONLY" : BEGINS);
    for (let steps = this.#random.between(2, 14); steps > 0; steps--) {
      const name = savepoints.length > 0 ? draft.pick(savepoints).name : null;
      const at = savepoints.findLastIndex((savepoint) => savepoint.name === name);
      if (name !== null && draft.chance(isHealthy ? 15 : 85)) {
        isHealthy = yield* this.#send("savepoint", `ROLLBACK TO SAVEPOINT ${name}|ROLLBACK TO ${name}`);
        this.#tables = savepoints[at]!.tables;
        savepoints.length = at + 1;
      } else if (!isHealthy && draft.chance(75)) {
        break;
      } else if (name !== null && draft.chance(8)) {
        if (yield* this.#send("savepoint", `RELEASE SAVEPOINT ${name}|RELEASE ${name}`)) savepoints.length = at;
      } else if (draft.chance(20)) {
        const added = draft.oneOf("a|b|c");
        if (yield* this.#send("savepoint", `SAVEPOINT ${added}`))
          savepoints.push({ name: added, tables: this.#tables });
      } else {
        isHealthy = yield* draft.chance(35) ? this.#use(draft.pick([writes.insert, writes.updateByKey])) : this.#step();
      }
    }
    const { tag } = yield draft.finish("transaction", draft.oneOf("COMMIT|COMMIT|END|ROLLBACK"));
    if (tag !== "COMMIT") this.#tables = atStart;
  }
}

export function* statements(seed: string): Steps<never> {
  for (let episode = 0; ; episode++) yield* new Episode(new Random(seed, `episode ${episode}`)).run();
}
