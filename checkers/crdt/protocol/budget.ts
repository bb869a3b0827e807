/**
 * Checks that a replica sends each peer at most `roundBytesMax` payload bytes per round, apart from one larger update
 * that cannot be split.
 */
import type { Boot } from "./boot.ts";
import type { Message, Step } from "./step.ts";

/**
 * How many rounds' budgets the bytes counted for one round may reach. Bytes sent between two monitored steps count
 * towards the later step, so one round may also be charged for its neighbour.
 */
const ROUNDS_CHARGED_MAX = 2;

/**
 * The payload bytes sent to one peer in the current round. `largest` is the size of the largest update that cannot be
 * split, which is exempt from the budget.
 */
type Spending = { bytes: number; largest: number };

export class Budget {
  readonly #boot: Boot;
  readonly #spent: Map<string, Spending> = new Map();

  constructor(boot: Boot) {
    this.#boot = boot;
  }

  /** True if the payload sent to the peer in this round has reached `roundBytesMax`. */
  isSpent(peer: string): boolean {
    return (this.#spent.get(peer)?.bytes ?? 0) >= this.#boot.options.roundBytesMax;
  }

  check({ kind, sent }: Step<Message>): void {
    const { roundBytesMax } = this.#boot.options;
    if (kind === "round") this.#spent.clear();
    for (const { to, message, sizes } of sent) {
      if (sizes.length === 0) continue;
      const spent = this.#spent.get(to) ?? { bytes: 0, largest: 0 };
      this.#spent.set(to, spent);
      const isDivisible = message.type === "part" || (message.type === "delta" && message.from < message.through);
      for (const size of sizes) spent.bytes += size;
      if (!isDivisible) spent.largest = Math.max(spent.largest, ...sizes);
      if (spent.bytes - spent.largest > ROUNDS_CHARGED_MAX * roundBytesMax)
        this.#boot.violate("crdt-budget", `sent ${to} ${spent.bytes} bytes in a round that allows ${roundBytesMax}`);
    }
  }
}
