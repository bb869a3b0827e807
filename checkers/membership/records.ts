/**
 * Checks the records of global membership at every node: a node accepts only newer records, and its epoch increases
 * with each boot.
 *
 * Records are kept in memory, so a node starts empty at each boot. After a node trims a record, it may accept only a
 * newer version for as long as other nodes may still hold the old one (`trimAfterUs`). Otherwise the records of dead
 * nodes would circulate forever. A node's epoch is stored on its disk. If the disk was lost or damaged (`forgive`), the
 * node may reuse an epoch until other nodes correct it.
 */
import type { Listeners, Monitor } from "../monitor.ts";
import type { MembershipRecord, MembershipRecords } from "./record.ts";
import { VIOLATIONS_MAX, type ViewViolation } from "./views.ts";

type Version = { readonly epoch: number; readonly clock: number };
type Observer = {
  readonly incarnation: number;
  readonly versions: Map<string, Version>;
  /** The version of each record that the node has trimmed, with the time of trimming. */
  readonly trimmed: Map<string, Version & { readonly atUs: number }>;
};

export class RecordMonitor implements Monitor<MembershipRecords> {
  readonly name = "membership-records";
  readonly listens: Listeners<MembershipRecords> = {
    "membership.record": (record, { timeUs }) => this.observe(timeUs, record),
  };
  readonly violations: ViewViolation[] = [];
  readonly #observers: Map<string, Observer> = new Map();
  /** For each node, the last epoch in its own record, and the boot that used it. */
  readonly #own: Map<string, { readonly incarnation: number; readonly epoch: number }> = new Map();

  /**
   * For each node whose disk was wiped or damaged, the boot in which that happened. The writes of that boot may be
   * lost, but not those of later boots.
   */
  readonly #damagedInBoot: Map<string, number> = new Map();

  readonly #trimAfterUs: number;

  /** For `trimAfterUs` on its own clock, a node must not accept a record again that it has trimmed (expired). */
  constructor({ trimAfterUs }: { readonly trimAfterUs: number } = { trimAfterUs: 0 }) {
    this.#trimAfterUs = trimAfterUs;
  }

  /** Call when the node's disk was wiped or damaged in or after boot `incarnation`. It may then reuse epochs. */
  forgive(host: string, incarnation: number): void {
    this.#own.delete(host);
    this.#damagedInBoot.set(host, incarnation);
  }

  observe(timeUs: number, record: MembershipRecord): void {
    const { host, incarnation, about } = record;
    const known = this.#observers.get(host);
    const observer =
      known?.incarnation === incarnation ? known : { incarnation, versions: new Map(), trimmed: new Map() };
    if (observer !== known) this.#observers.set(host, observer);
    if (record.removed === true) {
      observer.versions.delete(about);
      observer.trimmed.set(about, record);
      return;
    }
    const trimmed = observer.trimmed.get(about);
    const awayUs = record.atUs - (trimmed?.atUs ?? 0);
    if (trimmed !== undefined && awayUs < this.#trimAfterUs && !isNewer(record, trimmed)) {
      const found = `${versionText(record)}, ${awayUs} us after it trimmed ${versionText(trimmed)}`;
      this.#violate(timeUs, host, `${host} restored an outdated record of ${about}: ${found}`);
    }
    observer.trimmed.delete(about);
    const before = observer.versions.get(about);
    if (before !== undefined && !isNewer(record, before)) {
      const found = `${versionText(record)} after ${versionText(before)}`;
      this.#violate(timeUs, host, `${host} accepted a record of ${about} that is not newer: ${found}`);
    }
    observer.versions.set(about, { epoch: record.epoch, clock: record.clock });
    if (about === host) this.#checkEpoch(timeUs, record);
  }

  #checkEpoch(timeUs: number, { host, incarnation, epoch }: MembershipRecord): void {
    if (incarnation <= (this.#damagedInBoot.get(host) ?? 0)) return;
    const before = this.#own.get(host);
    this.#own.set(host, { incarnation, epoch });
    if (before === undefined || before.incarnation === incarnation || epoch > before.epoch) return;
    const found = `epoch ${epoch} in boot ${incarnation}, epoch ${before.epoch} in boot ${before.incarnation}`;
    this.#violate(timeUs, host, `${host} booted without a higher epoch, though its disk was intact: ${found}`);
  }

  #violate(timeUs: number, host: string, message: string): void {
    if (this.violations.length < VIOLATIONS_MAX) this.violations.push({ host, timeUs, message });
  }
}

function isNewer(a: Version, b: Version): boolean {
  return a.epoch > b.epoch || (a.epoch === b.epoch && a.clock > b.clock);
}

function versionText({ epoch, clock }: Version): string {
  return `(${epoch}, ${clock})`;
}
