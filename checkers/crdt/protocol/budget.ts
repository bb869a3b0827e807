/** `roundBytesMax` limits the payload for each peer and round, except that a larger update is sent alone. */
import type { Boot } from "./boot.ts";
import type { Message, Step } from "./step.ts";

/** What a replica sends between two steps counts for the later one, so one round may be charged for two. */
const ROUNDS_CHARGED_MAX = 2;

/** `largest` is the size of the largest single update, which cannot be split. */
type Spending = { bytes: number; largest: number };

export class Budget {
  readonly #boot: Boot;
  readonly #spent: Map<string, Spending> = new Map();

  constructor(boot: Boot) {
    this.#boot = boot;
  }

  /** Whether this round has no room left for the peer. */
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
