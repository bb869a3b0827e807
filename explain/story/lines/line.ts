/**
 * Defines `Line`, the common form of every message, observation, file operation or fault that an explanation can show.
 */
import type { Sentence } from "../../../run/definition/sentences.ts";
import type { LibraryCall } from "../../../runtime/guest-bridge/library-calls.ts";
import type { TraceRecord } from "../../../sim/trace.ts";
import type { StepRecord } from "../../reruns/explain.ts";
import type { FileChange } from "../../reruns/file-changes.ts";
import type { Report } from "../../reruns/recording.ts";
import type { Message } from "../../trace/messages.ts";
import type { Origin } from "./sources.ts";

export type Line = Place & {
  /** The host that acts in this line. Empty for a fault. */
  readonly host: string;
  /** The other hosts involved, such as the receivers of a message. */
  readonly peers: readonly string[];
  readonly sort: Sort;
  /**
   * Formats the line within about `length` characters (default TEXT_MAX). This is a function, because only the lines
   * that are shown need a text.
   */
  readonly words: (length?: number) => string;
  /** The full text that the program sent, stored, logged or observed. Keys and values are searched for in this text. */
  readonly data: string;
  /** A key for grouping similar lines. Lines with the same shape differ only in their hosts, numbers and ids. */
  readonly shape: string;
  /**
   * The host whose state this line changes: the acting host, or the server of a write request. Undefined if there is no
   * change.
   */
  readonly changes?: string | undefined;
  /**
   * What the host loses in this line: its memory at a restart, data on its disk, or a connection that it must replace.
   */
  readonly loses?: "memory" | "data" | "connection" | undefined;
  /** True if the line shows an error, or a message that was lost or late. */
  readonly isTrouble?: boolean;
  readonly message?: Sending;
  readonly sentence?: Sentence;
  /** The paths of the values that changed, if the line shows a change of the state that a host exposes. */
  readonly leaves?: readonly string[];
  /** True if the line sums up the changes that earlier events made to a large state. */
  readonly isSampled?: boolean;
  /** The index of the line's trace record, if the line is placed elsewhere. */
  readonly record?: number;
  readonly file?: FileChange;
  /** True if this file change was still unsynced at a power loss that destroyed changes of its kind (data or names). */
  readonly isUnsynced?: boolean;
  readonly origin?: Origin | undefined;
  /**
   * The source position ("file:line") of the code that made a file operation or sent a message. The position is stored
   * with the line, because a file operation completes after its caller has returned.
   */
  readonly source?: string | undefined;
  /** The library calls that led to a file operation, the innermost first. */
  readonly stack?: readonly LibraryCall[] | undefined;
  /** The length of the trace when this file call or journal append completed, or infinity if it never completed. */
  readonly doneAt?: number;
  /** Later lines that were merged into this one: `repeats` from the same host, and `echoes` from other hosts. */
  readonly repeats?: Line[];
  readonly echoes?: Line[];
};

export type Sort =
  | "message"
  | "receipt"
  | "connection"
  | "operation"
  | "observation"
  | "sentence"
  | "stored"
  | "file"
  | "log"
  | "machine"
  | "fault"
  | "finding";

/** A position in the run. `at` is an index in the trace, and is fractional for a step that has no record of its own. */
export type Place = { readonly at: number; readonly event: number; readonly timeUs: number };

/** The message that a line shows, with its copies and its reply. */
export type Sending = {
  /** Returns the start of the message's text. */
  readonly head: () => string;
  /** A key for grouping similar messages. Unlike `Line.shape`, it ignores the reply and whether the message arrived. */
  readonly shape: string;
  /** The type of the message, such as "append" or "PUT /kv". */
  readonly type: string;
  /** The deliveries of the message and of its reply. */
  readonly deliveries: readonly Delivery[];
  readonly fates: readonly ("lost" | "late")[];
  readonly isRequest: boolean;
  /** The trace index at which the reply was sent. Undefined if there is no reply. */
  readonly repliedAt?: number | undefined;
};

/**
 * One delivery of a message. `sentAt` and `at` are trace indexes. `at` is infinite if the message is still in flight
 * when the run ends.
 */
export type Delivery = Pick<Message, "from" | "to"> & {
  readonly text: string;
  readonly sentAt: number;
  readonly at: number;
};

/** Matches the id in the JSON text of a message. The line of a broadcast has the ids of all copies, separated by "|". */
export const MESSAGE_ID: RegExp = /(?<=\b(?:id|msg_id|in_reply_to)\\?":\s*\\?"?)[\w.|-]+/g;

/** Creates a line with a fixed text, positioned at the trace record with index `at`. */
export function lineAt(trace: readonly TraceRecord[], at: number, sort: Sort, text: string, origin?: Origin): Line {
  const { event, timeUs, host } = trace[at]!;
  return { at, event, timeUs, host: host ?? "", peers: [], sort, words: () => text, data: "", shape: sort, origin };
}

/** Returns the position of a report or file change, which lies just before the trace record at index `at`. */
export function placeOf({ at, event, timeUs, host }: Pick<Report, keyof Place | "host">): Place & { host: string } {
  return { at: at - 0.5, event, timeUs, host };
}

/** Returns the trace record that a line describes. A line without a record gets the last record before that line. */
export function recordOf({ at, event, host, file, origin, record }: Line, trace: readonly TraceRecord[]): StepRecord {
  if (record !== undefined) return { record };
  const isOwn = (index: number, action: string): boolean =>
    trace[index]?.event === event && trace[index].host === host && trace[index].action.startsWith(action);
  // Find the trace record of the line's observation, which is at `report.at - 1` and exists only if the observation
  // changed something. The record of a file operation instead comes just after the line's position.
  const observed = [...(origin?.named ?? []), origin?.worded].findLast(
    (report) =>
      report && isOwn(report.at - 1, "host.observe") && trace[report.at - 1]!.data!["observed"] === report.kind,
  );
  if (observed) return { record: observed.at - 1 };
  if (Number.isInteger(at)) return { record: at };
  if (file !== undefined && isOwn(Math.ceil(at), "disk.")) return { record: Math.ceil(at) };
  return { record: Math.max(0, Math.floor(at)), hasNoRecord: true, host };
}

export function involves({ host, peers }: Line, name: string): boolean {
  return host === name || peers.includes(name);
}

/** True if `text` contains `name` as a whole word. Digits after a dot or a hyphen belong to the preceding word. */
export function hasName(text: string, name: string): boolean {
  for (let at = text.indexOf(name); name !== "" && at >= 0; at = text.indexOf(name, at + 1)) {
    const end = at + name.length;
    if (!/(\w|\d\.)$/.test(text.slice(Math.max(0, at - 2), at)) && !/^(\w|[.-]\d)/.test(text.slice(end, end + 2)))
      return true;
  }
  return false;
}

/** Returns a key for grouping similar texts: the distinct words of `text`, without its numbers and ids. */
export function shapeOf(text: string): string {
  const words = text.replace(/(?<=id\\?":)\\?"[^"]*"/gi, "").match(/[\w-]+/g);
  return [...new Set(words)]
    .filter((word) => !isId(word))
    .slice(0, 24)
    .join(" ");
}

/**
 * True if `word` looks like a generated id: it has a digit, or a pattern of capitals that camel case would not have.
 */
function isId(word: string): boolean {
  return /\d|[a-z][A-Z]{2,}[a-z].*[A-Z]|[A-Z][a-z][A-Z].*[A-Z]|^[a-z][A-Z].*[A-Z]/.test(word);
}
