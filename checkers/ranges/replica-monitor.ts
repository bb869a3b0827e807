/**
 * Checks that all replicas of a range have the same state, that a replica is destroyed or marked damaged only for a
 * valid reason, and that a destroyed replica is never created again.
 */
import type { Monitor } from "../monitor.ts";
import type { RangeLayout } from "./layout.ts";
import type { RangeReplicaRecord, RangeStateRecord } from "./record.ts";
import { Findings, type RangeRecords } from "./records.ts";

/**
 * Replica states are compared only at log indexes that are multiples of this, because a checksum encodes the whole
 * state. A divergence persists until the next comparison.
 */
const COMPARED_EVERY = 8;

export class ReplicaMonitor extends Findings implements Monitor<RangeRecords> {
  readonly name = "ranges-replicas";
  readonly listens: Monitor<RangeRecords>["listens"] = {
    "ranges.state": (state) => void (state.index % COMPARED_EVERY === 0 && this.#compare(state)),
    "ranges.replica": (replica) => this.#change(replica),
  };
  readonly #layout: RangeLayout;
  readonly #isDamaged: (host: string) => boolean;
  readonly #states: Map<string, { readonly host: string; readonly checksum: number }> = new Map();
  readonly #destroyed: Set<string> = new Set();

  /** `isDamaged` returns true if a fault has permanently damaged a host's disk. */
  constructor(layout: RangeLayout, isDamaged: (host: string) => boolean) {
    super();
    this.#layout = layout;
    this.#isDamaged = isDamaged;
  }

  #compare(state: RangeStateRecord): void {
    const { host, range, index } = state;
    const checksum = state.checksum();
    const first = this.#states.get(`${range}/${index}`) ?? { host, checksum };
    this.#states.set(`${range}/${index}`, first);
    this.require(
      first.checksum === checksum,
      () => `the replicas of range ${range} on ${first.host} and ${host} differ after entry ${index}.`,
    );
  }

  #change({ kind, host, store, member, descriptor: { id } }: RangeReplicaRecord): void {
    const name = `${store}/${id}/${member}`;
    const what = `${host} has ${kind === "invited" ? "created" : kind} its replica of range ${id}`;
    if (kind === "damaged") {
      this.require(this.#isDamaged(host), () => `${host} distrusts its replica of range ${id}, on a sound disk.`);
    } else if (kind === "founded" || kind === "invited") {
      this.require(!this.#destroyed.has(name) || this.#isDamaged(host), () => `${what} again, after destroying it.`);
    } else {
      this.#destroyed.add(name);
      const members = this.#layout.ranges.get(id)?.descriptor.members ?? [];
      this.require(!members.some((each) => each.id === member), () => `${what}, which still has it as a member.`);
    }
  }
}
