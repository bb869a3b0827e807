/**
 * Tracks timers and messages during calls, to determine whether a call waited, whether its own timer ended it, and
 * whether background work overlapped it.
 */
import type { WorldListeners } from "../../sim/world-options.ts";
import type { DueTimer } from "../../sim/engine.ts";
import type { Run } from "../../run/run.ts";
import type { CallLog, LoggedCall } from "./call-log.ts";
import { Exchanges } from "./exchanges.ts";

/**
 * Tolerance for a call to count as prompt: it may take twice as long as its function's quickest success, plus the
 * longer of `us` microseconds and `trips` times the network latency.
 */
const SLACK = { us: 40_000, trips: 10 };
/** Timers with a shorter delay than this are ignored. They only yield to the event loop, and are not timeouts. */
const TIMER_US_MIN = 200;
/** Tolerance for comparing the times at which timers were set. A guest program records them in whole milliseconds. */
const ROUNDING_US = 1_000;
const FIRINGS_MAX = 100;

/**
 * A group of timers that fired together on one host. `setUs` has the time at which each timer was set, and the other
 * fields give the host's latest sends at that moment.
 */
type Firing = ReturnType<Exchanges["latestOf"]> & { readonly timeUs: number; readonly setUs: readonly number[] };

export class Activity {
  /** The number of events that each timer of a guest program has caused, keyed by callback name and delay. */
  readonly timerCounts: Map<string, DueTimer & { count: number }> = new Map();
  readonly #calls: CallLog;
  readonly #run: Run;
  /** The duration of each function's quickest successful call, keyed by function name. */
  readonly #quickestUs: Map<string, number> = new Map();
  /** The open calls of functions that are required to return, oldest first. */
  readonly #open: Set<LoggedCall> = new Set();
  /** The times of background work: timers and messages that no open call can have caused. */
  readonly #backgroundUs: number[] = [];
  readonly #exchanges: Exchanges;
  /** The most recent timer firings of each participant, keyed by host name. */
  readonly #firings: Map<string, Firing[]> = new Map();
  #timerFiredUs = -1;
  /** The total bytes that programs had sent when the number of open calls last fell to zero. Infinity before that. */
  #sentAtRest = Infinity;

  constructor(calls: CallLog) {
    this.#calls = calls;
    this.#run = calls.run;
    this.#exchanges = new Exchanges(calls);
  }

  /**
   * Starts to track timers and messages, which the queries of this class rely on. Call it before the run's first event.
   */
  watch(): void {
    const { world } = this.#run.control;
    this.#run.traffic.listener = this.#exchanges;
    const onDueTimers: WorldListeners["onDueTimers"] = (timers) => {
      // A guest program runs all its timers from one host timer. Replace that timer's firing with the guest's timers.
      this.#firings.get(this.#runningRoot() ?? "")?.pop();
      this.#fired(timers.map(({ ageUs }) => world.nowUs - ageUs));
      if (timers[0] !== undefined) this.#count(timers[0]);
    };
    const watchTimer: WorldListeners["watchTimer"] = (delayUs, callback) => {
      if (delayUs < TIMER_US_MIN) return callback;
      const setUs = world.nowUs;
      return () => {
        const [oldest] = this.#open;
        this.#timerFiredUs = world.nowUs;
        if (oldest === undefined || setUs < oldest.startUs) this.#backgroundUs.push(world.nowUs);
        this.#fired([setUs]);
        return callback();
      };
    };
    world.listen({ onDueTimers, watchTimer });
  }

