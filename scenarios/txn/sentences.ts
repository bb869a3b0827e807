/** Formats the observations of transactions and locks as sentences for the explanation of a failure. */
import type { CoordinatorRecord, LockRecords, ServedRecord, TxnRecords } from "../../checkers/transactions/record.ts";
import type { TxnStep, WriteRecord } from "../../checkers/transactions/record.ts";
import type { Sentence, Sentences } from "../../run/definition/sentences.ts";
import { at, firstApplications, rangeSentences, spanText } from "../ranges/sentences.ts";

const VALUE_MAX = 24;

export function txnSentences(): Sentences<TxnRecords & LockRecords> {
  const isNew = firstApplications();
  /** The key that each granted lock is on, keyed by session id and lock number. */
  const locked = new Map<string, string>();
  return {
    ...rangeSentences(false),
    "txn.coordinator": coordinatorSentence,
    "txn.served": servedSentence,
    "txn.applied": ({ range, index, steps }, host) =>
      isNew(host, range, index)
        ? steps.map(stepSentence).map(({ text, about }) => ({ text, about: [...about, `range ${range}`] }))
        : null,
    "txn.locker": ({ session, ...step }) => {
      const of = (text: string, ...more: string[]): Sentence => ({
        text: `${text} (session ${short(session)})`,
        about: [session, ...more],
      });
      switch (step.kind) {
        case "granted": {
          const key = quoted(step.key);
          locked.set(`${session} ${step.number}`, key);
          const owner = step.txn === "" ? "" : ` for ${txnText(step.txn)}`;
          return of(
            `gets the ${step.mode} lock on ${key} = ${valueText(step.value)}${owner}`,
            key,
            step.txn || session,
          );
        }
        case "released": {
          const keys = [...new Set(step.numbers.flatMap((number) => locked.get(`${session} ${number}`) ?? []))];
          return keys.length === 0 ? null : of(`releases its locks on ${keys.join(", ")}`, ...keys);
        }
        case "waiting":
          return of(`waits for ${step.mode ?? "the writers"} on ${quoted(step.key)}`, quoted(step.key));
        case "lost":
          return step.key === null
            ? of("reports a lost lock")
            : of(`reports the lock on ${quoted(step.key)} as lost`, quoted(step.key));
        default:
          return of(step.kind === "deadlock" ? "reports a deadlock" : "stops waiting");
      }
    },
    "txn.wanted": (locks) => {
      const text = `relies on its locks: ${locks.map(({ key, mode }) => `${mode} on ${quoted(key)}`).join(", ")}`;
      return locks.length === 0 ? null : { text, about: locks.map(({ key }) => quoted(key)) };
    },
    "txn.lock-table": (record) => {
      if (record.kind !== "lost") return null;
      const { session, key } = record;
      const cause = record.cause === "written" ? `${txnText(record.by)} wrote the key` : LOSSES[record.cause];
      return {
        text: `drops the lock of session ${short(session)} on ${quoted(key)}: ${cause}`,
        about: [session, quoted(key)],
      };
    },
  };
}

const LOSSES = { expired: "the session was silent", tenure: "another node may have served the key" } as const;

function coordinatorSentence(record: CoordinatorRecord): Sentence | null {
  const txn = txnText(record.txn);
  const of = (text: string, keys: readonly string[] = []): Sentence => ({ text, about: [record.txn, ...keys] });
  switch (record.kind) {
    case "begin":
      return of(`begins the ${record.isolation} ${txn}`);
    case "snapshot":
      return of(`takes a snapshot for ${txn} ${at(record.timestamp)}, uncertain until ${at(record.limit)}`);
    case "advance":
      return of(`moves the snapshot of ${txn} to ${at(record.timestamp)}`);
    case "commit":
      return of(`asks to commit ${txn} with ${writesText(record.writes)}`, keysOf(record.writes));
    case "prepare":
      return of(`prepares ${txn}, which expires ${at(record.expires)}`);
    case "heartbeat":
      return of(`asks to keep ${txn} alive until ${at(record.expires)}`);
    case "outcome":
      return of(`reports ${txn} as ${record.outcome}${record.timestamp === 0 ? "" : ` ${at(record.timestamp)}`}`);
    case "read":
      return null;
  }
}

function servedSentence(record: ServedRecord): Sentence {
  const txn = txnText(record.txn);
  const of = (text: string, ...more: string[]): Sentence => ({
    text,
    about: [record.txn, ...more, `range ${record.range}`],
  });
  switch (record.kind) {
    case "read": {
      const span = spanText(record.span);
      const found = record.rows.length === 0 ? `${span} as empty` : writesText(record.rows);
      return of(`reads ${found} for ${txn} ${at(record.timestamp)}`, span, ...keysOf(record.rows));
    }
    case "refresh": {
      const span = spanText(record.span);
      return of(`refreshes the read of ${span} by ${txn} from ${at(record.from)} to ${at(record.timestamp)}`, span);
    }
    case "blocked":
      return of(`blocks ${txn} at an intent of ${txnText(record.by)}`, record.by);
    case "missing":
      return of(`finds no record of ${txn} ${at(record.at)}, and counts it as aborted`);
  }
}

function stepSentence(step: TxnStep): Sentence {
  if (step.kind === "collected") {
    const text = `collects old versions of ${quoted(step.key)} up to ${at(step.threshold)}, keeping ${step.kept.map(at).join(", ") || "none"}`;
    return { text, about: [quoted(step.key)] };
  }
  const txn = txnText(step.txn);
  const of = (text: string, ...more: string[]): Sentence => ({ text, about: [step.txn, ...more] });
  switch (step.kind) {
    case "one-phase":
      return of(
        `commits ${txn} in one phase ${at(step.timestamp)}: ${writesText(step.writes)}`,
        ...keysOf(step.writes),
      );
    case "intents":
      return of(`writes intents of ${txn} ${at(step.timestamp)}: ${writesText(step.writes)}`, ...keysOf(step.writes));
    case "record": {
      const by = step.by === "" || step.by === step.txn ? [] : [step.by];
      const cause = [step.cause, ...by.map(txnText)].join(" by ");
      const expiry = step.status === "pending" ? `, expiring ${at(step.expires)}` : "";
      const when = step.status === "aborted" ? "" : ` ${at(step.timestamp)}`;
      return of(`records ${step.status} for ${txn}${when}${expiry} (${cause})`, ...by);
    }
    case "resolved": {
      const intent = `the intent of ${txn} on ${quoted(step.key)}`;
      return of(
        step.timestamp === null ? `discards ${intent}` : `commits ${intent} ${at(step.timestamp)}`,
        quoted(step.key),
      );
    }
    case "removed":
      return of(`removes the record of ${txn}`);
  }
}

/** Shortens a transaction or session id to its random part, which follows the timestamp. */
function short(id: string): string {
  return id.slice(id.indexOf(".") + 1);
}

function txnText(id: string): string {
  return `txn ${short(id)}`;
}

function quoted(key: string): string {
  return JSON.stringify(key);
}

function keysOf(writes: readonly WriteRecord[]): string[] {
  return writes.map(({ key }) => quoted(key));
}

/** Formats a value. A long value is cut to its end, where a list has its latest items. */
function valueText(value: string | null): string {
  return value === null ? "null" : quoted(value.length > VALUE_MAX ? `…${value.slice(-VALUE_MAX)}` : value);
}

function writesText(writes: readonly WriteRecord[]): string {
  return writes.map(({ key, value }) => `${quoted(key)} = ${valueText(value)}`).join(", ") || "no writes";
}
