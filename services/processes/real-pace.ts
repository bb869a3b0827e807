/**
 * Decides when real programs have finished their work, and whether one request is blocked by another.
 *
 * Request B counts as blocked by the suspended request A if the database names A as the holder of a lock that B waits
 * for, if B waits for a file lock, if B is refused a lock three times, or if B is queued on A's connection.
 */
import { mayWrite } from "../../servers/kit/statement.ts";
import { ROWS_MAX } from "../../servers/store.ts";
import type { Pace, PaceLimits, PaceRules } from "../episodes/pace.ts";
import type { Message } from "../episodes/tap.ts";
import type { Pending } from "../flows/http.ts";
import { microseconds, type Processes } from "./definition.ts";
import { STARTUP } from "./programs.ts";
import type { RealTap } from "./real-tap.ts";
import type { Stack } from "./stack.ts";

export const REQUEST_US_MAX = 30_000_000;

const POLL_US = 1_000;
/**
 * Minimum silence after which the programs count as done. It is shorter on Linux, where Seedbed can also see whether
 * they use the CPU.
 */
const QUIET_US = process.platform === "linux" ? 3_000 : 50_000;
/**
 * The longest silence that is learned as a normal pause in a request's work. Work after a longer one is covered by the
 * scenario's `settle` wait.
 */
const LAG_US_MAX = 150_000;
/**
 * Maximum extra wait for programs that keep sending statements, or keep using the CPU. A program may never rest, and a
 * JIT compiler's thread may run on after the work.
 */
const BUSY_US_MAX = { statements: 1_000_000, processor: 100_000 };
const TIMEOUT = { factor: 10, usMin: 1_000_000, idlePolls: 3 };
const PERIOD_US_MAX = 3_000_000;
const LOCK_ROUNDS = 3;
const FILE_LOCK_US = 50_000;
/**
 * How long a transaction may stay open before it counts as leaked, in addition to `settle`. Prisma ends one after 5 s.
 */
const OPEN_US_MAX = 6_000_000;

export class RealPace implements Pace {
  readonly limits: PaceLimits;
  readonly rules: PaceRules = {
    avoidsBoots: true,
    endsEarly: true,
    confirmsSlowly: false,
    triesPlainRestart: true,
    rewindsCounters: true,
    restoresFiles: false,
    allowsOtherProtocols: false,
  };
  readonly settleUs: number;
  readonly suspects: Set<string> = new Set();
  /** The tables that are too large to be restored. */
  readonly large: Set<string> = new Set();
  readonly #stack: Stack;
  readonly #tap: RealTap;
  /** For each route: its shortest response time, and the longest pause before work that follows its response. */
  readonly #routes: Map<string, { fastestUs: number; lagUs: number }> = new Map();
  #last = { fastestUs: 0, lagUs: 0 };
  /** The longest expected pause in the work of the requests that were sent since the programs were last quiet. */
  #lagUs = 0;
  /** The number of file lock waits that exist without any request, such as that of a standby worker. */
  #idleWaits = Number.POSITIVE_INFINITY;

  constructor(stack: Stack, tap: RealTap, { recovery = "30s", settle = "1s" }: Pick<Processes, "recovery" | "settle">) {
    this.#stack = stack;
    this.#tap = tap;
    const confirmationRecoveryUs = microseconds(recovery);
    this.settleUs = microseconds(settle);
    this.limits = {
      recoveryUs: this.settleUs,
      confirmationRecoveryUs,
      jobsUs: 3 * confirmationRecoveryUs,
      restartUs: microseconds(stack.launch.startup ?? STARTUP) + confirmationRecoveryUs,
      openUs: OPEN_US_MAX + this.settleUs,
      pollDivisor: 16,
      // The time budget limits the number of suspensions instead.
      holdsMax: Number.POSITIVE_INFINITY,
      cheapMessagesMax: 12,
      warmUpsMax: 2,
      noiseRoundsMax: 2,
      confirmationRounds: 2,
    };
  }

