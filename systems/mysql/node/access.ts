/** Checks the manager's accounts and database on real servers. Each check opens its own connection. */
import { importPackage, requirePackages } from "../../../runtime/packages/packages.ts";
import type { ServerError } from "../driver.ts";
import { dialectOf } from "./dialect.ts";
import type { MariadbOptions } from "./driver.ts";
import { CONNECT_MS_MAX, LOGIN, parseServer, quoteName, Session, type SessionOptions } from "./session.ts";
import { readReplica } from "./status.ts";
import { checkOnlyDatabase } from "./tables.ts";

/** The server's error numbers for a rejected login: a wrong password, an unknown account or a locked account. */
const DENIED = new Set([1045, 1698, 3118, 4151]);

export type Access = {
  /**
   * Tries to log in with the replication account. `unknown` means that the server is unreachable or failed otherwise.
   */
  replicationLogin(server: string): Promise<"accepted" | "denied" | "unknown">;
  /** True if the server has the sharded database, and the manager's account may use it. */
  hasDatabase(server: string): Promise<boolean>;
  /** Rejects if the server has a user database other than the sharded one, because a copy would not include it. */
  checkOnlyDatabase(server: string): Promise<void>;
  /** Returns the last connection error of a replica that is still trying to connect to its source; otherwise null. */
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
    // Test with USE, because SHOW DATABASES may list a database whose tables the account cannot see.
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
