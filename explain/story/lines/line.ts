/** The one kind of line that an explanation chooses from, whatever it was made of. */
import type { Sentence } from "../../../run/definition/sentences.ts";
import type { LibraryCall } from "../../../runtime/guest-bridge/library-calls.ts";
import type { TraceRecord } from "../../../sim/trace.ts";
import type { FileChange } from "../../reruns/file-changes.ts";
import type { Report } from "../../reruns/recording.ts";
import type { Message } from "../../trace/messages.ts";
import type { Origin } from "./sources.ts";

export type Line = Place & {
  /** The host that acts. It is empty for a fault. */
  readonly host: string;
  /** The hosts that it addresses. */
  readonly peers: readonly string[];
  readonly sort: Sort;
  /** The text is only displayed, so it is made only for the lines that are shown. Default length: TEXT_MAX. */
  readonly words: (length?: number) => string;
  /** What the program sent, stored, logged or observed, uncut. */
  readonly data: string;
  /** Lines with one shape differ only in their hosts, numbers and ids. */
  readonly shape: string;
  /** The host whose state it changes: its own, or the server of a request that writes. */
  readonly changes?: string | undefined;
  /** Its host restarts without its memory, loses data on its disk, or has to replace a connection. */
  readonly loses?: "memory" | "data" | "connection" | undefined;
  /** An error, or a message that was lost or late. */
  readonly isTrouble?: boolean;
  readonly message?: Sending;
  readonly sentence?: Sentence;
  readonly file?: FileChange;
  /** No sync followed that change before a power loss which destroyed some of its sort. */
  readonly isUnsynced?: boolean;
  readonly origin?: Origin | undefined;
  /** For a file operation, which completes after its caller has returned. */
  readonly source?: string | undefined;
  readonly stack?: readonly LibraryCall[] | undefined;
  /** For a file call or a journal's record: the length of the trace when it was done, or infinity. */
  readonly doneAt?: number;
  /** The later lines that it stands for: those of its own host, and the same at other hosts. */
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

/** `at` is an index in the trace. What has no record of its own lies between two. */
export type Place = { readonly at: number; readonly event: number; readonly timeUs: number };

export type Sending = {
  /** Its beginning, and its shape without its reply and its fate. */
  readonly head: () => string;
  readonly shape: string;
  /** Its own, and those of its reply. */
  readonly deliveries: readonly Delivery[];
  readonly fates: readonly ("lost" | "late")[];
  readonly isRequest: boolean;
  /** The index of its reply. */
  readonly repliedAt?: number | undefined;
};

/** `sentAt` and `at` are indexes in the trace. `at` is infinite for a message that is on its way when the run ends. */
export type Delivery = Pick<Message, "from" | "to"> & {
  readonly text: string;
  readonly sentAt: number;
  readonly at: number;
};

/** A line that is already worded, at a record of the trace. */
export function lineAt(trace: readonly TraceRecord[], at: number, sort: Sort, text: string, origin?: Origin): Line {
  const { event, timeUs, host } = trace[at]!;
  return { at, event, timeUs, host: host ?? "", peers: [], sort, words: () => text, data: "", shape: sort, origin };
}

/** A report or a change of a file comes before the record at its `at`. */
export function placeOf({ at, event, timeUs, host }: Pick<Report, keyof Place | "host">): Place & { host: string } {
  return { at: at - 0.5, event, timeUs, host };
}

export function involves({ host, peers }: Line, name: string): boolean {
  return host === name || peers.includes(name);
}

/** Whether the text has the name as a whole word. Digits after a dot or a hyphen belong to the word before them. */
export function hasName(text: string, name: string): boolean {
  for (let at = text.indexOf(name); name !== "" && at >= 0; at = text.indexOf(name, at + 1)) {
    const end = at + name.length;
    if (!/(\w|\d\.)$/.test(text.slice(Math.max(0, at - 2), at)) && !/^(\w|[.-]\d)/.test(text.slice(end, end + 2)))
      return true;
  }
  return false;
}

export function shapeOf(text: string): string {
  const words = text.replace(/(?<=id\\?":)\\?"[^"]*"/gi, "").match(/[\w-]+/g);
  return [...new Set(words)]
    .filter((word) => !isId(word))
    .slice(0, 24)
    .join(" ");
}

/** A word with a digit, or with capitals where no name in camel case has them. */
function isId(word: string): boolean {
  return /\d|[a-z][A-Z]{2,}[a-z].*[A-Z]|[A-Z][a-z][A-Z].*[A-Z]|^[a-z][A-Z].*[A-Z]/.test(word);
}
