/**
 * Which line of which file a line of a bundle comes from. Error stacks name places in the one text that runs; people
 * want their own.
 */
import * as path from "node:path";
import { fileURLToPath } from "node:url";

/** Runs of lines that stand next to each other in the bundle and in one file. */
export type LineTable = {
  /** As the guest sees them: "/app/server.js". */
  readonly files: readonly string[];
  /** First line in the bundle, index of the file, first line there: three numbers for each run, in order. */
  readonly runs: readonly number[];
};

/** Source map of a bundle, as esbuild writes it: gives the place for a line of the bundle, both from 0. */
export type FindPlace = (line: number) => { readonly file: string; readonly line: number } | null;

export function makeLineTable(lineCount: number, find: FindPlace, nameOf: (file: string) => string): LineTable {
  const indexes = new Map<string, number>();
  const runs: number[] = [];
  let last = { index: -1, offset: 0 };
  for (let line = 0; line < lineCount; line++) {
    const place = find(line);
    if (place === null) continue;
    const index = indexes.get(place.file) ?? indexes.size;
    indexes.set(place.file, index);
    const offset = place.line - line;
    if (index === last.index && offset === last.offset) continue;
    last = { index, offset };
    runs.push(line + 1, index, place.line + 1);
  }
  return { files: [...indexes.keys()].map(nameOf), runs };
}

/** Frames of what carries a guest: to the program they are as native as the system. */
const TOOL = path.resolve(path.dirname(fileURLToPath(import.meta.url)), "../../..");
const LAYERS_BELOW = ["runtime", "sim", "run"].map((folder) => path.join(TOOL, folder) + path.sep);
const EMULATORS = path.join(TOOL, "runtime", "emulators") + path.sep;

const FRAME = "\n    at ";

/** A text with places of the bundle `name` in it, such as a stack, with those of the program's files instead. */
export function withOwnLines(text: string, name: string, { files, runs }: LineTable): string {
  if (!text.includes(`${name}:`) && !text.includes(FRAME)) return text;
  // With a column: a place that has been translated has none, and must not be translated again.
  const place = new RegExp(`${name.replace(/[.*+?^${}()|[\]\\]/g, "\\$&")}:(\\d+):\\d+`, "g");
  const isBelow = (line: string): boolean =>
    LAYERS_BELOW.some((folder) => line.includes(folder)) && !line.includes(EMULATORS);
  const isOfBundler = (line: string): boolean => [...line.matchAll(place)].some(([, at]) => Number(at) < runs[0]!);
  const isHidden = (line: string): boolean => /^\s+at /.test(line) && (isBelow(line) || isOfBundler(line));
  const lines = text.includes(FRAME) ? text.split("\n").filter((line) => !isHidden(line)) : [text];
  return lines.join("\n").replaceAll(place, (all, found: string) => {
    const line = Number(found);
    let at = -1;
    for (let i = 0; i < runs.length && runs[i]! <= line; i += 3) at = i;
    return at === -1 ? all : `${files[runs[at + 1]!]}:${runs[at + 2]! + line - runs[at]!}`;
  });
}
