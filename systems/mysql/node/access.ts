/** What the manager asks real servers about its accounts and its database. Each question has its own connection. */
import { importPackage, requirePackages } from "../../../runtime/packages/packages.ts";
import type { ServerError } from "../driver.ts";
import { dialectOf } from "./dialect.ts";
import type { MariadbOptions } from "./driver.ts";
import { CONNECT_MS_MAX, LOGIN, parseServer, quoteName, Session, type SessionOptions } from "./session.ts";
import { readReplica } from "./status.ts";
import { checkOnlyDatabase } from "./tables.ts";

/** A wrong password, an unknown account or a locked one. */
const DENIED = new Set([1045, 1698, 3118, 4151]);

export type Access = {
  /** Logs in with the replication account. `unknown`: the server does not answer, or fails for another reason. */
  replicationLogin(server: string): Promise<"accepted" | "denied" | "unknown">;
  /** False also if the manager's account has no privilege on it. */
  hasDatabase(server: string): Promise<boolean>;
  /** Fails if the server has a database that a copy would lack. */
  checkOnlyDatabase(server: string): Promise<void>;
  /** Why a replica that tries to connect to its source has not succeeded. Otherwise null. */
  connectError(server: string): Promise<string | null>;
};

export async function accessOf(options: MariadbOptions): Promise<Access> {
  const { account, replicationAccount, database, timeoutMs = 60_000 } = options;
  const [installed] = requirePackages("The MySQL manager", ["mysql2"]);
  const client = (await importPackage<{ default: SessionOptions["client"] }>(installed!)).default;
  const ask = async <T>(server: string, work: (session: Session) => Promise<T>): Promise<T> => {
    const session = await Session.open(server, { client, account, timeoutMs });
    return await work(session).finally(() => session.close());
  };
  return {
    replicationLogin: (server) =>
      new Promise((resolve) => {
        const connectTimeout = Math.min(timeoutMs, CONNECT_MS_MAX);
        const connection = client.createConnection({
          ...parseServer(server)!,
          ...LOGIN,
          ...replicationAccount,
          connectTimeout,
        });
        connection.on("error", () => {});
        connection.connect((error) => {
          if (!error) connection.end(() => {});
          connection.destroy();
          (connection as unknown as { stream: { destroy(): void } }).stream.destroy();
          resolve(!error ? "accepted" : DENIED.has(error.errno ?? 0) ? "denied" : "unknown");
        });
      }),
    // With SHOW DATABASES, the account also sees a database whose tables it cannot see.
    hasDatabase: (server) =>
      ask(server, (session) =>
        session.run(`USE ${quoteName(database)}`).then(
          () => true,
          (error: ServerError) => (error.code === "failed" ? false : Promise.reject(error)),
        ),
      ),
    checkOnlyDatabase: (server) => ask(server, (session) => checkOnlyDatabase(session, options)),
    connectError: async (server) => {
      const row = await ask(server, (session) => readReplica(session, dialectOf(session).showReplicas));
      return (row?.["Replica_IO_Running"] === "Connecting" && row["Last_IO_Error"]) || null;
    },
  };
}
