/**
 * A monitor that checks that replicas agree: at each log index they must have the same outcome, revision and records.
 * The revision must never decrease along the log, and restoring a snapshot must reproduce the state in which it was
 * taken.
 */
import type { Moment, Monitor, Violation } from "../monitor.ts";
import type { EtcdAppliedRecord, EtcdRecords } from "./record.ts";

const FIELDS = ["kind", "refused", "revision", "compacted", "size", "hash"] as const;

export class EtcdReplicasMonitor implements Monitor<EtcdRecords> {
  readonly name: string = "etcd.replicas-agree";
  readonly listens: Monitor<EtcdRecords>["listens"] = {
    "etcd.applied": (record, moment) => this.applied(record, moment),
    "etcd.image": (record, { host }) => this.imaged(record, host),
  };
  readonly violations: Violation[] = [];
  /** For each log index, the record of the first replica that applied it. */
  readonly #first: Map<number, EtcdAppliedRecord> = new Map();
  /** The store state first reported for each snapshot, by the snapshot's checksum. */
  readonly #images: Map<number, string> = new Map();
  #newest: EtcdAppliedRecord | null = null;

  judged(): number {
    return this.#first.size;
  }

  applied(record: EtcdAppliedRecord, { isQuarantined }: Pick<Moment, "isQuarantined">): void {
    // Ignore a quarantined replica, because its log may contain entries that the cluster never committed.
    if (isQuarantined) return;
    const { host, index } = record;
    const first = this.#first.get(index);
    if (first === undefined) {
      this.#first.set(index, record);
      this.#follow(record);
      return;
    }
    for (const field of FIELDS) {
      if (first[field] === record[field]) continue;
      // Skip values that were not reported: a member with an on-disk store omits the hash, and one with a slow engine
      // also the size.
      if ((field === "hash" || field === "size") && (first[field] === null || record[field] === null)) continue;
      const message = `${host} has ${field} ${record[field]} after entry ${index}, but ${first.host} had ${first[field]}.`;
      this.violations.push({ message, host, evidence: { index } });
      return;
    }
  }

  imaged({ checksum, state }: EtcdRecords["etcd.image"], host: string): void {
    const first = this.#images.get(checksum) ?? state;
    this.#images.set(checksum, first);
    if (state === first) return;
    this.violations.push({
      message: `One snapshot corresponds to two different store states: ${state} at ${host}, and earlier ${first}.`,
      host,
    });
  }

  #follow(record: EtcdAppliedRecord): void {
    const before = this.#newest;
    if (before !== null && before.index > record.index) return;
    if (before !== null && record.revision < before.revision) {
      const message = `The revision went back from ${before.revision} to ${record.revision} at entry ${record.index}.`;
      this.violations.push({ message, host: record.host, evidence: { index: record.index } });
    }
    this.#newest = record;
  }
}
