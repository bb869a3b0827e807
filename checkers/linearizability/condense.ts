/**
 * Collects a history for a linearizability checker without holding its events, which need more memory than its
 * operations. The checker reads only the operations. The steps around it read events to detect the model, to find a
 * write that succeeded, and to describe a malformed history. So those events are kept that decide these three things.
 */
import type { HistoryStream, RecordedHistory } from "../formats/read-history.ts";
import { type HistoryEvent, HistoryError, Pairing } from "../history.ts";
import { hasNamedWriteSucceeded } from "../writes.ts";
import { guessModel, LINEARIZABLE_CHECKERS } from "./checkers.ts";

/**
 * Reads a history to its end. The result has the same verdict or error under `model`, or under the detected model, as
 * the whole history. If it has `operations`, its `events` may be incomplete.
 */
export function condenseHistory(stream: HistoryStream, model: string | undefined): RecordedHistory {
  const head = { ...stream, events: [] as HistoryEvent[] };
  let condenser: Condenser | undefined;
  for (const event of stream.events) {
    if (condenser !== undefined) condenser.add(event);
    // The test reads all events so far, so it is repeated only when their number has doubled.
    else if (Number.isInteger(Math.log2(head.events.push(event))) && needsOnlyOperations(head, model))
      condenser = new Condenser(head.events);
  }
  return condenser?.finish(head) ?? head;
}

function needsOnlyOperations(head: RecordedHistory, model: string | undefined): boolean {
  const name = model ?? guessModel(head);
  // A later transaction can change this guess to one of Elle's models, which read events.
  if (model === undefined && name === "multi-register") return false;
  return LINEARIZABLE_CHECKERS.some((checker) => checker.name === name) && hasNamedWriteSucceeded(head.events);
}

/** Pairs events. It keeps the head, the first call of each function with and without a key, and all after an error. */
class Condenser {
  readonly #pairing = new Pairing();
  readonly #kept: Set<HistoryEvent>;
  readonly #functions = { keyed: new Set<string>(), plain: new Set<string>() };
  #error: HistoryError | undefined;

  constructor(head: readonly HistoryEvent[]) {
    this.#kept = new Set(head);
    for (const event of head) this.add(event);
  }

  add(event: HistoryEvent): void {
    try {
      if (this.#error === undefined && !this.#isKept(event, this.#pairing.add(event))) return;
    } catch (error) {
      if (!(error instanceof HistoryError)) throw error;
      this.#error = error;
      for (const invocation of this.#pairing.openInvocations()) this.#kept.add(invocation);
    }
    this.#kept.add(event);
  }

  /** An error of the pairing is thrown only when the operations are read, because all other errors take precedence. */
  finish(head: RecordedHistory): RecordedHistory {
    const error = this.#error;
    const operations = this.#pairing.finish();
    const get = (): typeof operations => {
      if (error !== undefined) throw error;
      return operations;
    };
    // The build would turn a getter in a literal with a spread into a value.
    return Object.defineProperty({ ...head, events: [...this.#kept] }, "operations", { get, enumerable: true });
  }

  #isKept({ f, key }: HistoryEvent, invocation: HistoryEvent | undefined): boolean {
    if (invocation !== undefined) return this.#kept.has(invocation);
    const seen = key === undefined ? this.#functions.plain : this.#functions.keyed;
    return seen.size < seen.add(f).size;
  }
}
