/** What hosts stored and loaded: the records of `openJournal`, and the text in other files. */
import { plainText } from "../../runtime/message-text.ts";
import type { Recording } from "../reruns/recording.ts";
import { isOfJournal, withPresentNames } from "./file-steps.ts";
import type { Line } from "./traffic-lines.ts";

export type Stored = Pick<Line, "at" | "event" | "timeUs" | "origin" | "caller" | "isChange"> & {
  readonly host: string;
  /** The words before the contents, the contents, and the words after them. */
  readonly parts: readonly [string, string, string];
};

const BYTES_MAX = 65_536;

export function storedIn({ journal = [], fileChanges = [] }: Recording): Stored[] {
  const records = journal.flatMap((step, i): Stored[] => {
    const { verb, folder, json = "" } = step.fields;
    const facts = { ...step, origin: { worded: step }, isChange: verb === "append" };
    const isOutcome = ({ host, fields }: typeof step): boolean =>
      host === step.host && fields["folder"] === folder && fields["verb"] !== "append";
    // An empty journal is news only after a restart.
    const isShown = verb === "load" && (json !== "[]" || journal.findIndex(isOutcome) < i);
    if (verb !== "append") return isShown ? [{ ...facts, parts: ["loads", json, `from ${folder}`] }] : [];
    const settles = (each: typeof step): boolean =>
      isOutcome(each) && (each.fields["json"] === json || each.fields["verb"] === "load");
    let next = i;
    while (next < journal.length && !settles(journal[next]!)) next++;
    const fate = journal[next]?.fields["verb"] === "apply" ? "" : " (not confirmed)";
    return [{ ...facts, parts: ["appends", json, `to ${folder}${fate}`] }];
  });
  const isJournaled = isOfJournal(journal);
  const texts = withPresentNames(fileChanges).flatMap((change): Stored[] => {
    if (!("bytes" in change) || isJournaled(change)) return [];
    const { verb, path, bytes } = change;
    const text = bytes && plainText(bytes.subarray(0, BYTES_MAX))?.replace(/\s+/g, " ").trim();
    const facts = { ...change, caller: change, isChange: verb === "write" };
    if (text === null) return [{ ...facts, parts: ["finds", "no file", path] }];
    const where = `${verb === "write" ? "to" : "from"} ${path}`;
    return text === undefined
      ? []
      : [{ ...facts, parts: [`${verb}s`, text || (bytes!.length > 0 ? "white space" : "nothing"), where] }];
  });
  return [...records, ...texts];
}
