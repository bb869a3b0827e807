/** What hosts stored and loaded: the records of `openJournal`, and the text in other files. */
import { plainText } from "../../runtime/message-text.ts";
import type { Recording } from "../reruns/recording.ts";
import { brief } from "./brief.ts";
import { isOfJournal, withPresentNames } from "./file-steps.ts";
import { type Line, placeOf, shapeOf } from "./line.ts";
import { TEXT_MAX } from "./words.ts";

const BYTES_MAX = 65_536;

export function storedLines({ journal = [], fileChanges = [] }: Recording, values: readonly string[]): Line[] {
  const line = (step: Parameters<typeof placeOf>[0], verb: string, contents: string, where: string): Line => ({
    ...placeOf(step),
    peers: [],
    sort: "stored",
    words: () => `${step.host} ${verb} ${brief(contents, TEXT_MAX, values)} ${where}`,
    data: `${contents} ${where}`,
    shape: `${verb} ${shapeOf(`${contents} ${where}`)}`,
    changes: verb === "reads" || verb === "finds" ? undefined : step.host,
  });
  const records = journal.flatMap((step, i) => {
    const { verb, folder, json = "" } = step.fields;
    const origin = { worded: step };
    const isOutcome = ({ host, fields }: typeof step): boolean =>
      host === step.host && fields["folder"] === folder && fields["verb"] !== "append";
    // An empty journal is news only after a restart.
    const isShown = verb === "load" && (json !== "[]" || journal.findIndex(isOutcome) < i);
    if (verb !== "append") return isShown ? { ...line(step, "loads", json, `from ${folder}`), origin } : [];
    const settles = (each: typeof step): boolean =>
      isOutcome(each) && (each.fields["json"] === json || each.fields["verb"] === "load");
    let next = i;
    while (next < journal.length && !settles(journal[next]!)) next++;
    const fate = journal[next]?.fields["verb"] === "apply" ? "" : " (not confirmed)";
    const appended = line(step, "appends", json, `to ${folder}`);
    return {
      ...appended,
      words: () => appended.words() + fate,
      data: appended.data + fate,
      doneAt: fate === "" ? journal[next]!.at : Infinity,
      isTrouble: fate !== "",
      origin,
    };
  });
  const isJournaled = isOfJournal(journal);
  const texts = withPresentNames(fileChanges).flatMap((change) => {
    if (!("bytes" in change) || isJournaled(change)) return [];
    const { verb, path, bytes, source, stack } = change;
    const text = bytes && plainText(bytes.subarray(0, BYTES_MAX))?.replace(/\s+/g, " ").trim();
    if (text === null) return { ...line(change, "finds", "no file", path), source, stack };
    if (text === undefined) return [];
    const contents = text || (bytes!.length > 0 ? "white space" : "nothing");
    return { ...line(change, `${verb}s`, contents, `${verb === "write" ? "to" : "from"} ${path}`), source, stack };
  });
  return [...records, ...texts];
}
