/**
 * One Postgres client's session. It runs batches of the client's messages on a real backend, and enforces the session's
 * timeouts in virtual time.
 */
import { fineWallUs } from "../../../sim/clock.ts";
import type { Connection, Timer } from "../../../sim/host.ts";
import { ServerError } from "../../kit/channel.ts";
import type { Backend } from "./backend.ts";
import { type Batch, Batches } from "./batches.ts";
import type { Block } from "./cluster.ts";
import { type Interruption, INTERRUPTIONS, shown } from "./replies.ts";
import { needsPrivileges, REFRESH } from "./roles.ts";
import type { Server } from "./server.ts";
import { brief, Statements } from "./statements.ts";
import { fatal, SYNC, textsOf, typeOf } from "../wire.ts";

/** The state of a batch of client messages that is in progress. */
type Work = {
  readonly startUs: number;
  readonly wallUs: number;
  readonly replies: Buffer[];
  block: Block | null;
  /** The id of the latest turn, that is, of the latest time that the backend was allowed to run. */
  turn: number;
};

/** When the programs' ordinary roles are made superusers for this session's statements. */
type Privileges = "never" | "always" | "as needed";

export class Session {
  /** The simulated process id, which the client sees instead of the real one. */
  readonly pid: number;
  readonly secret: number;
  readonly backend: Backend;
  readonly connection: Connection;
  readonly #server: Server;
  readonly #batches: Batches = new Batches();
  readonly #statements: Statements;
  readonly #privileges: Privileges;
  #isPrivileged = false;
  #work: Work | null = null;
  /** The transaction status of the last ReadyForQuery: "I" (idle), "T" (in a transaction) or "E" (in a failed one). */
  #status = "I";
  #transaction = { startUs: 0, wallUs: 0 };
  /** The pending timers of the session's timeouts, and of waking a blocked backend. */
  #timers: Timer[] = [];
  #isWaking = false;
  #isClientGone = false;
  #isEnded = false;

  constructor(server: Server, connection: Connection, backend: Backend, pid: number, privileges: Privileges) {
    this.#privileges = privileges;
    this.#server = server;
    this.connection = connection;
    this.backend = backend;
    this.pid = pid;
    this.secret = server.host.random.uint32() | 0;
    this.#statements = new Statements(server.cluster.installed.major, server.lockStep.leaveOut);
  }

  get waitsForLock(): boolean {
    return this.#work?.block?.on === "lock" && !this.#isWaking;
  }

