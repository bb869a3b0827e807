/**
 * The operation queue of one disk. Operations complete one at a time, in the order of submission.
 *
 * Only the operation in service has a scheduled event, so a stall needs to hold back only that event. Latencies are at
 * least 1 us, so no two completions are simultaneous.
 */
import type { FileNames } from "./file-system.ts";
import type { EventKind, Incarnation, Kernel } from "../kernel.ts";

export const OPERATIONS = [
  "open",
  "close",
  "read",
  "write",
  "append",
  "truncate",
  "sync",
  "size",
  "rename",
  "unlink",
  "mkdir",
  "rmdir",
  "list",
  "syncDir",
] as const;

export type OperationName = (typeof OPERATIONS)[number];

/** A type of disk operation, with the constants that are derived from its name. */
export type OperationKind = {
  readonly name: OperationName;
  /** The name of the trigger point that follows the operation, such as "sync-done". */
  readonly done: string;
  /** The number that represents this type of operation in digests. */
  readonly code: number;
};

export const KINDS = Object.fromEntries(
  OPERATIONS.map((name, i) => [name, { name, done: `${name}-done`, code: (i + 1) << 24 }]),
) as { readonly [name in OperationName]: OperationKind };

export type Effect<T = unknown> = (operation: Operation) => T;

export type Operation = {
  readonly kind: OperationKind;
  /** The sequence number of the operation on its disk. It is also the key of the operation's random draws. */
  readonly ordinal: number;
  readonly incarnation: Incarnation;
  readonly path: string;
  /** The hash that represents the path in digests. */
  readonly pathHash: number;
  readonly names?: FileNames | undefined;
  /** The number of bytes to read or write. */
  readonly length: number;
  /** Performs the operation and returns the value for its promise. Throws DiskError. */
  readonly effect: Effect;
  /**
   * The effect of a sync that is queued when this operation succeeds, and that then settles this operation's promise.
   * Null except for `writeAndSync`.
   */
  readonly linkedSync: Effect | null;
  resolve: (value: never) => void;
  reject: (error: unknown) => void;
  next: Operation | null;
  isHeld: boolean;
};

export type ServiceHooks = {
  /** Returns how long the operation takes, at least 1 us. Called when the operation reaches the head of the queue. */
  latencyUs(operation: Operation): number;
  /** Performs the operation. Called when its latency has elapsed. */
  complete(operation: Operation): void;
  /** Called for each operation that a stall delayed, when the stall ends. */
  onDelayed(operation: Operation): void;
};

export class ServiceQueue {
  static readonly #SERVED: EventKind = {
    name: "disk.complete",
    sync: null,
    run: (queue: ServiceQueue, operation: Operation) => queue.#served(operation),
  };
  readonly #kernel: Kernel;
  readonly #hooks: ServiceHooks;
  #head: Operation | null = null;
  #tail: Operation | null = null;
  #serving: Operation | null = null;
  /** The number of active stalls. Operations complete only while it is 0. */
  #stalls = 0;

  constructor(kernel: Kernel, hooks: ServiceHooks) {
    this.#kernel = kernel;
    this.#hooks = hooks;
  }

  push(operation: Operation): void {
    if (this.#tail === null) {
      this.#head = operation;
      this.#tail = operation;
      this.#serve(operation);
    } else {
      this.#tail.next = operation;
      this.#tail = operation;
    }
  }

  stall(): void {
    this.#stalls += 1;
  }

  endStall(): void {
    this.#stalls -= 1;
    if (this.#stalls > 0) return;
    const head = this.#head;
    for (let held = head; head?.isHeld && held !== null; held = held.next) this.#hooks.onDelayed(held);
    if (head?.isHeld) {
      head.isHeld = false;
      this.#serve(head);
    }
  }

  /**
   * Empties the queue. Returns the operation that was in service, or null if there was none or a stall was holding it.
   */
  drop(): Operation | null {
    const serving = this.#serving;
    this.#head = null;
    this.#tail = null;
    this.#serving = null;
    return serving === null || serving.isHeld ? null : serving;
  }

  #serve(operation: Operation): void {
    const { nowUs } = this.#kernel;
    this.#serving = operation;
    const { incarnation: owner } = operation;
    const servedUs = nowUs + this.#hooks.latencyUs(operation);
    const isSync = operation.linkedSync !== null;
    this.#kernel.at(servedUs, { owner, kind: ServiceQueue.#SERVED, a: this, b: operation, isSync, tieKey: 0 });
  }

  #served(operation: Operation): void {
    if (this.#head !== operation) return; // The operation was dropped when its process ended.
    if (this.#stalls > 0) {
      operation.isHeld = true;
      return;
    }
    this.#serving = null;
    this.#head = operation.next;
    if (operation.next === null) this.#tail = null;
    this.#hooks.complete(operation);
    // Check the head again: completing the operation may have crashed or rebooted the host, which resets the queue.
    const head = this.#head;
    if (head !== null && head === operation.next) this.#serve(head);
  }
}
