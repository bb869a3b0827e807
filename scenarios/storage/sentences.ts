/**
 * Turns a storage engine's commits and calls into sentences for the explanation of a failure. Commits are numbered as
 * in the commit model.
 */
import { CommitLog } from "../../checkers/storage/commit-log.ts";
import { showBytes } from "../../checkers/storage/describe.ts";
import type { Change, StorageRecords } from "../../checkers/storage/record.ts";
import type { Sentence, Sentences } from "../../run/definition/sentences.ts";

const KEY_MAX = 32;
const VALUE_MAX = 8;

export function storageSentences(): Sentences<StorageRecords> {
  let log = new CommitLog();
  const submitted = new Map<number, readonly Change[]>();
  const commits = new Map<string, number>();
  const found = (verb: string, space: string, key: string, value: string | null): Sentence => ({
    text: `${verb} ${keyText(key)} in ${space} as ${valueText(value)}`,
    about: [showBytes(key)],
  });
  return {
    "storage-commit": ({ changes }) => {
      log.append(changes);
      commits.set(JSON.stringify(changes), log.length);
      const commit = `commit ${log.length}`;
      return changes.map((change) => {
        const { space, key } = change;
        const keys = change.type === "delete-range" ? log.within(space, key, change.end).map(({ key }) => key) : [key];
        return { text: `${changeText(change)} (${commit})`, about: [commit, ...keys.map(showBytes)] };
      });
    },
    "storage-call": (call) => {
      switch (call.type) {
        case "submit":
          submitted.set(call.id, call.changes);
          return null;
        case "written": {
          const commit = `commit ${commits.get(JSON.stringify(submitted.get(call.id))) ?? "?"}`;
          return { text: `acknowledges ${commit} ${call.isSynced ? "as durable" : "without a sync"}`, about: [commit] };
        }
        case "pinned":
          return { text: `takes a snapshot at commit ${log.length} for read ${call.id}`, about: [`read ${call.id}`] };
        case "got": {
          const { text, about } = found("returns", call.space, call.key, call.value);
          return { text: `${text} to read ${call.id}`, about: [...about, `read ${call.id}`] };
        }
        case "scanned": {
          const { space, from, to, entries, id } = call;
          const text = `scans ${space} from ${keyText(from)} to ${to === null ? "the end" : keyText(to)}`;
          const whole = { text: `${text} for read ${id}, and returns ${entries.length} keys`, about: [`read ${id}`] };
          return [whole, ...entries.map(([key, value]) => found("scans", space, key, value))];
        }
        case "flushed":
          return `reports a flush as durable, after commit ${log.length}`;
        case "recovered": {
          const { position, differing } = log.closest(call.contents);
          const total = log.length;
          log.truncate(position);
          const wrong = differing.map(({ versions, found: value }) =>
            found("recovers", versions.space, versions.key, value),
          );
          return [`recovers ${position} of ${total} commits`, ...wrong];
        }
        case "error":
          return `returns the error ${call.code}: ${call.message}`;
        case "replaced":
          log = new CommitLog();
          return `starts an empty store in ${call.directory}`;
        case "tampered":
          return "has a file of its closed store deleted or replaced";
        case "begin":
          return null;
      }
    },
  };
}

/** Formats a key. A long key is cut at the front, because long keys tend to share their first bytes. */
export function keyText(key: string): string {
  let start = 0;
  while (showBytes(key.slice(start)).length > KEY_MAX) start++;
  return start === 0 ? showBytes(key) : `"…${showBytes(key.slice(start)).slice(1)}`;
}

/** Formats a value. A long value is cut at the end, because the workload's values begin with a unique number. */
function valueText(value: string | null): string {
  if (value === null || value.length <= VALUE_MAX) return showBytes(value);
  return `${showBytes(value.slice(0, VALUE_MAX)).slice(0, -1)}…" (${value.length} bytes)`;
}

function changeText(change: Change): string {
  const key = `${keyText(change.key)} in ${change.space}`;
  if (change.type === "delete") return `deletes ${key}`;
  if (change.type === "delete-range") return `deletes from ${key} up to ${keyText(change.end)}`;
  return change.type === "put"
    ? `sets ${key} to ${valueText(change.value)}`
    : `appends ${valueText(change.value)} to ${key}`;
}
