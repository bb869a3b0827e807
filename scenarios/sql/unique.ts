/**
 * The unique-key workload for SQL. Clients race for unique user names, and each name must behave as a linearizable
 * register that holds its user's token. Meanwhile other tables refer to the users through foreign keys, and only an
 * advisory lock keeps the numbers of tickets distinct.
 */
import { KV } from "../../checkers/linearizability/registers.ts";
import { linearizableAs } from "../../run/checks.ts";
import type { Outcome } from "../../run/scenario.ts";
import { type Contents, numbersOf, repeats, type Schema } from "./audit.ts";
import type { Row } from "./driver.ts";
import type { Session } from "./session.ts";
import type { SqlContext } from "./settings.ts";
import type { Transaction } from "./transaction.ts";
import type { Planned, Workload } from "./workload.ts";

type Statement = (transaction: Transaction, name: string, value: never) => Promise<Outcome>;

const FOREIGN_KEY_VIOLATION = "23503";
const UNIQUE_VIOLATION = "23505";
const TAKEN = "sql: a unique index refuses a row";
const REFERENCED = "sql: a foreign key refuses a change";
const OK: Outcome = { type: "ok" };
const MISSING_USER: Row = { id: "0", name: "nobody" };
const INSERT = "INSERT INTO users (name, token) VALUES ($1, $2)";

function problems({ users, posts, pins, tickets }: Contents): string[] {
  const keys = users!.flatMap(({ id, name }) => [id, name]);
  const references = [...posts!.flatMap(({ author, editor }) => [author, editor]), ...pins!.map(({ name }) => name)];
  return [
    ...repeats(
      "The name",
      users!.map(({ name }) => name),
    ),
    ...repeats("The seat", numbersOf(users!, "seat")),
    ...repeats("The ticket", numbersOf(tickets!, "number")),
    ...references.filter((key) => key !== null && !keys.includes(key)).map((key) => `The user ${key} is missing.`),
  ];
}

const SCHEMA: Schema = {
  tables: [
    {
      name: "users",
      columns: "id serial PRIMARY KEY, name text NOT NULL UNIQUE, token int NOT NULL, seat int UNIQUE",
      indexes: ["(token)", "(token, seat)"],
      lookups: ["name >= ''", "token > 0", "seat >= 0", "seat IN (1, 2)"],
    },
    {
      name: "posts",
      columns: `author int NOT NULL REFERENCES users ON DELETE CASCADE ON UPDATE CASCADE,
        editor int REFERENCES users ON DELETE SET NULL`,
      indexes: ["(author)", "(editor)"],
      lookups: ["author > -1000", "editor > -1000"],
    },
    { name: "pins", columns: "name text PRIMARY KEY REFERENCES users (name)", indexes: [], lookups: ["name > ''"] },
    { name: "tickets", columns: "id int PRIMARY KEY, number int", indexes: ["(number)"], lookups: ["number > 0"] },
  ],
  setUp: [],
  probe: "UPDATE users SET token = token WHERE pg_advisory_xact_lock(1) IS NOT NULL",
  problems,
  entries: ({ tickets }) => numbersOf(tickets!, "id"),
};

/** The operations that consist of a single SQL statement, by operation name. */
const SINGLE: { readonly [f: string]: Statement } = {
  get: async (transaction, name) => {
    const [row] = await transaction.rows("SELECT token FROM users WHERE name = $1", name);
    return { type: "ok", value: row === undefined ? null : Number(row["token"]) };
  },
  put: async (transaction, name, token: number) => {
    await transaction.change(`${INSERT} ON CONFLICT (name) DO UPDATE SET token = excluded.token`, name, token);
    return OK;
  },
  cas: async (transaction, name, [from, to]: readonly [number | null, number]) => {
    const count = await (from === null
      ? transaction.change(`${INSERT} ON CONFLICT DO NOTHING`, name, to)
      : transaction.change("UPDATE users SET token = $3 WHERE name = $1 AND token = $2", name, from, to));
    return { type: "ok", result: count === 1 };
  },
  delete: (transaction, name) => transaction.change("DELETE FROM users WHERE name = $1", name).then(() => OK),
  seat: (transaction, name, seat: number) =>
    transaction.change("UPDATE users SET seat = nullif($2, 0) WHERE name = $1", name, seat).then(() => OK),
  renumber: (transaction, name, id: number) =>
    transaction.change("UPDATE users SET id = $2 WHERE name = $1", name, -id).then(() => OK),
  unpin: (transaction) => transaction.change("DELETE FROM pins").then(() => OK),
};

const EXPECTED: { readonly [f: string]: string } = {
  seat: UNIQUE_VIOLATION,
  ...Object.fromEntries(["delete", "renumber", "post", "pin"].map((f) => [f, FOREIGN_KEY_VIOLATION])),
};

/** Tries to claim a user name with a plain INSERT. The result is false if the name is already taken. */
async function claim(transaction: Transaction, name: string, token: number): Promise<Outcome> {
  const count = await transaction.attempt([UNIQUE_VIOLATION], () => transaction.change(INSERT, name, token));
  return { type: "ok", result: count !== null };
}

