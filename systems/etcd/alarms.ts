/**
 * Alarms are raised and cleared through the log, so all members refuse the same commands.
 *
 * NOSPACE refuses what would add records; deletions and compactions go on, to make room. CORRUPT refuses every change of
 * keys and leases. Reads are answered under both.
 */
import { ask, type Work } from "./engine.ts";
import { EtcdError } from "./errors.ts";
import type { Command, Message } from "./messages.ts";
import { decode, encode } from "./protobuf.ts";

type Alarm = Message<"AlarmMember">;

const ALARMS = "alarms";

export class Alarms {
  #raised: readonly Alarm[] = [];

  /** Oldest first. */
  get raised(): readonly Alarm[] {
    return this.#raised;
  }

  /** Returns the alarms that were asked for, raised or cleared. */
  *apply({ action, memberID, alarm }: Message<"AlarmRequest">): Work<readonly Alarm[]> {
    if (action === "GET") return this.#raised.filter((each) => alarm === "NONE" || each.alarm === alarm);
    const others = this.#raised.filter((each) => each.memberID !== memberID || each.alarm !== alarm);
    if (alarm === "NONE" || (action === "DEACTIVATE" && others.length === this.#raised.length)) return [];
    this.#raised = action === "ACTIVATE" ? [...others, { memberID, alarm }] : others;
    yield* ask("write", [{ key: ALARMS, value: encode("AlarmResponse", { header: null, alarms: this.#raised }) }]);
    return [{ memberID, alarm }];
  }

  /** Throws EtcdError for a command that an alarm forbids. */
  admit(command: Command): void {
    if (this.#raised.length === 0) return;
    const { put, delete_range, txn, compaction, lease_grant, lease_revoke } = command;
    const isChange = (put ?? delete_range ?? txn ?? compaction ?? lease_grant ?? lease_revoke) !== null;
    if (isChange && this.has("CORRUPT")) throw new EtcdError("corrupt");
    if (needsSpace(command) && this.has("NOSPACE")) throw new EtcdError("no-space");
  }

  has(type: Alarm["alarm"]): boolean {
    return this.#raised.some(({ alarm }) => alarm === type);
  }

  *restore(): Work<void> {
    const bytes = yield* ask("get", ALARMS);
    this.#raised = bytes === null ? [] : decode("AlarmResponse", bytes).alarms;
  }
}

/** A transaction needs space if either branch has a put. */
export function needsSpace({ put, txn, lease_grant }: Command): boolean {
  return put !== null || lease_grant !== null || (txn !== null && hasPut(txn));
}

function hasPut({ success, failure }: Message<"TxnRequest">): boolean {
  return [...success, ...failure].some(
    ({ request_put: put, request_txn: txn }) => put !== null || (txn !== null && hasPut(txn)),
  );
}
