/** What the simulator knows about the time of a call: whether it waited, and whether programs worked outside of calls. */
import type { Run } from "../run.ts";
import type { LoggedCall } from "./call-log.ts";

/** A prompt reply may take twice as long as the quickest success, plus the longer of these two. */
const SLACK = { us: 40_000, trips: 10 };
/** Shorter timers only yield, as the turns of an event loop do. */
const TIMER_US_MIN = 200;

export class Activity {
  readonly #run: Run;
  /** The duration of the quickest success of each function. */
  readonly #quickestUs: Map<string, number> = new Map();
  /** The open calls that must return, the oldest first. */
  readonly #open: Set<LoggedCall> = new Set();
  /** When a program did something that no open call can have caused. */
  readonly #backgroundUs: number[] = [];
  #timerFiredUs = -1;
  /** The bytes that programs had sent when the last open call ended. */
  #sentAtRest = Infinity;

  constructor(run: Run) {
    this.#run = run;
  }

  /** Starts to follow the timers, for `hasWaited` and `hasBackgroundWork`. To be called before the first event. */
  watchTimers(): void {
    const { world } = this.#run.control;
    world.watchTimer = (delayUs, callback) => {
      if (delayUs < TIMER_US_MIN) return callback;
      const setUs = world.nowUs;
      return () => {
        const [oldest] = this.#open;
        this.#timerFiredUs = world.nowUs;
        if (oldest === undefined || setUs < oldest.startUs) this.#backgroundUs.push(world.nowUs);
        return callback();
      };
    };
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
    const { control, context } = this.#run;
    const slackUs = Math.max(SLACK.us, SLACK.trips * context.settings.latencyUs);
    return control.nowUs - startUs <= 2 * (this.#quickestUs.get(f) ?? 0) + slackUs;
  }

  /** Whether a call that ends now can have reached a deadline, on whichever host. A short deadline needs a timer. */
  hasWaited(call: LoggedCall): boolean {
    return !this.isPrompt(call) || this.#timerFiredUs > call.startUs;
  }

  /** A background transaction shows only where it begins or ends, which may be some time before or after the call. */
  hasBackgroundWork({ startUs, end, boot }: LoggedCall): boolean {
    const { timeoutUs } = boot.rules;
    return this.#backgroundUs.some((us) => us >= startUs - timeoutUs && us <= (end?.timeUs ?? Infinity) + timeoutUs);
  }

  #sentBytes(): number {
    return [...this.#run.traffic.bytes.values()].reduce((sum, bytes) => sum + bytes, 0);
  }
}
