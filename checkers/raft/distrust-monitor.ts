/**
 * Checks that a Raft node declares its disk damaged only after a fault has really damaged it. A crash, a torn write or
 * a failed operation is no such damage. The declaration releases the node from its votes and acknowledgements: it stays
 * out of the group, fetches a peer's snapshot, or becomes a new member.
 */
import type { Listeners, Monitor, Violation } from "../monitor.ts";
import type { RaftRecords } from "./record.ts";

export class RaftDistrustMonitor implements Monitor<RaftRecords> {
  readonly name = "raft.trusts-sound-disks";
  readonly listens: Listeners<RaftRecords> = {
    "raft.distrusted": ({ reason }, { host, isQuarantined }) => {
      if (isQuarantined || this.#damaged.has(host)) return;
      this.violations.push({ host, message: `${host} rejected its disk, which no fault had damaged: ${reason}` });
    },
  };
  readonly violations: Violation[] = [];
  readonly #damaged: Set<string> = new Set();

  forgive(host: string): void {
    this.#damaged.add(host);
  }
}
