/**
 * The replicated commands of the transaction service. The leaseholder makes all decisions, and replicas only apply
 * them.
 */
import type { AppliedRecord, RecordCause, TxnStep } from "../../checkers/transactions/record.ts";
import type { Bytes } from "../kit/byte-string.ts";
import type { Timestamp } from "../kit/hybrid-clock.ts";
import { listOf, nullable, oneOf, type Shape, struct, UINT, union } from "../kit/shape.ts";
import { KEY } from "../ranges/keys.ts";
import type { Applying, Rows } from "../ranges/service.ts";
import { ID, OWNER, type Owner, PROTOCOL, type Response, recordKeyOf } from "./protocol.ts";
import { USER_KEY, USER_KEYS, VALUE, type Write } from "./protocol.ts";
import { EMPTY_ROW, historyOf, neededVersions, RECORD, type Row, type TransactionRecord, withVersion } from "./rows.ts";

export type Command =
  /**
   * A command that changes no row. It makes a refusal final, because the range stores the response as the result of the
   * request.
   */
  | { readonly kind: "answer"; readonly response: Response }
  | {
      readonly kind: "one-phase";
      readonly txn: Bytes;
      readonly timestamp: Timestamp;
      readonly writes: readonly Write[];
    }
  | {
      readonly kind: "intents";
      readonly owner: Owner;
      readonly timestamp: Timestamp;
      readonly writes: readonly Write[];
    }
  /** Stores a transaction record, and resolves that transaction's write intents on `keys`. */
  | {
      readonly kind: "record";
      readonly record: TransactionRecord;
      readonly cause: RecordCause;
      readonly by: Bytes;
      readonly keys: readonly Bytes[];
    }
  | {
      readonly kind: "resolve";
      readonly txn: Bytes;
      readonly timestamp: Timestamp | null;
      readonly keys: readonly Bytes[];
    }
  | { readonly kind: "remove"; readonly keys: readonly Bytes[] }
  | { readonly kind: "collect"; readonly threshold: Timestamp; readonly keys: readonly Bytes[] }
  /**
   * Begins a commit that is split over several commands, or ends it if `record` is null. Only an embedded store uses
   * "parts" and "undo".
   */
  | { readonly kind: "parts"; readonly record: TransactionRecord | null }
  /** Removes the newest version of each key, to roll back an interrupted multi-command commit. */
  | { readonly kind: "undo"; readonly keys: readonly Bytes[] };

/** The key of the transaction record of a multi-command commit in progress. All other records have non-empty keys. */
export const PARTS_KEY = "";

const WRITES = listOf(struct<Write>({ key: USER_KEY, value: VALUE }));
const CAUSE = oneOf(["heartbeat", "commit", "rollback", "push", "wound", "expired"]);

export const COMMAND: Shape<Command> = union<Command>({
  answer: { response: PROTOCOL.response },
  "one-phase": { txn: ID, timestamp: UINT, writes: WRITES },
  intents: { owner: OWNER, timestamp: UINT, writes: WRITES },
  record: { record: RECORD, cause: CAUSE, by: ID, keys: USER_KEYS },
  resolve: { txn: ID, timestamp: nullable(UINT), keys: USER_KEYS },
  remove: { keys: listOf(KEY) },
  collect: { threshold: UINT, keys: USER_KEYS },
  parts: { record: nullable(RECORD) },
  undo: { keys: USER_KEYS },
});

export function applyCommand(rows: Rows<Row>, command: Command, at: Applying): Response {
  if (command.kind === "answer") return command.response;
  if (command.kind !== "parts") rows.prefetch?.("writes" in command ? command.writes : command.keys);
  const steps = stepsOf(rows, command, at.timestamp);
  at.host.observe("txn.applied", (): AppliedRecord => ({ range: at.range, index: at.index, at: at.timestamp, steps }));
  if (command.kind === "one-phase") return { kind: "status", status: "committed", timestamp: command.timestamp };
  if (command.kind === "record") return statusOf(command.record);
  return { kind: "done", end: at.bounds.end, timestamp: command.kind === "intents" ? command.timestamp : 0 };
}

export function statusOf({ status, timestamp }: TransactionRecord): Response {
  return { kind: "status", status, timestamp };
}

function stepsOf(rows: Rows<Row>, command: Exclude<Command, { kind: "answer" }>, written: Timestamp): TxnStep[] {
  switch (command.kind) {
    case "one-phase": {
      const { timestamp } = command;
      for (const { key, value } of command.writes) {
        const old = rows.get(key) ?? EMPTY_ROW;
        change(rows, key, { history: withVersion(old.history, { timestamp, written, value }) }, old);
      }
      return [command];
    }
    case "intents": {
      const { owner, timestamp, writes } = command;
      for (const { key, value } of writes) change(rows, key, { intent: { timestamp, written, value, owner } });
      return [{ kind: "intents", txn: owner.id, timestamp, writes }];
    }
    case "record": {
      const { record, cause, by, keys } = command;
      const { owner, status, timestamp, expires } = record;
      change(rows, recordKeyOf(owner), { record });
      const resolved = keys.flatMap((key) => resolve(rows, key, owner.id, status === "committed" ? timestamp : null));
      return [{ kind: "record", txn: owner.id, status, timestamp, expires, cause, by }, ...resolved];
    }
    case "resolve":
      return command.keys.flatMap((key) => resolve(rows, key, command.txn, command.timestamp));
    case "remove":
      return command.keys.flatMap((key) => remove(rows, key));
    case "collect":
      rows.raiseThreshold(command.threshold);
      return command.keys.map((key) => collect(rows, key, command.threshold));
    case "parts":
      change(rows, PARTS_KEY, { record: command.record });
      return [];
    case "undo":
      for (const key of command.keys) change(rows, key, { history: rows.get(key)!.history!.older });
      return [];
  }
}

function resolve(rows: Rows<Row>, key: Bytes, txn: Bytes, committed: Timestamp | null): TxnStep[] {
  const old = rows.get(key) ?? EMPTY_ROW;
  const { history, intent } = old;
  if (intent?.owner.id !== txn) return [];
  // Discard an intent whose timestamp is above the commit's. It was written by a delayed duplicate request, after the
  // original intent was resolved.
  const timestamp = committed !== null && intent.timestamp <= committed ? committed : null;
  const version = timestamp === null ? null : { timestamp, written: intent.written, value: intent.value };
  change(rows, key, { intent: null, history: version === null ? history : withVersion(history, version) }, old);
  return [{ kind: "resolved", txn, key, timestamp }];
}

function remove(rows: Rows<Row>, key: Bytes): TxnStep[] {
  const { record } = rows.get(key) ?? EMPTY_ROW;
  change(rows, key, { record: null });
  return record === null ? [] : [{ kind: "removed", txn: record.owner.id }];
}

function collect(rows: Rows<Row>, key: Bytes, threshold: Timestamp): TxnStep {
  const needed = neededVersions(rows.get(key)?.history ?? null, threshold);
  change(rows, key, { history: historyOf(needed) });
  return { kind: "collected", key, threshold, kept: needed.map(({ timestamp }) => timestamp) };
}

function change(rows: Rows<Row>, key: Bytes, fields: Partial<Row>, old: Row = rows.get(key) ?? EMPTY_ROW): void {
  const { history = old.history, intent = old.intent, record = old.record } = fields;
  if (history === null && intent === null && record === null) rows.delete(key);
  else rows.put(key, { history, intent, record });
}