  get nowUs(): number {
    return this.#stack.host.clock.monotonicUs();
  }

  sleep(durationUs: number): Promise<void> {
    return this.#stack.host.timers.sleep(durationUs);
  }

  untilAfter(sinceMs: number, durationUs: number): Promise<void> {
    return this.sleep(Math.max(0, 1000 * sinceMs + durationUs - this.#stack.host.clock.wallUs()));
  }

  /** Measures the response time of a request, and returns the request. Call it for every request. */
  timed(route: string, { response, abort }: Pending): Pending {
    const times = this.#routes.get(route) ?? { fastestUs: REQUEST_US_MAX, lagUs: 0 };
    const startUs = this.nowUs;
    this.#routes.set(route, times);
    this.#tap.hasHadRequest = true;
    this.#last = times;
    this.#lagUs = Math.max(this.#lagUs, times.lagUs);
    void response.then(({ status }) => {
      if (status !== null && status < 400) times.fastestUs = Math.min(times.fastestUs, this.nowUs - startUs);
      // The handler keeps running after its client has gone, so allow for the route's usual response time.
      else if (status === null) this.#lagUs = Math.max(this.#lagUs, times.fastestUs % REQUEST_US_MAX);
    });
    return { response, abort };
  }

  /**
   * Waits for background work. It also learns the pauses in the last route's work or, before the first request, what
   * the programs do on their own.
   */
  async observe(isAfterRead: boolean): Promise<void> {
    const durationUs = isAfterRead ? this.settleUs >> 2 : this.settleUs;
    const silenceUs = this.#silence();
    const endUs = this.nowUs + durationUs;
    for (let beforeUs = 0; this.nowUs < endUs; ) {
      await this.sleep(5 * POLL_US);
      this.#tap.isIdle = durationUs - (endUs - this.nowUs) > LAG_US_MAX;
      const nowUs = silenceUs();
      if (nowUs === 0 && beforeUs < LAG_US_MAX) this.#last.lagUs = Math.max(this.#last.lagUs, beforeUs + 20 * POLL_US);
      beforeUs = nowUs;
    }
    this.#tap.isIdle = false;
    this.#idleWaits = await this.#stack.sandbox.call("fileLockWaits");
  }

  async untilPolled(hasSettled: boolean): Promise<void> {
    const durationUs = hasSettled ? 0 : this.settleUs >> 3;
    await this.sleep(durationUs + Math.min(PERIOD_US_MAX, Math.ceil(1100 * this.#tap.periodMs)));
    await this.untilQuiet(() => false);
  }

  async untilQuiet(isDone: () => boolean): Promise<void> {
    const silenceUs = this.#silence();
    const quietUs = QUIET_US + 1.5 * this.#lagUs;
    const startUs = this.nowUs;
    for (; this.nowUs - startUs < quietUs + BUSY_US_MAX.statements; await this.#poll(startUs)) {
      if (isDone()) return;
      if (silenceUs() < quietUs || this.#awaitingReply().length > 0) continue;
      const isBusy = await this.#stack.sandbox.call("isBusy");
      if (silenceUs() >= quietUs + (isBusy ? BUSY_US_MAX.processor : 0)) break;
    }
    this.#lagUs = 0;
  }

  async untilBlocked(isDone: () => boolean, usual: readonly Message[]): Promise<boolean> {
    const tap = this.#tap;
    const silenceUs = this.#silence();
    const startUs = this.nowUs;
    const limitUs = Math.max(TIMEOUT.usMin, TIMEOUT.factor * (this.#last.fastestUs % REQUEST_US_MAX));
    // Request A stays suspended during this loop, so stop well before A's own timeout.
    for (let askUs = QUIET_US, idle = 0; this.nowUs - startUs < REQUEST_US_MAX / 2; await this.#poll(startUs)) {
      if (isDone() || tap.held === null || tap.held.blocksB) return true;
      if (silenceUs() === 0) askUs = QUIET_US;
      const pending = this.#awaitingReply().filter(({ who }) => who === "B");
      if (pending.some(({ connection }) => connection === tap.held!.message.connection) || this.#polls(usual))
        return true;
      if (silenceUs() > askUs) {
        askUs *= 2;
        if (await (pending.length > 0 ? this.#waitsForA(pending) : this.#waitsForFile())) return true;
      }
      // Require several idle polls in a row: a program is also idle just after it has sent a message, which only the
      // next poll shows.
      idle =
        pending.length === 0 && silenceUs() > limitUs && !(await this.#stack.sandbox.call("isBusy")) ? idle + 1 : 0;
      if (idle === TIMEOUT.idlePolls) break;
    }
    return isDone();
  }

  whyUntestable(messages: readonly Message[]): string | null {
    const table = messages.flatMap(({ statement }) => statement.writes).find((name) => this.large.has(name));
    return table === undefined
      ? null
      : `the table ${table} was written, which has over ${ROWS_MAX} rows and is not restored`;
  }

  #poll(startUs: number): Promise<void> {
    return this.sleep(Math.max(POLL_US, (this.nowUs - startUs) >> 4));
  }

  /** Returns a function that measures the time since the last message or reply. */
  #silence(): () => number {
    let seen = this.#tap.activity;
    let sinceUs = this.nowUs;
    return () => {
      if (seen === this.#tap.activity) return this.nowUs - sinceUs || 1;
      [seen, sinceUs] = [this.#tap.activity, this.nowUs];
      return 0;
    };
  }

  #awaitingReply(): Message[] {
    const { messages, connections } = this.#tap;
    return messages.filter(({ repliedAt, connection }) => repliedAt === undefined && connections.has(connection!));
  }

  /**
   * True if request B keeps retrying a lock and gets the same refusal, more often than when it runs alone (`usual`).
   */
  #polls(usual: readonly Message[]): boolean {
    const tap = this.#tap;
    const own = tap.messages.filter(({ who, reply }) => who === "B" && reply !== undefined);
    const last = own.findLast(({ statement }) => statement.locks || mayWrite(statement));
    if (last === undefined || !(last.statement.locks || last.statement.isUnknown)) return false;
    const countIn = (messages: readonly Message[]): number =>
      messages.filter((each) => each.reply === last.reply && tap.shapeOf(each) === tap.shapeOf(last)).length;
    return countIn(own) >= countIn(usual) + LOCK_ROUNDS;
  }

  /**
   * True if a process keeps waiting for a file lock, as PHP does for a session file that another request holds. It
   * checks twice, since a short wait may be for a holder other than the suspended request.
   */
  async #waitsForFile(): Promise<boolean> {
    const waits = async (): Promise<boolean> => (await this.#stack.sandbox.call("fileLockWaits")) > this.#idleWaits;
    if (!(await waits())) return false;
    await this.sleep(FILE_LOCK_US);
    return waits();
  }

  async #waitsForA(pending: readonly Message[]): Promise<boolean> {
    const { servers, proxy } = this.#stack;
    const ofA = [this.#tap.held!.message, ...this.#tap.messages.filter(({ who }) => who === "A")];
    for (const server of new Set(pending.map(({ to }) => to))) {
      const sessionsOf = (messages: readonly Message[]): number[] =>
        messages.flatMap(({ to, connection }) => (to === server ? [proxy.links.get(connection!)!.session] : []));
      const waits = await servers.get(server)!.waits();
      const holdersOf = (session: number): number[] =>
        waits.flatMap(([waiter, holder]) => (waiter === session ? holder! : []));
      const holders = new Set(sessionsOf(pending).flatMap(holdersOf));
      for (const each of holders) for (const next of holdersOf(each)) holders.add(next);
      if (sessionsOf(ofA).some((session) => holders.has(session))) return true;
    }
    return false;
  }
}
