/**
 * The store's alarms. They are raised and cleared through the log, so all members refuse the same commands.
 *
 * NOSPACE refuses commands that would add records, but allows deletions and compactions, which free space. CORRUPT
 * refuses every change to keys and leases. Reads are served under both.
 */
import { callEngine, type Work } from "./engine.ts";
import { EtcdError } from "./errors.ts";
import type { Command, Message } from "./messages.ts";
import { decode, encode } from "./protobuf.ts";

type Alarm = Message<"AlarmMember">;

const ALARMS = "alarms";

export class Alarms {
  #raised: readonly Alarm[] = [];

  /** The active alarms, oldest first. */
  get raised(): readonly Alarm[] {
    return this.#raised;
  }

  /** Applies an alarm request. Returns the alarms that it listed, raised or cleared. */
  *apply({ action, memberID, alarm }: Message<"AlarmRequest">): Work<readonly Alarm[]> {
    if (action === "GET") return this.#raised.filter((each) => alarm === "NONE" || each.alarm === alarm);
    const others = this.#raised.filter((each) => each.memberID !== memberID || each.alarm !== alarm);
    if (alarm === "NONE" || (action === "DEACTIVATE" && others.length === this.#raised.length)) return [];
    this.#raised = action === "ACTIVATE" ? [...others, { memberID, alarm }] : others;
    yield* callEngine("write", [
      { key: ALARMS, value: encode("AlarmResponse", { header: null, alarms: this.#raised }) },
    ]);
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
    const bytes = yield* callEngine("get", ALARMS);
    this.#raised = bytes === null ? [] : decode("AlarmResponse", bytes).alarms;
  }
}

/** True if the command may add records: a put, a lease grant, or a transaction with a put in either branch. */
export function needsSpace({ put, txn, lease_grant }: Command): boolean {
  return put !== null || lease_grant !== null || (txn !== null && hasPut(txn));
}

function hasPut({ success, failure }: Message<"TxnRequest">): boolean {
  return [...success, ...failure].some(
    ({ request_put: put, request_txn: txn }) => put !== null || (txn !== null && hasPut(txn)),
  );
}
