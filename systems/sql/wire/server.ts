/** Accepts Postgres clients, and gives each a session. */
import { refuseUnknown } from "../../../sim/unknown-options.ts";
import type { Address, Host, KeepAliveOptions } from "../../../sim/host.ts";
import { addressText } from "../../kit/single-port.ts";
import { SqlError } from "../errors.ts";
import type { SqlEngine } from "../session/engine.ts";
import { reportFailure } from "../session/failures.ts";
import type { Backend } from "../session/backend.ts";
import { type Authenticator, authenticate, readStartup, settingsOf } from "./handshake.ts";
import { Link } from "./link.ts";
import { serveQueries } from "./queries.ts";

export type SqlServerOptions = {
  readonly port: number;
  /** Checks each client's password. If omitted, every client is accepted. */
  readonly authenticator?: Authenticator | undefined;
};

export type SqlServer = {
  readonly address: Address;
  /**
   * Stops listening, and ends every session with the SQLSTATE 57P01 (administrator shutdown). Resolves when all their
   * transactions have ended.
   */
  close(): Promise<void>;
};

/** TCP keep-alive detects a client that has vanished, so that its session does not hold locks forever. */
const KEEP_ALIVE: KeepAliveOptions = { idleUs: 60_000_000, intervalUs: 10_000_000, probesMax: 6 };
/**
 * Maximum number of connections that have no session yet. It is separate from the limit on sessions, so that cancel
 * requests still work when all sessions are taken.
 */
export const HANDSHAKES_MAX = 1_024;

/**
 * Listens on `port`, and serves the Postgres wire protocol with sessions of `engine`. Throws NetError if the port is in
 * use.
 */
export function serveSql(host: Host, engine: SqlEngine, options: SqlServerOptions): SqlServer {
  refuseUnknown("serveSql", options, { names: "port authenticator" });
  const { port, authenticator } = options;
  const { limits } = engine;
  const links = new Map<Link, Promise<void>>();
  const sessions = new Map<number, { readonly session: Backend; readonly secret: number }>();

  const open = async (link: Link, client: string): Promise<Backend | null> => {
    const startup = await readStartup(link);
    if (startup.kind === "cancel") {
      const target = sessions.get(startup.session);
      if (target?.secret === startup.secret) target.session.cancel();
      return null;
    }
    const { user, parameters } = startup;
    await authenticate(link, user, authenticator);
    const session = engine.open({
      user,
      client,
      database: parameters.get("database") || user,
      settings: settingsOf(parameters),
      onNotice: (severity, notice) => link.output.report(severity, notice, ""),
      onFatal: (reason) => link.end(reason),
    });
    await session.context.databaseName?.check().catch((error: unknown) => {
      session.close();
      throw error;
    });
    return session;
  };

  const serve = async (link: Link, client: string): Promise<void> => {
    const timeOut = (): void => link.end(new SqlError("57014", "canceling authentication due to timeout"));
    const timer = host.timers.after(limits.authenticationUs, timeOut);
    const session = await open(link, client).finally(() => timer.cancel());
    if (session === null) return;
    const secret = host.random.uint32() | 0;
    sessions.set(session.context.id, { session, secret });
    link.onEnding = (reason) => session.terminate(reason);
    link.output.begin("K").i32(session.context.id).i32(secret).end();
    try {
      await serveQueries(link, session, limits.messageBytesMax);
    } finally {
      sessions.delete(session.context.id);
      session.close();
    }
  };

  const listener = host.net.listen(port, (connection) => {
    const link = new Link(connection);
    if (links.size - sessions.size >= HANDSHAKES_MAX) {
      connection.reset();
      return link.handlers;
    }
    connection.setKeepAlive(KEEP_ALIVE);
    const served = serve(link, addressText(connection.remote))
      .catch((error: unknown) => link.output.report("FATAL", reportFailure(host, error, ""), ""))
      .finally(() => {
        links.delete(link);
        link.close();
      });
    links.set(link, served);
    return link.handlers;
  });

  return {
    address: listener.address,
    close: async () => {
      listener.close();
      for (const link of links.keys())
        link.end(new SqlError("57P01", "terminating connection due to administrator command"));
      await Promise.all(links.values());
    },
  };
}
