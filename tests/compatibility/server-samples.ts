/** For each server: its command line, the writes that made its stored sample, and reads that cover all of them. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import * as net from "node:net";
import { connect } from "../../systems/ranges/node/index.ts";
import * as wire from "../../systems/sql/wire/client.fixture.ts";
import { call } from "../../systems/supervisor/node/calls.ts";
import { until } from "../etcd/servers.ts";

export type ServerSample = {
  readonly words: readonly string[];
  write(): Promise<unknown>;
  read(): Promise<unknown>;
};

/** A directory belongs to one address, so the ports are fixed. They are below the ranges of other tests. */
export const FIRST_PORT = 9_430;
const at = (offset: number): string => `127.0.0.1:${FIRST_PORT + offset}`;
export const ETCD_URL = `http://${at(9)}`;
const SUPERVISED_URLS = [13, 14].map((offset) => `http://${at(offset)}`);

export async function serve(main: string, cwd: string, words: readonly string[]) {
  const child = spawn(process.execPath, [main, "serve", ...words], { cwd, stdio: ["ignore", "ignore", "pipe"] });
  let log = "";
  child.stderr.setEncoding("utf8").on("data", (text: string) => (log += text));
  const closed = once(child, "close");
  const stop = (signal: NodeJS.Signals) => {
    child.kill(signal);
    return closed;
  };
  const ready = { supervisor: "started", etcd: "started" }[words[0]] ?? "serving";
  await until("the server has started", () => child.exitCode !== null || log.includes(`"message":"${ready}"`));
  if (child.exitCode !== null) throw new Error(log);
  return { stop, log: () => log };
}

async function http(offset: number, method: string, target: string, body?: unknown) {
  await until("the server is healthy", async () => (await fetch(`http://${at(offset)}/health`)).ok);
  const response = await fetch(`http://${at(offset)}${target}`, { method, body: JSON.stringify(body) });
  if (!response.ok) throw new Error(`${method} ${target}: ${response.status} ${await response.text()}`);
  return await response.json();
}

const flagsAt = (offset: number): string[] => [`--listen-http=${at(offset)}`, `--listen-peer=${at(offset + 1)}`];

const UPDATES = [
  { kind: "add", field: "items", members: ["milk", "thé", "salt"] },
  { kind: "remove", field: "items", members: ["salt"] },
  { kind: "assign", field: "owner", value: "ada" },
  { kind: "enable", field: "paid" },
  { kind: "increment", field: "total", amount: 7 },
  { kind: "increment", field: "total", amount: -2 },
];

function documents(system: string, offset: number, route: string): ServerSample {
  return {
    words: [system, ...flagsAt(offset)],
    async write() {
      for (const update of UPDATES) await http(offset, "POST", `${route}/one`, { updates: [update] });
      await http(offset, "POST", `${route}/two`, { updates: UPDATES });
      await http(offset, "POST", `${route}/two`, { updates: [{ kind: "drop", field: "items", of: "set" }] });
    },
    async read() {
      const { keys } = await http(offset, "GET", route);
      const values = await Promise.all(keys.map((key: string) => http(offset, "GET", `${route}/${key}`)));
      return { keys, values: values.map(({ context: _, ...fields }) => fields) };
    },
  };
}

function etcd(words: readonly string[], urls: readonly string[]): ServerSample {
  const ready = () =>
    until("a member replies", async () => {
      for (const url of urls) if ((await call(url, "kv/range", { key: "k" })) !== null) return url;
      return false;
    });
  return {
    words,
    async write() {
      const url = await ready();
      await call(url, "lease/grant", { ID: 77n, TTL: 1_000_000n });
      for (let i = 0; i < 24; i++) await call(url, "kv/put", { key: `k${i % 10}`, value: `v${i}\xff` });
      await call(url, "kv/put", { key: "leased", value: "yes", lease: 77n });
      await call(url, "kv/deleterange", { key: "k3", range_end: "k5" });
      await call(url, "kv/compaction", { revision: 12n });
      await call(url, "kv/put", { key: "last", value: "" });
    },
    async read() {
      const url = await ready();
      const all = (revision: bigint) => call(url, "kv/range", { key: "\0", range_end: "\0", revision });
      const now = await until("the keys are read", async () => (await all(0n)) ?? false);
      const past = await until("the history is read", async () => (await all(12n)) ?? false);
      const lease = await until(
        "a lease is read",
        async () => (await call(url, "lease/timetolive", { ID: 77n })) ?? false,
      );
      const lines = ({ kvs }: typeof now) => kvs.map((kv) => Object.values(kv).join(" "));
      return { now: lines(now), past: lines(past), compacted: await all(11n), granted: `${lease.grantedTTL}` };
    },
  };
}

async function sql(...statements: readonly string[]): Promise<string[][]> {
  const socket = net.connect(FIRST_PORT + 11, "127.0.0.1").on("error", () => undefined);
  const client = new wire.RawClient((bytes) => socket.write(bytes));
  socket.on("data", (bytes: Buffer) => client.receive(bytes)).on("close", () => client.receive(null));
  await client.ask(wire.startup());
  const replies: string[][] = [];
  for (const statement of statements) replies.push(await client.ask(wire.query(statement)));
  socket.destroy();
  // Rows, command tags and the codes of errors.
  return replies.map((lines) => lines.flatMap((line) => /^[DC] .*|^E.*?\d\d[\dA-Z]{3}/s.exec(line) ?? []));
}

