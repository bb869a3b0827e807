/**
 * Watches what replicas hold durably: an update that reached the disk of a replica must survive as long as that disk
 * does.
 *
 * Obligations. An acknowledged update is durable at its replica, and with everything the replica held when it took it
 * (a journal keeps the order). Acknowledged with `copies` k, it is also durable at k others, so it must survive harm of
 * any k disks. Harm is a disk that was wiped, or lied, or whose bytes were damaged: what it alone held may be gone.
 *
 * Demanded at each boot: a disk without harm brings back all that was durable on it. Demanded at the end, of every
 * replica that has converged: all that a disk without harm holds, and all that had more copies than disks were harmed
 * since.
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
  /** The replica reported to a peer, or was observed, to hold this durably. */
  | { readonly kind: "durable"; readonly replica: string; readonly holds: Contents };

type DurabilityPromise = {
  readonly replica: string;
  readonly id: UpdateId;
  readonly saw: Contents;
  readonly copies: number;
  /** Disks harmed since the update was taken: an acknowledgement of a peer may be that old. */
  readonly harmed: Set<string>;
  isAcknowledged: boolean;
};

export class DurabilityMonitor {
  readonly violations: Violation[] = [];
  readonly #durable: Map<string, Map<string, readonly number[]>> = new Map();
  readonly #promised: Map<string, DurabilityPromise> = new Map();

  observe(record: DurabilityRecord): void {
    if (record.kind === "boot") this.#boot(record);
    else if (record.kind === "update") {
      this.#promised.set(nameOf(record.id), { ...record, harmed: new Set(), isAcknowledged: false });
    } else if (record.kind === "acknowledged") this.#acknowledge(record.id);
    else uniteInto(this.#durableOf(record.replica), record.holds);
  }

  /** Checks the contents to which the replicas converged. Describes the first missing update, or returns null. */
  judgeEnd(replica: string, contents: Contents): string | null {
    for (const [owner, durable] of this.#durable) {
      const lost = firstMissing(contents, durable);
      if (lost !== null)
        return `${replica} does not hold ${nameOf(lost)} at the end, though it was durable at ${owner}.`;
    }
    for (const { id, replica: owner, copies, harmed, isAcknowledged } of this.#promised.values()) {
      if (!isAcknowledged || harmed.size > copies || holds(contents, id)) continue;
      const promise = `was acknowledged by ${owner} with ${copies} copies`;
      return `${replica} does not hold ${nameOf(id)} at the end, though it ${promise}; disks damaged since: ${[...harmed].join() || "none"}.`;
    }
    return null;
  }

  /** The disk of this replica is damaged or stays down, so what it alone held may be gone. */
  lose(replica: string): void {
    for (const promised of this.#promised.values()) promised.harmed.add(replica);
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
    // What was read back is on the disk, and the boot has written it again.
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
