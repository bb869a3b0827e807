/** What a replica may refuse of a message, and what it may take from it. */
import type { Boot } from "./boot.ts";
import { countOf, firstMissing, nameOf } from "./counts.ts";
import { type Arrival, type Effects, seenOf } from "./step.ts";

export class Intake {
  readonly #boot: Boot;
  /** An undecodable operation can be held back, and is then refused in a later step. */
  #mayHoldSpoiled = false;

  constructor(boot: Boot) {
    this.#boot = boot;
  }

  /** `isTaken`: the message is from the newest known boot of a peer, and is meant for this boot. */
  check(step: Arrival, isTaken: boolean): void {
    const { from, message, isSpoiled, before, after } = step;
    // Correct replicas never contradict each other, so the sender or the receiver is wrong.
    if (after.refusedCount > before.refusedCount && !isSpoiled && !this.#mayHoldSpoiled)
      this.#boot.violate("crdt-admission", `refused an update in an undamaged "${message.type}" from ${from}`);
    this.#mayHoldSpoiled = (this.#mayHoldSpoiled || isSpoiled) && after.heldBackCount > 0;
    const objection = this.#objectionTo(step, isTaken);
    const [taken] = objection === null ? [] : newsOf(step);
    if (taken !== undefined)
      this.#boot.violate("crdt-admission", `took ${taken} from a "${message.type}" of ${from}, ${objection}`);
    if (this.#boot.options.mode === "operations") this.#checkCauses(step);
  }

  #objectionTo({ from, isSpoiled }: Arrival, isTaken: boolean): string | null {
    if (!this.#boot.peers.includes(from)) return "which is not its peer";
    if (isSpoiled) return "which a fault had made undecodable";
    // Only trimming relies on the promise that an ended boot brings in nothing.
    return isTaken || this.#boot.options.trimming === null ? null : "which was from or for an ended boot";
  }

  #checkCauses({ before, after }: Effects): void {
    const seen = seenOf(after);
    for (const { actor, counter } of seen.entries) {
      if (counter === countOf(seenOf(before), actor)) continue;
      const name = nameOf("", actor, counter);
      const past = this.#boot.shared.updates.get(name)?.past;
      const [cause] = past === undefined ? [] : firstMissing(seen, past);
      if (cause !== undefined)
        this.#boot.violate("crdt-causality", `contains ${name} without ${cause}, which its maker had seen`);
    }
  }
}

function newsOf({ before, after }: Effects): string[] {
  return [...after.objects].flatMap(([key, seen]) => firstMissing(seenOf(before, key), seen, key));
}
