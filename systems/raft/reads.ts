/**
 * The pending linearizable reads of one node. Each waits for the leader to confirm a read index, and then for that
 * index to be applied.
 *
 * Each attempt has its own id (context). A retried read requests a new index, because the reply to the first attempt
 * may come from a leader that has since been replaced (etcd issue 20418).
 */
import { firstIdOfBoot } from "../kit/boot-ids.ts";
import type { RaftOptions } from "./options.ts";
import type { StepListener } from "./step.ts";

type WaitingRead = {
  readonly done: (isConfirmed: boolean) => void;
  readonly deadlineUs: number;
  /** The index that must be applied before the read is served, or -1 until the leader has confirmed it. */
  index: number;
};

/**
 * Size of the range of read ids (contexts) that each boot gets. Boots use different ranges, because a reply can arrive
 * after a restart.
 */
const CONTEXTS_MAX = 0x1000_0000;

export class Reads {
  readonly #timeoutUs: number;
  readonly #readsMax: number;
  readonly #step: StepListener;
  #nextContext: number;
  // The pending reads by context. They are in order of deadline, since all have the same timeout.
  readonly #waiting: Map<number, WaitingRead> = new Map();

  /**
   * `incarnation` is the host's boot number. `used` is the number of read contexts that earlier instances of the node
   * have used in this boot.
   */
  constructor(options: RaftOptions, incarnation: number, step: StepListener, used: number = 0) {
    this.#timeoutUs = 2 * options.electionTimeoutUsMax;
    this.#readsMax = options.readsMax;
    this.#nextContext = firstIdOfBoot(incarnation, CONTEXTS_MAX) + used;
    this.#step = step;
  }

  get isEmpty(): boolean {
    return this.#waiting.size === 0;
  }

  /**
   * Registers a read, and returns its new context (id). `done` is then called exactly once. Returns 0, without
   * registering it, if `readsMax` reads are pending.
   */
  add(nowUs: number, done: (isConfirmed: boolean) => void): number {
    if (this.#waiting.size >= this.#readsMax) return 0;
    const context = this.#nextContext++;
    this.#waiting.set(context, { done, deadlineUs: nowUs + this.#timeoutUs, index: -1 });
    return context;
  }

  confirm(context: number, index: number): void {
    const read = this.#waiting.get(context);
    // Ignore a duplicate confirmation of the same read.
    if (read !== undefined && read.index === -1) read.index = index;
  }

  fail(context: number): void {
    const read = this.#waiting.get(context);
    if (read === undefined) return;
    this.#waiting.delete(context);
    this.#step("drop-read", context);
    read.done(false);
  }

  /** Completes the reads whose index has been applied, and fails the reads that have timed out. */
  serve(applied: number, nowUs: number): void {
    for (const [context, read] of this.#waiting) {
      if (read.index !== -1 && read.index <= applied) {
        this.#waiting.delete(context);
        this.#step("serve-read", context, read.index);
        read.done(true);
      } else if (nowUs >= read.deadlineUs) {
        this.fail(context);
      }
    }
  }
}
