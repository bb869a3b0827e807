/** Causal delivery: which of the operations that arrive must be delivered at once, and which wait. */
import type { Turn } from "./boot.ts";
import { countOf, covers, raised } from "./counts.ts";
import type { Operation, OperationMessage } from "./step.ts";

type Arrived = { readonly operation: Operation; readonly isSpoiled: boolean };

export class Deliveries {
  readonly #countMax: number;
  /** By actor, in the order of arrival. */
  readonly #waiting: Map<string, readonly Arrived[]> = new Map();
  #count = 0;

  constructor(countMax: number) {
    this.#countMax = countMax;
  }

  clear(): void {
    this.#waiting.clear();
    this.#count = 0;
  }

  /** Brings into `turn` all that can be delivered. `isGap`: an operation came before an earlier one of its actor. */
  take(
    turn: Turn<OperationMessage>,
    operations: readonly Operation[],
    isSpoiled: boolean,
  ): { readonly delivered: readonly Operation[]; readonly isGap: boolean } {
    const delivered: Operation[] = [];
    const ahead = ({ actor, sequence }: Operation): number => sequence - countOf(turn.seen(), actor);
    const isReady = ({ operation }: Arrived): boolean => ahead(operation) === 1 && covers(turn.seen(), operation.needs);
    const deliver = ({ operation, isSpoiled: isRefused }: Arrived): void => {
      if (isRefused) return;
      turn.bring(raised(turn.seen(), operation.actor, operation.sequence));
      delivered.push(operation);
    };
    let isGap = false;
    for (const operation of operations) {
      isGap ||= ahead(operation) > 1;
      if (isReady({ operation, isSpoiled })) deliver({ operation, isSpoiled });
      else if (ahead(operation) > 0) this.#hold({ operation, isSpoiled });
    }
    for (;;) {
      const next = [...this.#waiting.values()].flat().find(isReady);
      if (next === undefined) break;
      deliver(next);
      this.#retain((other) => other !== next);
    }
    this.#retain(({ operation }) => ahead(operation) > 0);
    return { delivered, isGap };
  }

  #hold(arrived: Arrived): void {
    const { actor, sequence } = arrived.operation;
    const others = this.#waiting.get(actor) ?? [];
    if (this.#count >= this.#countMax || others.some(({ operation }) => operation.sequence === sequence)) return;
    this.#waiting.set(actor, [...others, arrived]);
    this.#count += 1;
  }

  #retain(stays: (arrived: Arrived) => boolean): void {
    for (const [actor, all] of this.#waiting) {
      const rest = all.filter(stays);
      this.#count -= all.length - rest.length;
      if (rest.length === 0) this.#waiting.delete(actor);
      else this.#waiting.set(actor, rest);
    }
  }
}
