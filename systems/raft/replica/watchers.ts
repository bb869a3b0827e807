/**
 * Implements `onApplied`: passes the applied commands to a replica's listeners. Each listener has its own bounded
 * backlog, gets its own copies, and never runs inside `apply` or a call of the replica.
 */
import type { Host } from "../../../sim/host.ts";
import { demand } from "../../kit/demands.ts";
import { inLaterEvent } from "../../kit/host-end.ts";
import type { Knob } from "../../kit/knob.ts";
import type { Entry } from "../message.ts";
import { copyOfResult } from "./calls.ts";
import { callListener } from "./notices.ts";
import { type Outcome, resultOf } from "./outcome.ts";

/**
 * An event of `onApplied`. A command comes with its log `index`, and with the `result` or `error` that `submit` gives
 * for it. `isSnapshot` means that the listener has missed changes up to `index`. Until that listener returns or awaits,
 * `readLocal` shows exactly the state at that index, and the next events continue from there.
 */
export type AppliedEvent<Command, Result> =
  | { readonly index: number; readonly command: Command; readonly result: Result; readonly isSnapshot?: undefined }
  | { readonly index: number; readonly command: Command; readonly error: unknown; readonly isSnapshot?: undefined }
  | { readonly index: number; readonly isSnapshot: true };

type Listener = (event: AppliedEvent<never, never>) => unknown;
type WatcherInit = { readonly host: Host; readonly listener: Listener; readonly appliedIndex: () => number };

/** Maximum number of commands that wait for one listener. */
export const BACKLOG_MAX: Knob = { value: 100_000 };
/** Maximum total size of the commands that wait for one listener. */
export const BACKLOG_BYTES_MAX: Knob = { value: 67_108_864 };

export class Watchers {
  readonly #watchers: Set<Watcher> = new Set();

  /** Registers a listener, and returns a function that removes it. */
  add(init: WatcherInit): () => void {
    demand(typeof init.listener === "function", "listener", "a function", init.listener);
    const watcher = new Watcher(init);
    this.#watchers.add(watcher);
    return () => {
      watcher.isCancelled = true;
      this.#watchers.delete(watcher);
    };
  }

  /** Queues a command that has just been applied for all listeners. */
  push(entry: Entry, outcome: Outcome): void {
    if (this.#watchers.size > 0) for (const watcher of this.#watchers) watcher.push(entry, outcome);
  }

  /**
   * Queues an `isSnapshot` event for all listeners, which tells them that they have missed changes. Call it when the
   * state changes other than by a command.
   */
  skip(): void {
    for (const watcher of this.#watchers) watcher.skip();
  }
}

class Watcher {
  isCancelled = false;
  readonly #init: WatcherInit;
  readonly #decoder = new TextDecoder();
  readonly #queue: { readonly entry: Entry; readonly outcome: Outcome }[] = [];
  /** The number and total size of the undelivered commands, including those that `#deliver` has taken from the queue. */
  readonly #backlog = { count: 0, bytes: 0 };
  /**
   * True if the listener has missed changes, and is due an `isSnapshot` event. No command is queued meanwhile, because
   * that event will cover it.
   */
  #hasMissed = false;
  #isDelivering = false;

  constructor(init: WatcherInit) {
    this.#init = init;
  }

  push(entry: Entry, outcome: Outcome): void {
    const backlog = this.#backlog;
    this.#hasMissed ||= backlog.count >= BACKLOG_MAX.value || backlog.bytes >= BACKLOG_BYTES_MAX.value;
    if (this.#hasMissed) return;
    backlog.count += 1;
    backlog.bytes += entry.data.length;
    this.#queue.push({ entry, outcome: copyOf(outcome) });
    this.#schedule();
  }

  skip(): void {
    this.#hasMissed = true;
    this.#schedule();
  }

  #schedule(): void {
    if (this.#isDelivering) return;
    this.#isDelivering = true;
    inLaterEvent(this.#init.host, () => this.#deliver());
  }

  async #deliver(): Promise<void> {
    if (this.#hasMissed && this.#queue.length === 0) {
      this.#hasMissed = false;
      await this.#notify({ index: this.#init.appliedIndex(), isSnapshot: true });
    }
    for (const { entry, outcome } of this.#queue.splice(0)) {
      this.#backlog.count -= 1;
      this.#backlog.bytes -= entry.data.length;
      // Parse the command again, because `apply` may have changed its own copy, or made that a part of the state.
      const { command } = JSON.parse(this.#decoder.decode(entry.data));
      const done = this.#notify({ index: entry.index, command, ...outcome } as AppliedEvent<never, never>);
      if (done !== null) await done;
    }
    this.#isDelivering = false;
    if (this.#hasMissed || this.#queue.length > 0) this.#schedule();
  }

  #notify(event: AppliedEvent<never, never>): Promise<unknown> | null {
    return this.isCancelled ? null : callListener(this.#init.host, this.#init.listener, event);
  }
}

/** Copies the result of a command, which may be a part of the state that later commands change. */
function copyOf(outcome: Outcome): Outcome {
  try {
    return { result: copyOfResult(resultOf(outcome), false) };
  } catch (error) {
    return { error };
  }
}
