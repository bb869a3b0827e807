/**
 * Checks durability: an update that reached the disk of a replica must survive as long as that disk is undamaged. A
 * disk counts as damaged if it was wiped, falsely reported a write as durable, or had its bytes corrupted. Updates that
 * only damaged disks held may be lost.
 *
 * An acknowledged update is durable at its replica, together with all updates that the replica held before it, because
 * the journal preserves order. An update acknowledged with `copies` = k is also durable at k other replicas, so it must
 * survive damage to any k disks.
 *
 * At each boot, an undamaged disk must restore every update that was durable on it. At the end of the run, each
 * converged replica must hold every update on an undamaged disk, and every update that had more copies than the number
 * of disks damaged since.
 */
import type { Violation } from "../monitor.ts";
import { type Contents, FOLDER, firstMissing, holds, nameOf, uniteInto, type UpdateId } from "./contents.ts";

export type DurabilityRecord =
  | {
      readonly kind: "boot";
      readonly replica: string;
      readonly holds: Contents;
      /** True if the disk was damaged since the previous boot. */
      readonly isHarmed: boolean;
    }
  | {
      readonly kind: "update";
      readonly replica: string;
      readonly id: UpdateId;
      readonly saw: Contents;
      readonly copies: number;
    }
  | { readonly kind: "acknowledged"; readonly id: UpdateId }
  /** A record that these updates are durable at the replica, as it reported to a peer or as was observed. */
  | { readonly kind: "durable"; readonly replica: string; readonly holds: Contents };

type DurabilityPromise = {
  readonly replica: string;
  readonly id: UpdateId;
  readonly saw: Contents;
  readonly copies: number;
  /**
   * The replicas whose disks were damaged since the update was made. The count starts then, and not at the
   * acknowledgement, because a peer may have confirmed its copy that early.
   */
  readonly damagedDisks: Set<string>;
  isAcknowledged: boolean;
};

export class DurabilityMonitor {
  readonly violations: Violation[] = [];
  readonly #durable: Map<string, Map<string, readonly number[]>> = new Map();
  readonly #promised: Map<string, DurabilityPromise> = new Map();

  observe(record: DurabilityRecord): void {
    if (record.kind === "boot") this.#boot(record);
    else if (record.kind === "update") {
      this.#promised.set(nameOf(record.id), { ...record, damagedDisks: new Set(), isAcknowledged: false });
    } else if (record.kind === "acknowledged") this.#acknowledge(record.id);
    else uniteInto(this.#durableOf(record.replica), record.holds);
  }

  /**
   * Checks that a converged replica holds every update that had to survive. Describes the first missing update, or
   * returns null.
   */
  judgeEnd(replica: string, contents: Contents): string | null {
    for (const [owner, durable] of this.#durable) {
      const lost = firstMissing(contents, durable);
      if (lost !== null)
        return `${replica} does not hold ${nameOf(lost)} at the end, though it was durable at ${owner}.`;
    }
    for (const { id, replica: owner, copies, damagedDisks, isAcknowledged } of this.#promised.values()) {
      if (!isAcknowledged || damagedDisks.size > copies || holds(contents, id)) continue;
      const promise = `was acknowledged by ${owner} with ${copies} copies`;
      return `${replica} does not hold ${nameOf(id)} at the end, though it ${promise}; disks damaged since: ${[...damagedDisks].join() || "none"}.`;
    }
    return null;
  }

  /** Records that the replica's disk is damaged or stays offline, so updates that only this disk held may be lost. */
  lose(replica: string): void {
    for (const promised of this.#promised.values()) promised.damagedDisks.add(replica);
    this.#durable.delete(replica);
  }

  #boot({ replica, holds: contents, isHarmed }: DurabilityRecord & { readonly kind: "boot" }): void {
    if (isHarmed) this.lose(replica);
    const durable = this.#durableOf(replica);
    const lost = firstMissing(contents, durable);
    if (lost !== null) {
      this.violations.push({
        message: `${replica} booted without ${nameOf(lost)}, which had been durable on its disk.`,
        about: [FOLDER],
      });
    }
    // The updates recovered at boot are durable: they came from the disk, and the boot has rewritten them.
    uniteInto(durable, contents);
  }

  #acknowledge(id: UpdateId): void {
    const promised = this.#promised.get(nameOf(id));
    if (promised === undefined) return;
    promised.isAcknowledged = true;
    const durable = this.#durableOf(promised.replica);
    uniteInto(durable, promised.saw);
    uniteInto(durable, new Map([[id.actor, [id.counter, id.counter]]]));
  }

  #durableOf(replica: string): Map<string, readonly number[]> {
    let durable = this.#durable.get(replica);
    if (durable === undefined) this.#durable.set(replica, (durable = new Map()));
    return durable;
  }
}
