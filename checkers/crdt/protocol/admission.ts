/**
 * Checks that a replica accepts the valid updates in incoming messages, and takes none from messages that it must
 * ignore.
 */
import type { Boot } from "./boot.ts";
import { countOf, firstMissing, nameOf } from "./counts.ts";
import { type Arrival, type Effects, seenOf } from "./step.ts";

export class AdmissionCheck {
  readonly #boot: Boot;
  /**
   * True while the replica may be holding back an operation that a fault made undecodable. It may then refuse that
   * operation in a later step.
   */
  #mayHoldSpoiled = false;

  constructor(boot: Boot) {
    this.#boot = boot;
  }

  /**
   * Checks the step in which a message arrives. `isTaken` is true if the message is from the newest known boot of a
   * peer, and is addressed to this boot.
   */
  check(step: Arrival, isTaken: boolean): void {
    const { from, message, isSpoiled, before, after } = step;
    // Correct replicas never send conflicting updates, so refusing an undamaged message shows a bug in the sender or
    // the receiver.
    if (after.refusedCount > before.refusedCount && !isSpoiled && !this.#mayHoldSpoiled)
      this.#boot.violate("crdt-admission", `refused an update in an undamaged "${message.type}" from ${from}`);
    this.#mayHoldSpoiled = (this.#mayHoldSpoiled || isSpoiled) && after.heldBackCount > 0;
    const objection = this.#reasonToIgnore(step, isTaken);
    const [taken] = objection === null ? [] : newsOf(step);
    if (taken !== undefined)
      this.#boot.violate("crdt-admission", `took ${taken} from a "${message.type}" of ${from}, ${objection}`);
    if (this.#boot.options.mode === "operations") this.#checkCauses(step);
  }

  #reasonToIgnore({ from, isSpoiled }: Arrival, isTaken: boolean): string | null {
    if (!this.#boot.peers.includes(from)) return "which is not its peer";
    if (isSpoiled) return "which a fault had made undecodable";
    // A message from or for an earlier boot must be ignored only if replicas trim their history or inherit rights,
    // because nothing else relies on that rule.
    const { trimming, inherits = false } = this.#boot.options;
    return isTaken || (trimming === null && !inherits) ? null : "which was from or for an ended boot";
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
