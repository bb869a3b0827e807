/** The listeners of a document. A change that a listener makes is queued, so that all get the events in order. */
import { copyPlain, type Patch } from "./patch-list.ts";

/** What a listener gets: the fields that were edited, and bytes for `receive` that it may send or store. */
export type DocumentEvent<Field = string> = { fields: readonly Field[]; changes: Uint8Array; isLocal: boolean };

/** What an observer gets for one call of `update` or `receive`. */
export type PatchEvent = {
  /** How the result of `read` has changed, in order. The observer may keep and modify the values in them. */
  readonly patches: readonly Patch[];
  /** The option `origin` of that call. */
  readonly origin: unknown;
  /** False for `receive`. */
  readonly isLocal: boolean;
};

type Observer = { readonly listener: (event: PatchEvent) => void };
type Delivery = {
  readonly event: DocumentEvent | null;
  readonly patched: PatchEvent | null;
  /** A patch cannot be applied twice, so an observer gets only the changes that were made after it was added. */
  readonly observers: readonly Observer[];
};

export class Listeners {
  readonly #subscribers: Set<(event: DocumentEvent) => void> = new Set();
  readonly #observers: Set<Observer> = new Set();
  readonly #queue: Delivery[] = [];

  get hasSubscribers(): boolean {
    return this.#subscribers.size > 0;
  }

  get hasObservers(): boolean {
    return this.#observers.size > 0;
  }

  subscribe(listener: (event: DocumentEvent) => void): () => void {
    this.#subscribers.add(demandFunction(listener));
    return () => void this.#subscribers.delete(listener);
  }

  observe(listener: (event: PatchEvent) => void): () => void {
    const observer = { listener: demandFunction(listener) };
    this.#observers.add(observer);
    return () => void this.#observers.delete(observer);
  }

  /** Throws AggregateError if listeners threw, after all of them were called. */
  notify(event: DocumentEvent | null, patched: PatchEvent | null): void {
    if (event === null && patched === null) return;
    if (this.#queue.push({ event, patched, observers: patched === null ? [] : [...this.#observers] }) > 1) return;
    const errors: unknown[] = [];
    for (const delivery of this.#queue) this.#deliver(delivery, errors);
    this.#queue.length = 0;
    if (errors.length > 0) throw new AggregateError(errors, "The document has changed, but a listener threw.");
  }

  #deliver({ event, patched, observers }: Delivery, errors: unknown[]): void {
    for (const observer of observers) {
      if (!this.#observers.has(observer)) continue;
      // An observer puts the values into its own copy, where later patches change them. So no two may share them.
      const isLast = observer === observers.at(-1);
      call(observer.listener, isLast ? patched! : { ...patched!, patches: copyPlain(patched!.patches) }, errors);
    }
    if (event === null) return;
    for (const listener of [...this.#subscribers]) if (this.#subscribers.has(listener)) call(listener, event, errors);
  }
}

function call<E>(listener: (event: E) => void, event: E, errors: unknown[]): void {
  try {
    listener(event);
  } catch (error) {
    errors.push(error);
  }
}

function demandFunction<F>(listener: F): F {
  if (typeof listener !== "function") throw new TypeError("A listener must be a function.");
  return listener;
}
