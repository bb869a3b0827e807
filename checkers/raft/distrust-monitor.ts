/**
 * A node that declares its disk damaged is released from all its promises: it stays out, fetches a peer's snapshot or
 * becomes a new member. Only real damage justifies that. A crash, a torn write or a failed operation does not.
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
