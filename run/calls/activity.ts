/** What the simulator knows about the time of a call: whether it waited, what ended it, and what else went on. */
import type { WorldListeners } from "../../sim/world-options.ts";
import type { DueTimer } from "../../sim/engine.ts";
import type { Run } from "../run.ts";
import type { CallLog, LoggedCall } from "./call-log.ts";
import { Exchanges } from "./exchanges.ts";

/** A prompt reply may take twice as long as the quickest success, plus the longer of these two. */
const SLACK = { us: 40_000, trips: 10 };
/** Shorter timers only yield, as the turns of an event loop do. */
const TIMER_US_MIN = 200;
/** A guest knows the start of a timer only in whole milliseconds. */
const ROUNDING_US = 1_000;
const FIRINGS_MAX = 100;

/** Timers of one host that fired together, with what the host had sent until then. */
type Firing = ReturnType<Exchanges["latestOf"]> & { readonly timeUs: number; readonly setUs: readonly number[] };

export class Activity {
  /** How often each timer of a guest has caused an event, by its name and delay. */
  readonly timerCounts: Map<string, DueTimer & { count: number }> = new Map();
  readonly #calls: CallLog;
  readonly #run: Run;
  /** The duration of the quickest success of each function. */
  readonly #quickestUs: Map<string, number> = new Map();
  /** The open calls that must return, the oldest first. */
  readonly #open: Set<LoggedCall> = new Set();
  /** When a program did something that no open call can have caused. */
  readonly #backgroundUs: number[] = [];
  readonly #exchanges: Exchanges;
  /** For each participant, the latest timers that have fired. */
  readonly #firings: Map<string, Firing[]> = new Map();
  #timerFiredUs = -1;
  /** The bytes that programs had sent when the last open call ended. */
  #sentAtRest = Infinity;

  constructor(calls: CallLog) {
    this.#calls = calls;
    this.#run = calls.run;
    this.#exchanges = new Exchanges(calls);
  }

  /** Starts to follow timers and messages, which the questions below need. To be called before the first event. */
  watch(): void {
    const { world } = this.#run.control;
    this.#run.traffic.listener = this.#exchanges;
    const onDueTimers: WorldListeners["onDueTimers"] = (timers) => {
      // The guest's own timers take the place of the one timer of its host, which serves them all.
      this.#firings.get(world.runningHost ?? "")?.pop();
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
    if (!call.boot.rules.excusesNeedFacts || call.boot.rules.mayWait.includes(call.f)) return;
    if (this.#open.size === 0 && this.#sentBytes() > this.#sentAtRest) this.#backgroundUs.push(call.startUs);
    this.#open.add(call);
  }

  ended(call: LoggedCall): void {
    const { f, startUs, end } = call;
    if (end?.how === "succeeded")
      this.#quickestUs.set(f, Math.min(end.timeUs - startUs, this.#quickestUs.get(f) ?? Infinity));
    if (this.#open.delete(call) && this.#open.size === 0) this.#sentAtRest = this.#sentBytes();
  }

  /** Whether a call that ends now has taken about as long as a reply does. */
  isPrompt({ f, startUs }: LoggedCall): boolean {
    return this.#run.control.nowUs - startUs <= 2 * (this.#quickestUs.get(f) ?? 0) + this.#slackUs();
  }

  /** Whether a call that ends now can have reached a deadline, on whichever host. A short deadline needs a timer. */
  hasWaited(call: LoggedCall): boolean {
    return !this.isPrompt(call) || this.#timerFiredUs > call.startUs;
  }

  /** Whether a timer that was set during the call has just fired, while its host awaited a reply. */
  isEndedByOwnTimer(call: LoggedCall): boolean {
    const { boot, startUs } = call;
    const { nowUs } = this.#run.control;
    // A reply to another call may hide that this one still waits, and a fault may hold a reply up.
    const isAnswered = this.#calls.isCalm && this.#exchanges.wasAnsweredBy(boot.host, nowUs - this.#slackUs());
    if (isAnswered && this.#isAloneSince(call, startUs)) return false;
    const firings = (this.#firings.get(boot.host) ?? []).filter(({ timeUs }) => timeUs > startUs);
    // An abort may reach its caller a few turns of the event loop later.
    const latest = firings.filter(({ timeUs }) => nowUs - timeUs <= TIMER_US_MIN);
    const earlierUs = [startUs, ...firings.slice(0, firings.length - latest.length).map(({ timeUs }) => timeUs)];
    // A timer that a reply has set, and after which nothing was sent, is a delay and no deadline.
    const followsNoReply = (us: number): boolean => earlierUs.some((each) => Math.abs(each - us) <= ROUNDING_US);
    return latest.some(({ setUs, sentUs, unansweredUs }) => {
      // A call that queues for a connection awaits the reply to the request ahead of it.
      const isUnanswered = unansweredUs >= Math.max(0, startUs - boot.rules.timeoutUs);
      return setUs.some((us) => us >= startUs - ROUNDING_US && (sentUs >= us || (isUnanswered && followsNoReply(us))));
    });
  }

  /** Whether a server's last reply to a call that ends now has reported a conflict. */
  hasMetConflict(call: LoggedCall): boolean {
    const { boot, startUs } = call;
    const conflict = this.#exchanges.conflictSince(boot.host, startUs);
    if (conflict === null || !conflict.isFollowed) return conflict !== null;
    // The later request is the call's own, unless another call or an earlier timer of its host may have made it.
    const isOfBackground = ({ timeUs, setUs }: Firing): boolean =>
      timeUs >= conflict.timeUs && setUs.some((us) => us < conflict.timeUs);
    return !this.#isAloneSince(call, conflict.timeUs) || (this.#firings.get(boot.host) ?? []).some(isOfBackground);
  }

  /** A background transaction shows only where it begins or ends, which may be some time before or after the call. */
  hasBackgroundWork({ startUs, end, boot }: LoggedCall): boolean {
    const { timeoutUs } = boot.rules;
    return this.#backgroundUs.some((us) => us >= startUs - timeoutUs && us <= (end?.timeUs ?? Infinity) + timeoutUs);
  }

  #slackUs(): number {
    return Math.max(SLACK.us, SLACK.trips * this.#run.context.settings.latencyUs);
  }

  /** Whether no other call of its participant has been open since this time. */
  #isAloneSince(call: LoggedCall, sinceUs: number): boolean {
    const hasEnded = ({ end }: LoggedCall): boolean => end !== undefined && end.timeUs < sinceUs;
    return this.#calls.all.every((other) => other === call || other.boot !== call.boot || hasEnded(other));
  }

  #fired(setUs: readonly number[]): void {
    const { runningHost: host, nowUs: timeUs } = this.#run.control.world;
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
