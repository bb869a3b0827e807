/**
 * Serves one boot of a simulated host from a real Postgres, in lock-step: only one backend runs at a time (its turn),
 * and no virtual time passes until it has replied or is blocked.
 */
import { fineWallUs } from "../../../sim/clock.ts";
import type { Connection, ConnectionHandlers, Host } from "../../../sim/host.ts";
import { LOCK_WAIT } from "../../../runtime/engine/undecided.ts";
import { ServerError } from "../../kit/channel.ts";
import type { LockStep } from "../../kit/real-server.ts";
import type { Cluster } from "./cluster.ts";
import { Logins, parametersOf } from "./login.ts";
import { type Roles, SETUP_CLIENT } from "./roles.ts";
import { Session } from "./session.ts";
import { WITHIN_ROUTINES } from "./settings.ts";
import { encoded, Framer, fatal, STARTUP_BYTES_MAX, typeOf } from "../wire.ts";

const CANCEL_REQUEST = 80_877_102;
const ENCRYPTION_REQUESTS = [80_877_103, 80_877_104];
/** The lowest simulated process id. It is above all real process ids, which `pg_stat_activity` shows. */
const PID_MIN = 5_000_000;
const PIDS_PER_BOOT = 100_000;
/** The delay before a backend notices that its lock has been granted. It is shorter than a round trip to a client. */
const WAKE_US = { min: 5, max: 100 };
/** Finds a user's function or procedure that may write. Seedbed's own are in `pg_catalog`, or part of an extension. */
const ROUTINES = `SELECT 1 FROM pg_catalog.pg_proc p WHERE oid >= 16384 AND provolatile = 'v'
  AND pronamespace <> 'pg_catalog'::regnamespace
  AND NOT EXISTS (SELECT FROM pg_catalog.pg_depend WHERE classid = p.tableoid AND objid = p.oid AND deptype = 'e') LIMIT 1`;

export class Server {
  readonly host: Host;
  readonly sessions: Set<Session> = new Set();
  readonly lockStep: LockStep;
  readonly cluster: Cluster;
  readonly roles: Roles;
  readonly #bootUs: number;
  /** The databases that have been searched for routines. `untestedIn` notices those that are created later. */
  readonly #databases: Set<string> = new Set();
  #logins: Logins | null = null;
  #connections = 0;

  constructor(host: Host, lockStep: LockStep, cluster: Cluster, roles: Roles) {
    this.roles = roles;
    this.host = host;
    this.lockStep = lockStep;
    this.cluster = cluster;
    this.#bootUs = fineWallUs(host.clock);
  }