/**
 * Writes a post or a pin that refers to random users. The users are read without a lock, so they may be deleted before
 * the write. Sometimes a user that never exists is chosen.
 */
async function refer(transaction: Transaction, f: string): Promise<Outcome> {
  const found = await transaction.rows("SELECT id, name FROM users");
  const users = found.length > 0 && transaction.random.chance(800_000) ? found : [...found, MISSING_USER];
  const [first, second] = [0, 1].map(() => transaction.random.pick(users)[f === "pin" ? "name" : "id"]!) as [
    string,
    string,
  ];
  await transaction.pause();
  if (f === "pin") await transaction.change("INSERT INTO pins VALUES ($1), ($2) ON CONFLICT DO NOTHING", first, second);
  else if (first === second) await transaction.change("UPDATE posts SET editor = $1", first);
  else await transaction.change("INSERT INTO posts VALUES ($1, $2), ($2, NULL)", first, second);
  return OK;
}

/**
 * Inserts a ticket with the next number, under an advisory lock. A session-level lock outlives a lost connection until
 * the server notices the loss, so only runs without faults set `isSessionLock`.
 */
async function takeTicket(session: Session, entry: number, isSessionLock: boolean): Promise<Outcome> {
  const outcome = await session.run({ level: "read-committed" }, async (transaction) => {
    const name = isSessionLock ? "advisory_lock" : "advisory_xact_lock";
    const [tried] = await transaction.rows(`SELECT pg_try_${name}(1) AS is_held`);
    if (tried!["is_held"] !== "t") await transaction.rows(`SELECT pg_${name}(1)`);
    const [last] = await transaction.rows("SELECT coalesce(max(number), 0) AS number FROM tickets");
    await transaction.pause();
    await transaction.change("INSERT INTO tickets VALUES ($1, $2)", entry, Number(last!["number"]) + 1);
    return OK;
  });
  if (!isSessionLock) return outcome;
  const unlocked = await session.run({ isImplicit: true }, async (transaction) => {
    const [row] = await transaction.rows("SELECT pg_advisory_unlock(1) AS was_held");
    return row!["was_held"] === "t" ? OK : { type: "fail", error: "not held" };
  });
  if (outcome.type !== "ok" || unlocked.type !== "ok") session.close();
  return outcome;
}

const namesOf = ({ settings }: SqlContext): string[] => Array.from({ length: settings.keys }, (_, i) => `name${i}`);
const KINDS = [
  "get",
  "put",
  "claim",
  "claim",
  "cas",
  "delete",
  "delete",
  "seat",
  "renumber",
  "post",
  "post",
  "pin",
  "unpin",
  "ticket",
];
const REGISTER = ["get", "put", "cas", "delete"];

export const UNIQUE: Workload = {
  schema: () => SCHEMA,
  operations: (random, context) => {
    const kinds = KINDS.flatMap((kind) => new Array<string>(random.between(1, 4)).fill(kind));
    const latest = new Map<string, number>();
    return (id): Planned => {
      const f = random.pick(kinds);
      const key = random.pick(namesOf(context));
      if (f === "ticket") return { f, value: { entry: id } };
      if (f === "seat") return { f, key, value: random.below(3) };
      if (f === "renumber") return { f, key, value: id };
      if (f !== "put" && f !== "cas" && f !== "claim") return { f, key, value: null };
      const before = f === "cas" ? (latest.get(key) ?? null) : null;
      latest.set(key, id);
      return f === "put" ? { f, key, value: id } : { f: "cas", key, value: [before, id] };
    };
  },
  perform: async ({ f, key = "", value }, session, { host }) => {
    const isHeads = host.random.chance(500_000);
    if (f === "ticket") return takeTicket(session, (value as { entry: number }).entry, session.isFaultFree && isHeads);
    const [from, token] = Array.isArray(value) ? value : [];
    if (from === null && isHeads) return session.run({}, (transaction) => claim(transaction, key, token));
    const single = SINGLE[f];
    const spec = {
      expects: f in EXPECTED ? [EXPECTED[f]!] : [],
      isImplicit: f in SINGLE && host.random.chance(400_000),
    };
    const outcome = await session.run(spec, async (transaction) => {
      const result = await (single?.(transaction, key, value as never) ?? refer(transaction, f));
      if (!spec.isImplicit) await transaction.pause();
      return result;
    });
    if (outcome.type === "fail" && outcome.error === EXPECTED[f]) host.reachable(f === "seat" ? TAKEN : REFERENCED);
    return outcome;
  },
  reads: (context) => namesOf(context).map((key) => ({ f: "get", key, value: null })),
  checks: [
    {
      name: "linearizable",
      check: (run) =>
        linearizableAs(KV).check({ ...run, history: run.history.filter(({ f }) => REGISTER.includes(f)) }),
    },
  ],
  paths: [TAKEN, REFERENCED],
};
