/**
 * Checks each command against the row invariants of rows.ts before the leaseholder proposes it. A check in `apply`
 * would be too late: the command would be in the log, and would stop every replica at every restart.
 */
import type { Host } from "../../sim/host.ts";
import type { Bytes } from "../kit/byte-string.ts";
import type { Timestamp } from "../kit/hybrid-clock.ts";
import type { ReadRows } from "../ranges/service.ts";
import type { Command } from "./commands.ts";
import type { Leaseholder } from "./leaseholder.ts";
import { type Response, recordKeyOf } from "./protocol.ts";
import { EMPTY_ROW, type Row, type TransactionRecord } from "./rows.ts";

/** Reports a broken invariant and exits the node. `problem` is logged, so it must contain no user key or value. */
export function stopBroken(host: Host, problem: string): never {
  const reason = `An invariant of transactions is broken: ${problem}.`;
  host.always(false, "transactions-invariant", () => ({ error: reason }));
  host.exit(reason);
  throw new Error(reason);
}

/** Calls `LeasePeriod.write`, but first checks that the command preserves the row invariants. A violation exits the node. */
export function writeChecked(
  { period, limits }: Leaseholder,
  ...[spans, build, call]: Parameters<Leaseholder["period"]["write"]>
): Promise<Response> {
  const checked: typeof build = (rows, now) => {
    const built = build(rows, now);
    const problem =
      "command" in built ? problemOf(rows, built.command, { now, retentionUs: limits.retentionUs }) : null;
    return problem === null ? built : stopBroken(period.host, `in range ${period.range}, ${problem}`);
  };
  return period.write(spans, checked, call);
}

type Times = { readonly now: Timestamp; readonly retentionUs: number };

function problemOf(rows: ReadRows<Row>, command: Command, { now, retentionUs }: Times): string | null {
  switch (command.kind) {
    case "answer":
    case "parts":
    case "undo":
      return null;
    case "one-phase":
    case "intents": {
      const { timestamp, writes } = command;
      if (timestamp <= rows.threshold)
        return `a write at ${timestamp} is not above the collection at ${rows.threshold}`;
      for (const { key } of writes) {
        const { history, intent } = rows.get(key) ?? EMPTY_ROW;
        if (intent !== null) return `a write would pass the intent of ${intent.owner.id}`;
        if (history !== null && timestamp <= history.timestamp)
          return `a write at ${timestamp} is not above the version at ${history.timestamp}`;
      }
      return null;
    }
    case "record": {
      const { record, keys } = command;
      return (
        problemOfChange(rows.get(recordKeyOf(record.owner))?.record ?? null, record, now) ??
        problemOfIntents(rows, keys)
      );
    }
    case "resolve":
      return problemOfIntents(rows, command.keys);
    case "remove":
      for (const key of command.keys) {
        const { record } = rows.get(key) ?? EMPTY_ROW;
        if (record !== null && (record.status === "pending" || now < record.owner.expires))
          return `the ${record.status} record of ${record.owner.id} would be removed too early`;
      }
      return null;
    case "collect":
      return command.threshold > now - retentionUs
        ? `a collection at ${command.threshold} is within the retention time`
        : null;
  }
}

function problemOfChange(old: TransactionRecord | null, next: TransactionRecord, now: Timestamp): string | null {
  const { id, expires } = next.owner;
  if (old === null) return now < expires ? null : `the record of ${id} would be created after its expiry`;
  if (old.status !== "pending") return `the ${old.status} record of ${id} would change`;
  return next.timestamp < old.timestamp || next.expires < old.expires ? `the record of ${id} would move back` : null;
}

function problemOfIntents(rows: ReadRows<Row>, keys: readonly Bytes[]): string | null {
  for (const key of keys) {
    const { history, intent } = rows.get(key) ?? EMPTY_ROW;
    if (intent !== null && history !== null && intent.timestamp <= history.timestamp)
      return `the intent of ${intent.owner.id} is not above the version at ${history.timestamp}`;
  }
  return null;
}