  /** The session's latest SQL statement, shortened for messages. */
  get statement(): string {
    return brief(this.#statements.current);
  }

  greet(greeting: readonly Buffer[]): void {
    this.backend.query(`SET seed = ${(this.#server.host.random.uint32() / 2 ** 32).toFixed(10)}`);
    this.#statements.readTimeouts(this.backend, "I");
    this.#reply([...greeting, Buffer.from("Z\0\0\0\x05I", "latin1")], null);
    this.#idle();
  }

  onMessage(message: Buffer): void {
    this.#batches.add(message);
  }

  /**
   * Called when the client disconnects. As in Postgres, what it has already sent still runs, and a waiting backend
   * keeps waiting.
   */
  onClientGone(): void {
    this.#isClientGone = true;
    this.advance();
  }

  /** Runs the complete batches of client messages until one of them blocks. */
  advance(): void {
    while (this.#work === null && !this.#isEnded) {
      const isIdleInTransaction = this.#batches.isSynced && this.#status === "T";
      const next = this.#batches.next();
      if (next === null && !this.#isClientGone) return;
      if (next === null || next === "terminate") this.end(null);
      else if (Buffer.isBuffer(next)) this.#reply([next], null);
      else if (next.replies !== 0) this.#begin(next, isIdleInTransaction);
    }
  }

  /** Called when the backend's lock has been granted. Resumes the suspended backend after `delayUs`. */
  wakeAfter(delayUs: number): void {
    this.#cancelTimers();
    this.#isWaking = true;
    this.#after(delayUs, () => this.#resume(null));
  }

  /** Cancels the statement if it is blocked. Other statements take no virtual time, so they cannot be cancelled. */
  cancel(): void {
    if (this.#work !== null) this.#resume("cancel");
  }

  /** If the session is idle and listening, sends its client the notifications that other sessions have committed. */
  deliverNotifications(): void {
    if (!this.#statements.listens || this.#work !== null || this.#status !== "I" || !this.#batches.isSynced) return;
    this.backend.send(SYNC);
    this.#reply(this.backend.untilReady(), null);
  }

  /**
   * Ends the session, and rolls back its transaction. Unless `why` is null, the client first receives the corresponding
   * fatal error.
   */
  end(why: Interruption | null): void {
    if (this.#isEnded) return;
    this.#cancelTimers();
    if (why !== null) this.#reply([fatal(INTERRUPTIONS[why].code, INTERRUPTIONS[why].text)], null);
    this.connection.end();
    this.release();
    this.#server.afterTurn(this, false);
  }

  /** Ends the backend without notifying the client, as a crash of the host does. */
  release(): void {
    this.#isEnded = true;
    const { cluster, sessions } = this.#server;
    if (this.#work?.block) cluster.resume(this.backend, this.#work.turn, "SIGTERM");
    this.#work = null;
    cluster.disconnect(this.backend);
    sessions.delete(this);
  }

  #begin({ messages }: Batch, isIdleInTransaction: boolean): void {
    const { clock } = this.#server.host;
    const startUs = clock.monotonicUs();
    const wallUs = fineWallUs(clock);
    if (this.#status === "I") this.#transaction = { startUs, wallUs };
    // Treat the session as in a transaction: until the next ReadyForQuery, even statements without BEGIN share one.
    this.#status = this.#status === "I" ? "T" : this.#status;
    const bytes = this.#statements.prepare(messages);
    this.#work = { startUs, wallUs, replies: [], block: null, turn: 0 };
    const { batch } = this.#statements;
    const wasPrivileged = this.#isPrivileged;
    if (batch.length > 0 && this.#privileges !== "never")
      this.#isPrivileged = this.#privileges === "always" || batch.some(needsPrivileges);
    this.#turn(this.#work, null, () => {
      if (isIdleInTransaction && this.#isPrivileged !== wasPrivileged) {
        this.backend.send(REFRESH);
        this.backend.untilReady();
      }
      this.backend.send(bytes);
    });
  }

  #resume(why: Interruption | null): void {
    const work = this.#work!;
    const { turn } = work;
    this.#turn(work, why, () => this.#server.cluster.resume(this.backend, turn, why === null ? null : "SIGINT"));
    this.advance();
  }

  /** Lets the backend run until the batch is done or blocks. */
  #turn(work: Work, why: Interruption | null, start: () => void): void {
    const server = this.#server;
    this.#cancelTimers();
    this.#isWaking = false;
    work.turn = server.beginTurn(this.pid, this.#transaction.wallUs, work.wallUs);
    server.roles.setPrivileged(this.#isPrivileged);
    start();
    try {
      work.block = this.backend.receive((reply) => this.#take(reply, work), server.cluster.watch(this.backend));
    } catch (error) {
      throw error instanceof ServerError
        ? new ServerError(`${error.message} (in: ${this.statement})`, error.remedy)
        : error;
    }
    if (work.block !== null) this.#block(work, work.block);
    else {
      this.#work = null;
      const isReadable = this.#batches.isSynced && !this.backend.isEnded;
      const notices = isReadable ? this.#statements.readTimeouts(this.backend, this.#status) : [];
      this.#reply([...work.replies, ...notices], why);
      if (this.backend.isEnded) this.end(null);
      else this.#idle();
    }
    server.afterTurn(this, this.#statements.signals);
  }

  #take(reply: Buffer, work: Work): boolean {
    const taken = this.#batches.take(reply);
    const type = typeOf(reply);
    if (type === "Z") this.#status = String.fromCharCode(reply[5]!);
    // After a COMMIT, the rest of the batch runs in a new transaction, which counts as starting with the batch.
    if (type === "C" && textsOf(reply, 1)[0] === "COMMIT") this.#transaction = work;
    if (taken === "sync") this.backend.send(SYNC);
    if (taken !== "withheld") work.replies.push(reply);
    return taken === "last" || taken === "withheld";
  }

  #block({ startUs }: Work, block: Block): void {
    const { statement_timeout: statementUs, lock_timeout: lockUs } = this.#statements.timeouts;
    const leftUs = startUs + (statementUs ?? 0) - this.#server.host.clock.monotonicUs();
    if (statementUs) this.#after(leftUs, () => this.#resume("statement_timeout"));
    if (block.on === "sleep") this.#after(block.us, () => this.#resume(null));
    else {
      if (lockUs) this.#after(lockUs, () => this.#resume("lock_timeout"));
      this.#server.logWait(this, block.lock, block.holders);
    }
    this.#limitTransaction();
  }

  #idle(): void {
    const name = this.#status === "I" ? "idle_session_timeout" : "idle_in_transaction_session_timeout";
    const idleUs = this.#statements.timeouts[name];
    if (idleUs && this.#batches.isSynced) this.#after(idleUs, () => this.end(name));
    if (this.#status !== "I") this.#limitTransaction();
  }

  #limitTransaction(): void {
    const limitUs = this.#statements.timeouts.transaction_timeout;
    const endUs = this.#transaction.startUs + (limitUs ?? 0);
    if (limitUs) this.#after(endUs - this.#server.host.clock.monotonicUs(), () => this.end("transaction_timeout"));
  }

  #reply(replies: readonly Buffer[], why: Interruption | null): void {
    const bytes = Buffer.concat(replies.flatMap((reply) => shown(reply, this, this.#server.sessions, why) ?? []));
    if (bytes.length === 0) return;
    this.#server.lockStep.noteReply(bytes, () => this.statement);
    this.connection.write(bytes);
  }

  #after(delayUs: number, act: () => void): void {
    const server = this.#server;
    this.#timers.push(server.host.timers.after(Math.max(0, delayUs), () => server.lockStep.act(act), { sync: true }));
  }

  #cancelTimers(): void {
    for (const timer of this.#timers.splice(0)) timer.cancel();
  }
}