  began(call: LoggedCall): void {
    if (call.boot.rules.mayWait.includes(call.f)) return;
    if (this.#open.size === 0 && this.#sentBytes() > this.#sentAtRest) this.#backgroundUs.push(call.startUs);
    this.#open.add(call);
  }

  ended(call: LoggedCall): void {
    const { f, startUs, end } = call;
    if (end?.how === "succeeded")
      this.#quickestUs.set(f, Math.min(end.timeUs - startUs, this.#quickestUs.get(f) ?? Infinity));
    if (this.#open.delete(call) && this.#open.size === 0) this.#sentAtRest = this.#sentBytes();
  }

  /** True if a call that ends now took no longer than an ordinary reply, judging by its function's quickest success. */
  isPrompt({ f, startUs }: LoggedCall): boolean {
    return this.#run.control.nowUs - startUs <= 2 * (this.#quickestUs.get(f) ?? 0) + this.#slackUs();
  }

  /**
   * True if a call that ends now may have reached a timeout on any host: the call was slow, or a timer fired during it.
   */
  hasWaited(call: LoggedCall): boolean {
    return !this.isPrompt(call) || this.#timerFiredUs > call.startUs;
  }

  /**
   * True if the call seems to have been ended by its own timeout: a timer that was set during the call has just fired,
   * while the caller's host awaited a reply.
   */
  isEndedByOwnTimer(call: LoggedCall): boolean {
    const { boot, startUs } = call;
    const { nowUs } = this.#run.control;
    // Trust the replies only if there was no fault, which could delay a reply in transit, and no other call, whose
    // reply could hide that this call still waits.
    const isAnswered = this.#calls.isFaultFree && this.#exchanges.wasAnsweredBy(boot.host, nowUs - this.#slackUs());
    if (isAnswered && this.#isAloneSince(call, startUs)) return false;
    const firings = (this.#firings.get(boot.host) ?? []).filter(({ timeUs }) => timeUs > startUs);
    // Include timers that fired a moment ago, because an abort may reach its caller a few turns of the event loop
    // later.
    const latest = firings.filter(({ timeUs }) => nowUs - timeUs <= TIMER_US_MIN);
    const earlierUs = [startUs, ...firings.slice(0, firings.length - latest.length).map(({ timeUs }) => timeUs)];
    // A timer that was set on a reply, with nothing sent afterwards, is a delay and not a timeout. So check that the
    // timer was set when the call began or when an earlier timer fired.
    const followsNoReply = (us: number): boolean => earlierUs.some((each) => Math.abs(each - us) <= ROUNDING_US);
    return latest.some(({ setUs, sentUs, unansweredUs }) => {
      // Earlier requests count too, because a call that is queued for a connection awaits the reply to the request
      // ahead of it.
      const isUnanswered = unansweredUs >= Math.max(0, startUs - boot.rules.timeoutUs);
      return setUs.some((us) => us >= startUs - ROUNDING_US && (sentUs >= us || (isUnanswered && followsNoReply(us))));
    });
  }

  /** True if the last server reply to a call that ends now reported a conflict, such as a serialization failure. */
  hasMetConflict(call: LoggedCall): boolean {
    const { boot, startUs } = call;
    const conflict = this.#exchanges.conflictSince(boot.host, startUs);
    if (conflict === null || !conflict.isFollowed) return conflict !== null;
    // A later request followed the conflict. The conflict still counts if another call, or a timer set before the
    // conflict, may have sent that request.
    const isOfBackground = ({ timeUs, setUs }: Firing): boolean =>
      timeUs >= conflict.timeUs && setUs.some((us) => us < conflict.timeUs);
    return !this.#isAloneSince(call, conflict.timeUs) || (this.#firings.get(boot.host) ?? []).some(isOfBackground);
  }

  /**
   * True if background work occurred within one timeout of the call. The margin is needed because a background
   * transaction is visible only when it begins or ends.
   */
  hasBackgroundWork({ startUs, end, boot }: LoggedCall): boolean {
    const { timeoutUs } = boot.rules;
    return this.#backgroundUs.some((us) => us >= startUs - timeoutUs && us <= (end?.timeUs ?? Infinity) + timeoutUs);
  }

  #slackUs(): number {
    return Math.max(SLACK.us, SLACK.trips * this.#run.context.settings.latencyUs);
  }

  /** True if no other call of the same participant has been open since `sinceUs`. */
  #isAloneSince(call: LoggedCall, sinceUs: number): boolean {
    const hasEnded = ({ end }: LoggedCall): boolean => end !== undefined && end.timeUs < sinceUs;
    return this.#calls.all.every((other) => other === call || other.boot !== call.boot || hasEnded(other));
  }

  /** Returns the host whose event is running, or null. A child process or thread counts as the host that started it. */
  #runningRoot(): string | null {
    const { control } = this.#run;
    const { runningHost } = control.world;
    return runningHost === null ? null : control.host(runningHost).root.name;
  }

  #fired(setUs: readonly number[]): void {
    const host = this.#runningRoot();
    const timeUs = this.#run.control.nowUs;
    if (host === null || !this.#run.context.clients.includes(host)) return;
    const recent = this.#firings.get(host) ?? [];
    if (recent.length === FIRINGS_MAX) recent.shift();
    recent.push({ timeUs, setUs, ...this.#exchanges.latestOf(host) });
    this.#firings.set(host, recent);
  }

  #count(timer: DueTimer): void {
    const key = `${timer.callback.name} ${timer.delayMs}`;
    if (!this.timerCounts.has(key)) this.timerCounts.set(key, { ...timer, count: 0 });
    this.timerCounts.get(key)!.count++;
  }

  #sentBytes(): number {
    return [...this.#run.traffic.bytes.values()].reduce((sum, bytes) => sum + bytes, 0);
  }
}
