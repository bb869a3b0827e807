/** The received updates and partial states that wait for their causal dependencies. */
import type { Knob } from "../../kit/knob.ts";
import type { Actor, Clock } from "../causal/clock.ts";
import { equalBytes } from "../../kit/bytes.ts";
import { HoldBack } from "../replication/hold-back.ts";
import { type EarlyDelta, encodeChanges, type Received } from "./format.ts";
import type { Schema } from "./schema.ts";

/**
 * Maximum number of waiting updates, and of waiting partial states. Further ones are dropped. The document's version
 * does not include those, so a peer's `changesSince` sends them again.
 */
export const COUNT_MAX: Knob = { value: 100_000 };

/** A partial state that waits for an update which the document lacks. `counter` is that update's sequence number. */
type Filed = { readonly counter: number; readonly delta: EarlyDelta };

export class Waiting {
  readonly updates: HoldBack<Received> = new HoldBack(COUNT_MAX.value);
  // The waiting partial states, by the actor of an update that they wait for.
  // Invariant: each array is in descending order of `counter`, and is not empty.
  readonly #states: Map<Actor, Filed[]> = new Map();
  #stateCount = 0;

  get isEmpty(): boolean {
    return this.updates.size + this.#stateCount === 0;
  }

  /**
   * Adds a partial state, unless it is already there. It waits for the first update in `delta.base` that the document's
   * `version` lacks. If none is lacking, `takeState` can return it at once.
   */
  addState(delta: EarlyDelta, version: Clock): void {
    const { entries } = delta.base;
    const { actor, counter } = entries.find((dot) => !version.has(dot.actor, dot.counter)) ?? entries[0]!;
    const filed = this.#states.get(actor) ?? [];
    const at = filed.findLastIndex((other) => other.counter > counter) + 1;
    for (let i = at; filed[i]?.counter === counter; i++) if (equalBytes(filed[i]!.delta.bytes, delta.bytes)) return;
    if (this.#stateCount >= COUNT_MAX.value) return;
    filed.splice(at, 0, { counter, delta });
    this.#states.set(actor, filed);
    this.#stateCount += 1;
  }

  /**
   * Removes and returns a partial state whose dependencies (`base`) are all in `version`. Returns null if there is
   * none.
   */
  takeState(version: Clock): EarlyDelta | null {
    for (const [actor, filed] of this.#states) {
      while (filed.length > 0 && version.has(actor, filed.at(-1)!.counter)) {
        const { delta } = filed.pop()!;
        this.#stateCount -= 1;
        if (filed.length === 0) this.#states.delete(actor);
        if (version.covers(delta.base)) return delta;
        this.addState(delta, version);
      }
    }
    return null;
  }

  /**
   * Encodes the waiting updates and states as messages for `decodeChanges`. Each update gets its own message, because a
   * message is decoded as a whole, and the fields that one update uses may still be unknown.
   */
  encode(schema: Schema): Uint8Array[] {
    const states = [...this.#states.values()].flatMap((filed) => filed.map(({ delta }) => delta.bytes));
    return [...this.updates.all().map((update) => encodeChanges(schema, [update])), ...states];
  }
}
