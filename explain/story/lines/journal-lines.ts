/** Builds the lines of an explanation that show the records that hosts appended and loaded with `openJournal`. */
import type { Recording } from "../../reruns/recording.ts";
import { brief, latestOf } from "./brief.ts";
import { type Line, placeOf, shapeOf } from "./line.ts";
import { TEXT_MAX } from "./words.ts";

export function journalLines({ journal = [] }: Recording, values: readonly string[]): Line[] {
  const line = (step: Parameters<typeof placeOf>[0], verb: string, contents: string, where: string): Line => ({
    ...placeOf(step),
    peers: [],
    sort: "stored",
    words: (length = TEXT_MAX) =>
      `${step.host} ${verb} ${(verb === "loads" ? latestOf : brief)(contents, length, values)} ${where}`,
    data: `${contents} ${where}`,
    shape: `${verb} ${shapeOf(`${contents} ${where}`)}`,
    changes: step.host,
  });
  return journal.flatMap((step, i) => {
    const { verb, folder, json = "" } = step.fields;
    const origin = { worded: step };
    const isOutcome = ({ host, fields }: typeof step): boolean =>
      host === step.host && fields["folder"] === folder && fields["verb"] !== "append";
    // Loading an empty journal is worth showing only after a restart.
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
      words: (length) => appended.words(length) + fate,
      data: appended.data + fate,
      doneAt: fate === "" ? journal[next]!.at : Infinity,
      isTrouble: fate !== "",
      origin,
    };
  });
}

/**
 * Returns a predicate that is true for files outside any journal. A journal never loses a confirmed record, so its
 * records are shown instead of its files.
 */
export function outsideJournals({ journal = [] }: Recording): (file: { host: string; path: string }) => boolean {
  const folders = new Set(journal.flatMap(({ host, fields }) => [`${host} /`, `${host} ${fields["folder"]}`]));
  return ({ host, path }) => !folders.has(`${host} /${path.split("/")[1]}`);
}
