/**
 * Writes to a host's log at a limited rate, so that a recurring event cannot flood it. Each topic has its own limit. Of
 * the lines that exceed the limit, the newest is written after a delay, with the number of omitted lines. A topic's
 * last line thus always shows its latest event.
 */
import type { Host, PlainData, Timer } from "../../sim/host.ts";

type Level = "info" | "warn" | "error";
type Line = { readonly level: Level; readonly message: string; readonly details: PlainData | undefined };

type Topic = {
  /**
   * The time at which this topic's rate limit has fully recovered, and allows `BURST_LINES` lines again. Each written
   * line moves it `LINE_EVERY_US` later.
   */
  restoredUs: number;
  /** The topic's latest message, whether it was written or not. */
  latest: string;
  /**
   * The newest line that exceeded the rate limit, the number of lines that it has displaced, and the timer that will
   * write it. Null if no line is delayed.
   */
  delayed: { line: Line; omittedCount: number; readonly timer: Timer } | null;
};

/** Number of lines that a topic may write at once. After that, it may write one in each `LINE_EVERY_US`. */
const BURST_LINES = 10;
const LINE_EVERY_US = 10_000_000;

export class LimitedLog {
  readonly #host: Pick<Host, "clock" | "timers" | "log">;
  readonly #topics: Map<string, Topic> = new Map();

  constructor(host: Pick<Host, "clock" | "timers" | "log">) {
    this.#host = host;
  }

  /**
   * Logs a line under the topic `name`, unless that topic has exceeded its rate limit. Topics are never forgotten, so
   * `name` must come from a bounded set. This method may be called from a synchronous handler.
   */
  write(name: string, level: Level, message: string, details?: () => PlainData): void {
    const nowUs = this.#host.clock.monotonicUs();
    const topic = this.#topics.get(name) ?? { restoredUs: nowUs, latest: message, delayed: null };
    this.#topics.set(name, topic);
    topic.latest = message;
    const line = { level, message, details: details?.() };
    const waitUs = topic.restoredUs - (BURST_LINES - 1) * LINE_EVERY_US - nowUs;
    if (topic.delayed !== null) {
      topic.delayed.line = line;
      topic.delayed.omittedCount += 1;
    } else if (waitUs > 0) {
      const timer = this.#host.timers.after(waitUs, () => this.#writeDelayed(topic), { sync: true });
      topic.delayed = { line, omittedCount: 0, timer };
    } else this.#emit(topic, line);
  }

  /** Like `write`, for a condition that is noticed again and again. It skips a repeat of the topic's latest message. */
  writeIfNew(name: string, level: Level, message: string): void {
    if (this.#topics.get(name)?.latest !== message) this.write(name, level, message);
  }

  /** Writes all delayed lines now, and cancels their timers. */
  close(): void {
    for (const topic of this.#topics.values()) this.#writeDelayed(topic);
  }

  #writeDelayed(topic: Topic): void {
    if (topic.delayed === null) return;
    const { line, omittedCount, timer } = topic.delayed;
    timer.cancel();
    topic.delayed = null;
    const omitted = omittedCount === 1 ? "1 similar line was" : `${omittedCount} similar lines were`;
    this.#emit(topic, omittedCount === 0 ? line : { ...line, message: `${line.message} (${omitted} omitted.)` });
  }

  #emit(topic: Topic, { level, message, details }: Line): void {
    topic.restoredUs = Math.max(topic.restoredUs, this.#host.clock.monotonicUs()) + LINE_EVERY_US;
    this.#host.log(message, details === undefined ? undefined : () => details, level);
  }
}