  /** Runs `sql`, if given, and then starts accepting connections. */
  listen(port: number, sql: string | undefined): void {
    this.#logins = new Logins(this.cluster, this.roles);
    if (sql !== undefined) {
      const backend = this.cluster.connect({ user: "postgres", database: this.#logins.main });
      backend.untilReady();
      this.beginTurn(PID_MIN, this.#bootUs, this.#bootUs);
      backend.query("SET seed = 0");
      backend.query(encoded(sql), "Correct the statements of --sql.");
      this.cluster.disconnect(backend);
    }
    this.host.net.listen(port, (connection) => this.#accept(connection));
    this.host.onStop(() => {
      this.lockStep.act(() => this.#endSessions());
      return false;
    });
  }

  /**
   * Publishes the simulated times and process id for the backend that is about to run. Returns the random id of this
   * turn.
   */
  beginTurn(pid: number, transactionUs: number, statementUs: number): number {
    const { random, clock } = this.host;
    const name = random.uint32() * 2 ** 20 + (random.uint32() >>> 12);
    this.cluster.setTurn({ transactionUs, statementUs, nowUs: fineWallUs(clock), bootUs: this.#bootUs, pid, name });
    return name;
  }

  /**
   * Propagates the effects of a session's latest work to the other sessions: notifications, granted locks, and requests
   * to cancel or terminate.
   */
  afterTurn(session: Session, hasSignals: boolean): void {
    const others = [...this.sessions].filter((each) => each !== session);
    for (const each of others) each.deliverNotifications();
    const waiting = others.filter(({ waitsForLock }) => waitsForLock);
    const holders = waiting.length === 0 ? [] : this.cluster.holdersOf(waiting.map(({ backend }) => backend.pid));
    for (const [i, each] of waiting.entries())
      if (holders[i]!.length === 0) each.wakeAfter(this.host.random.between(WAKE_US.min, WAKE_US.max));
    if (!hasSignals) return;
    const signals = this.cluster.takeSignals();
    // Deliver the signals in the order of the sessions, because their logged order may follow `pg_stat_activity`, which
    // is not deterministic.
    for (const target of this.sessions)
      for (const { signal } of signals.filter(({ pid }) => pid === target.pid || pid === target.backend.pid))
        this.host.timers.after(0, () =>
          this.lockStep.act(() => (signal === "cancel" ? target.cancel() : target.end("terminate"))),
        );
  }

  /** Traces a lock wait for `explain`, which identifies statements by their client's address. */
  logWait(session: Session, lock: string, pids: readonly number[]): void {
    const endOf = ({ connection: { remote } }: Session): string => `${remote.host}:${remote.port}`;
    this.host.mark(LOCK_WAIT);
    this.host.log(LOCK_WAIT, () => ({
      client: endOf(session),
      lock,
      holders: [...this.sessions].filter(({ backend }) => pids.includes(backend.pid)).map(endOf),
    }));
  }

  /** Ends all backends, which rolls back open transactions. Called after the host has crashed. */
  release(): void {
    for (const session of this.sessions) session.release();
  }

  #endSessions(): void {
    for (const session of this.sessions) session.end("terminate");
  }

  #accept(connection: Connection): ConnectionHandlers {
    const framer = new Framer();
    let session: Session | null = null;
    let isOver = false;
    const read = (): void => {
      while (session === null && !isOver) {
        const startup = framer.next(0, STARTUP_BYTES_MAX);
        if (startup === null) return;
        if (ENCRYPTION_REQUESTS.includes(startup.readInt32BE(4))) connection.write(Buffer.from("N"));
        else {
          session = this.#open(connection, startup);
          isOver = session === null;
        }
      }
      if (session === null) connection.end();
      else for (let next = framer.next(); next !== null; next = framer.next()) session.onMessage(next);
    };
    const onGone = (): void => this.lockStep.act(() => (session === null ? connection.end() : session.onClientGone()));
    const onData = (bytes: Uint8Array): void =>
      this.lockStep.act(() => {
        framer.add(bytes);
        try {
          read();
        } catch (error) {
          if (!(error instanceof RangeError)) throw error;
          connection.write(fatal("08P01", error.message));
          connection.close();
          session?.onClientGone();
        }
        session?.advance();
      });
    return { onData, onEnd: onGone, onClose: onGone, sync: true };
  }

  /**
   * Handles a connection's first message. Returns the new session, or null after a cancel request or a refused login.
   */
  #open(connection: Connection, startup: Buffer): Session | null {
    if (startup.readInt32BE(4) === CANCEL_REQUEST) {
      const pid = startup.readInt32BE(8);
      const secret = startup.readInt32BE(12);
      [...this.sessions].find((each) => each.pid === pid && each.secret === secret)?.cancel();
      return null;
    }
    if (!/^(?:false|off|no|0)$/.test(parametersOf(startup)["replication"] ?? "0"))
      throw new ServerError("Seedbed cannot simulate a replication connection", "Leave it out of the scenario.");
    const { backend, greeting } = this.#logins!.open(startup, () => this.#endSessions());
    const refusal = greeting.find((each) => typeOf(each) === "E");
    if (refusal !== undefined || backend.isEnded) {
      connection.write(refusal ?? fatal("08P01", "invalid startup packet"));
      return null;
    }
    const pid = PID_MIN + ((this.host.boot.incarnation - 1) % 1000) * PIDS_PER_BOOT + ++this.#connections;
    const { user, database = "", application_name: client } = parametersOf(startup);
    if (!this.#databases.has(database) && backend.query(ROUTINES).length > 0) this.lockStep.leaveOut(WITHIN_ROUTINES);
    this.#databases.add(database);
    const privileges =
      !this.roles.areOrdinary || user === "postgres" ? "never" : client === SETUP_CLIENT ? "always" : "as needed";
    const session = new Session(this, connection, backend, pid, privileges);
    this.sessions.add(session);
    session.greet(greeting);
    return session;
  }
}