async function withRanges<T>(use: (store: Awaited<ReturnType<typeof connect>>) => Promise<T>): Promise<T> {
  const store = await until("the cluster replies", () => connect([at(8)], { timeoutUs: 30_000_000 }));
  return await use(store).finally(() => store.close());
}

const text = (bytes: Uint8Array | null): string | null => bytes && Buffer.from(bytes).toString();

export const ETCD_FLAGS = [`--listen-client-urls=${ETCD_URL}`, `--listen-peer-urls=http://${at(10)}`];

export const SERVER_SAMPLES: { readonly [name: string]: ServerSample } = {
  membership: documents("membership", 1, "/keys"),
  "crdt-store": documents("crdt-store", 3, "/documents"),
  balancer: {
    words: ["balancer", ...flagsAt(5), `--service=web=${at(15)}`],
    async write() {
      for (const weight of [0, 2, 3]) await http(5, "PUT", `/services/web/backends/${at(20 + weight)}`, { weight });
      await http(5, "DELETE", `/services/web/backends/${at(23)}`);
    },
    read: () =>
      until("the backends are published", async () => {
        const { backends } = (await http(5, "GET", "/services")).services[0];
        const weights = backends.map(({ address, weight }) => `${address} ${weight}`);
        return weights.length === 2 && weights;
      }),
  },
  ranges: {
    words: ["ranges", ...flagsAt(7), "--split-bytes=4096"],
    write: () =>
      withRanges(async ({ kv, objects, logs, transactions }) => {
        for (let i = 0; i < 40; i++) await kv.put(`k${i % 30}`, `${i}`.repeat(80));
        await kv.delete("k7");
        await objects.put("picture", "pixel".repeat(50));
        for (let i = 0; i < 4; i++) await logs.append("orders", `order ${i}`);
        await logs.trim("orders", 1);
        for (const amount of ["10", "9"])
          await transactions.run(async (txn) => void ["apples", "pears"].map((key) => txn.put(key, amount)));
        await until("a range has split", async () => JSON.stringify(await http(7, "GET", "/ranges")).includes("k"));
      }),
    read: () =>
      withRanges(async ({ kv, objects, logs, transactions }) => {
        const { entries, first, next } = await logs.read("orders", 1);
        return {
          kv: (await kv.scan()).map(({ key, value }) => `${key} ${text(value)}`),
          object: text(await objects.get("picture")),
          log: { first, next, values: entries.map(({ value }) => text(value)) },
          stock: await transactions.run(async (txn) => [await txn.get("apples"), await txn.get("pears")]),
        };
      }),
  },
  etcd: etcd(
    ["etcd", ...ETCD_FLAGS, "--snapshot-count=10", "--election-timeout=500", "--heartbeat-interval=50"],
    [ETCD_URL],
  ),
  sql: {
    words: ["sql", `--listen=${at(11)}`],
    async write() {
      const replies = await sql(
        "create schema shop",
        "create table shop.people (id serial primary key, name varchar(20) not null unique, born date, old int)",
        `create table orders (id bigint generated always as identity primary key,
          person int references shop.people on delete cascade, price numeric(8, 2) check (price > 0) default 1.5,
          at timestamptz, tags text[], data jsonb, token uuid, raw bytea, ratio float8, is_paid boolean)`,
        "create index on orders (price) where is_paid",
        "create unique index on shop.people (lower(name))",
        "create table notes (body text)",
        "insert into shop.people (name, born) values ('Ada', '1815-12-10'), ('Édith', null), ('Gone', null)",
        `insert into orders (person, price, at, tags, data, token, raw, ratio, is_paid) values
          (1, 12.5, '2020-02-29 12:00:00.5+00', '{a,"b c"}', '{"k": [1, null]}',
           'a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11', '\\x00ff', -0.25, true)`,
        "insert into orders (person) values (2), (3); insert into notes values ('same'), ('same'), (null)",
        "delete from shop.people where name = 'Gone'; update orders set is_paid = false where person = 2",
        "alter table shop.people drop column old; alter table shop.people add column level int default 4",
      );
      if (replies.flat().some((line) => line.startsWith("E"))) throw new Error(JSON.stringify(replies));
    },
    read: () =>
      sql(
        "select * from shop.people order by id",
        "select * from orders order by id",
        "select * from notes order by body",
        "select id from orders where is_paid and price = 12.5",
        "select id from shop.people where name = 'Édith'",
        "insert into shop.people (id, name) values (9, 'ADA')",
        "update orders set person = 9",
        "update orders set price = 0",
        "begin; insert into orders (person) values (1) returning id > 3, price; rollback",
      ),
  },
  supervisor: etcd(
    ["supervisor", `--listen-http=${at(12)}`, `--client-port=${FIRST_PORT + 13}`, "--size=1", "--reseed-timeout=1s"],
    SUPERVISED_URLS,
  ),
};
