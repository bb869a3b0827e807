/**
 * Runs the SQL setup steps of flows. The result has the form of an HTTP response: 200 with the rows as JSON, or 400
 * with the database's error.
 */
import { SERVERS } from "../../servers/kinds.ts";
import type { Executed, Parameter } from "../../servers/query.ts";
import { runOnSqlite } from "../../servers/sqlite/query.ts";
import type { Host } from "../../sim/host.ts";
import { isServer, serverFor, sqliteHostOf } from "../definition.ts";
import type { Layout, Node } from "../layout.ts";
import type { Supervisor } from "../simulated/supervisor.ts";
import type { Step } from "./flow.ts";
import type { HttpRequest, HttpResponse } from "./http.ts";

export type SqlContext = {
  readonly host: Host;
  readonly layout: Layout;
  readonly supervisor: Supervisor;
  readonly timeoutUs: number;
};

export const NO_DATABASE = "the application has no such host with Postgres, MySQL or SQLite.";

export function databaseOf(layout: Layout, to: string | undefined): Node | undefined {
  const [name] = sqliteHostOf(layout.hosts, to) ?? serverFor("sql", layout.hosts, to) ?? [];
  return layout.nodes.find(({ group }) => group === name && group === (to ?? name));
}

/** Runs an SQL setup step. `request` is the step as the session has resolved it, with the parameters in its body. */
export function runSql(
  { host, layout, supervisor, timeoutUs }: SqlContext,
  { sql, to }: Step,
  request: HttpRequest,
): Promise<HttpResponse> {
  return responseOfSql({ host, timeoutUs }, request, async (params) => {
    const node = databaseOf(layout, to);
    if (node === undefined) return { error: NO_DATABASE };
    const { name, definition } = node;
    if (isServer(definition)) return SERVERS[definition.server].execute!(host, layout.server(name), sql!, params);
    return runOnSqlite(host, supervisor.disks.get(name)!, definition.sqlite!, sql!, params);
  });
}

export function responseOfSql(
  { host, timeoutUs }: Pick<SqlContext, "host" | "timeoutUs">,
  request: HttpRequest,
  execute: (params: readonly Parameter[]) => Promise<Executed>,
): Promise<HttpResponse> {
  const params = (JSON.parse(request.body ?? "[]") as unknown[]).map((value) =>
    typeof value === "object" && value !== null ? JSON.stringify(value) : (value as Parameter),
  );
  return new Promise((resolve) => {
    const fail = (error: string): void => resolve({ status: null, error, isSent: true });
    const timer = host.timers.after(timeoutUs, () => fail(`no response within ${timeoutUs / 1000} ms`));
    execute(params)
      .then((result) => {
        const text = "error" in result ? result.error : JSON.stringify(result.rows);
        resolve({ status: "error" in result ? 400 : 200, headers: [], text });
      })
      .catch(({ message }: Error) => fail(message))
      .finally(() => timer.cancel());
  });
}
