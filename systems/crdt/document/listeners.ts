/**
 * The listeners of a document. Events for changes that a listener makes are queued, so that every listener receives the
 * events in order.
 */
import { copyPlain, type Patch } from "./patch-list.ts";

/**
 * The event that a `subscribe` listener gets: the fields that changed, and the encoded `changes`, which it may store or
 * send to a peer's `receive`.
 */
export type DocumentEvent<Field = string> = {
  /**
   * The names of the changed fields. Fields that only other versions of the record have are left out, so the list can
   * be empty.
   */
  fields: readonly Field[];
  /** The encoded change. It has only what was new to the document, and nothing that the change has deleted. */
  changes: Uint8Array;
  /** True if the change was made locally, and false if it came from `receive`. */
  isLocal: boolean;
  /** The `origin` option of the `update` or `receive` call that made the change. */
  origin?: unknown;
};

/** The event that an `observe` listener gets for one call of `update` or `receive`. */
export type PatchEvent = {
  /**
   * The changes to the document's `read()` value, in the order in which to apply them. The observer may keep and modify
   * the values in them.
   */
  readonly patches: readonly Patch[];
  /** The `origin` option of the `update` or `receive` call that made the change. */
  readonly origin: unknown;
  /** True if the change was made locally, and false if it came from `receive`. */
  readonly isLocal: boolean;
};

/**
 * A function that gets the patches of each change before any listener does, while the document has exactly the state
 * that they lead to. It must not edit the document or modify the patches.
 */
export type Follower = (patches: readonly Patch[]) => void;

type Observer = { readonly listener: (event: PatchEvent) => void };
type Delivery = {
  readonly event: DocumentEvent | null;
  readonly patched: PatchEvent | null;
  /**
   * The observers that were registered when the change was made. One added later already starts from the changed value,
   * so it must not get these patches.
   */
  readonly observers: readonly Observer[];
};

export class Listeners {
  // These arrays are replaced instead of modified, so a notification in progress can iterate without copying them.
  #subscribers: readonly ((event: DocumentEvent) => void)[] = [];
  #observers: readonly Observer[] = [];
  #followers: readonly Follower[] = [];
  readonly #queue: Delivery[] = [];

  get hasSubscribers(): boolean {
    return this.#subscribers.length > 0;
  }

  get hasObservers(): boolean {
    return this.#observers.length > 0 || this.#followers.length > 0;
  }

  subscribe(listener: (event: DocumentEvent) => void): () => void {
    if (!this.#subscribers.includes(demandFunction(listener))) this.#subscribers = [...this.#subscribers, listener];
    return () => {
      this.#subscribers = this.#subscribers.filter((other) => other !== listener);
    };
  }

  observe(listener: (event: PatchEvent) => void): () => void {
    const observer = { listener: demandFunction(listener) };
    this.#observers = [...this.#observers, observer];
    return () => {
      this.#observers = this.#observers.filter((other) => other !== observer);
    };
  }

  follow(follower: Follower): () => void {
    this.#followers = [...this.#followers, follower];
    return () => {
      this.#followers = this.#followers.filter((other) => other !== follower);
    };
  }

  /**
   * Delivers the events to subscribers and observers, or queues them if a delivery is in progress. If any listener
   * throws, throws AggregateError after all have been called.
   */
  notify(event: DocumentEvent | null, patched: PatchEvent | null): void {
    if (event === null && patched === null) return;
    if (patched !== null) for (const follower of this.#followers) follower(patched.patches);
    if (this.#queue.push({ event, patched, observers: patched === null ? [] : this.#observers }) > 1) return;
    const errors: unknown[] = [];
    for (const delivery of this.#queue) this.#deliver(delivery, errors);
    this.#queue.length = 0;
    if (errors.length > 0) throw new AggregateError(errors, "The document has changed, but a listener threw.");
  }

  #deliver({ event, patched, observers }: Delivery, errors: unknown[]): void {
    for (const observer of observers) {
      if (observers !== this.#observers && !this.#observers.includes(observer)) continue;
      // Every observer but the last gets a copy of the patches, because an observer may keep their values and modify
      // them later.
      const isLast = observer === observers.at(-1);
      call(observer.listener, isLast ? patched! : { ...patched!, patches: copyPlain(patched!.patches) }, errors);
    }
    if (event === null) return;
    const subscribers = this.#subscribers;
    for (const listener of subscribers)
      if (subscribers === this.#subscribers || this.#subscribers.includes(listener)) call(listener, event, errors);
  }
}

function call<E>(listener: (event: E) => void, event: E, errors: unknown[]): void {
  try {
    listener(event);
  } catch (error) {
    errors.push(error);
  }
}

export function demandFunction<F>(listener: F): F {
  if (typeof listener !== "function") throw new TypeError("A listener must be a function.");
  return listener;
}
