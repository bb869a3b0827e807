/** Validates that an application has the servers that its SQL files and invariants need. */
import { showValue } from "../nemesis/issue.ts";
import { QUERY_FIELDS, type QueryField } from "../servers/query.ts";
import {
  type Application,
  type Complain,
  fileOf,
  isOutside,
  isServer,
  kindsFor,
  type ServerHost,
  serverFor,
  sqliteHostOf,
  isReal,
} from "./definition.ts";

export function requireQueries({ hosts, invariants = [], setup = [], upgrade }: Application, complain: Complain): void {
  const kindOf = (name: string): string | undefined => (hosts[name] as ServerHost | undefined)?.server;
  const kindFor = (field: QueryField, on?: string): string =>
    serverFor(field, hosts, on)?.[1].server ?? kindsFor(field)[0]!;
  const demand = (path: string, kind: string): void => {
    if (Object.keys(hosts).every((name) => kindOf(name) !== kind))
      complain(path, `needs a ${kind} server.`, `Add a host with { server: "${kind}" }.`);
  };
  for (const [field, steps] of Object.entries({ setup, "upgrade.migrations": upgrade?.migrations ?? [] }))
    for (const [i, each] of steps.entries()) {
      if (!fileOf(each).endsWith(".sql")) continue;
      if (typeof each !== "string")
        complain(`${field}[${i}].entry`, "is an .sql file.", "List its name without { entry }.");
      if (sqliteHostOf(hosts)?.[0] === Object.keys(hosts).find((name) => !isServer(hosts[name]!))) continue;
      demand(field, kindFor("sql"));
    }
  invariants.forEach(({ sql, mongodb, redis, calls, database, inDatabase, on, holds, always }, i) => {
    const path = `invariants[${i}]`;
    if (always !== undefined) {
      if ([sql, mongodb, redis, calls, database, inDatabase, on, holds].some((field) => field !== undefined))
        complain(path, "has always, which takes no query and no holds.", "Make two invariants of it.");
      if (invariants.findIndex(({ name }) => name === invariants[i]!.name) < i) complain(path, "repeats a name.");
      return;
    }
    const server = serverFor("sql", hosts, on)?.[1];
    const kinds = QUERY_FIELDS.filter((field) => invariants[i]![field] !== undefined).map((field) =>
      kindFor(field, on),
    );
    if (kinds.length === 0 && calls === undefined) complain(path, "needs sql, mongodb, redis, calls or always.");
    if (sql !== undefined && mongodb !== undefined) complain(path, "cannot have both sql and mongodb.");
    if (calls !== undefined && !Object.values(hosts).some(isOutside))
      complain(path, "needs outside services.", 'Add a host with { server: "http" }.');
    if (calls !== undefined && holds === undefined) complain(path, "needs holds: ({ calls }) => … to check the calls.");
    const sqlite = sql === undefined ? undefined : sqliteHostOf(hosts, on)?.[0];
    if (sqlite !== undefined && inDatabase !== undefined)
      complain(path, "has inDatabase, which does not apply to SQLite.");
    for (const kind of kinds.slice(sqlite === undefined ? 0 : 1)) demand(path, kind);
    if (redis === undefined && database !== undefined) complain(path, "has a database, which applies only to redis.");
    if (inDatabase !== undefined && mongodb === undefined && (sql === undefined || !isReal(server!)))
      complain(path, 'has inDatabase, which applies only to MongoDB, MySQL and a Postgres with engine: "installed".');
    if (redis !== undefined && holds === undefined) complain(path, "needs holds: ({ reply }) => … to check the reply.");
    if (on !== undefined && on !== sqlite && !kinds.includes(kindOf(on) ?? ""))
      complain(`${path}.on`, `${showValue(on)} is no ${kinds.join(" or ")} server.`);
  });
}
