/**
 * Applies a unified diff to texts in memory. A hunk applies where its context and removed lines match, whatever its
 * line numbers are. An ambiguous patch is rejected.
 */

/** Thrown if a patch is malformed, or does not apply to the current sources. */
export class PatchError extends Error {
  constructor(message: string) {
    super(message);
    this.name = "PatchError";
  }
}

/** A hunk's `@@` line, and its other lines, each of which begins with " ", "-" or "+". */
export type Hunk = { readonly header: string; readonly lines: readonly string[] };

/**
 * The changes to one file. `from` and `to` are its names in the lines `---` and `+++`, with any prefix such as `a/`.
 * `isRename` is set if git's header says that the file moves. Such a change may have no hunk.
 */
export type FilePatch = {
  readonly from: string;
  readonly to: string;
  readonly hunks: readonly Hunk[];
  readonly isRename?: true;
};

/** `applyLoosely` applies a change only within this many lines of a line that matches its context. */
const NEAR_LINES = 10;

/** Parses a unified diff. Throws PatchError if the text is not a unified diff. */
export function parsePatch(text: string): FilePatch[] {
  const files: { from: string; to: string; hunks: Hunk[]; isRename?: true }[] = [];
  const lines = text.split("\n");
  let hunk: string[] | null = null;
  // Treat an empty line as a context line whose leading space an editor has stripped, but only if the hunk continues
  // after it. This counts the empty lines for which that is not known yet.
  let emptyLines = 0;
  for (let i = 0; i < lines.length; i++) {
    const line = lines[i]!;
    if (line.startsWith("rename from ") && lines[i + 1]?.startsWith("rename to ")) {
      const [from, to] = [line, lines[++i]!].map((each) => nameIn(each.replace(/^rename \w+ /, "")));
      files.push({ from: `a/${from}`, to: `b/${to}`, hunks: [], isRename: true });
      hunk = null;
      // Skip the second pair of names, which precedes the hunks of a file that also changes.
      if (lines[i + 1]?.startsWith("index ")) i++;
      if (lines[i + 1]?.startsWith("--- ")) i += 2;
    } else if (line.startsWith("--- ") && lines[i + 1]?.startsWith("+++ ")) {
      files.push({ from: nameIn(line.slice(4)), to: nameIn(lines[++i]!.slice(4)), hunks: [] });
      hunk = null;
    } else if (line.startsWith("@@")) {
      const file = files.at(-1);
      if (file === undefined) throw new PatchError("a hunk comes before the name of its file");
      hunk = [];
      file.hunks.push({ header: line, lines: hunk });
    } else if (line === "-- ")
      hunk = null; // the signature of `git format-patch`
    else if (/^[ +-]/.test(line)) hunk?.push(...Array<string>(emptyLines).fill(" "), line.replace("\uFEFF", ""));
    else if (hunk !== null && /^[^\\]/.test(line) && /^(?!--- )[ +-]/.test(lines[i + 1] ?? ""))
      throw new PatchError(`line ${i + 1} is in a hunk, and does not begin with a space, "-" or "+"`);
    emptyLines = line === "" ? emptyLines + 1 : 0;
  }
  if (files.length === 0 || files.some(({ hunks, isRename }) => hunks.length === 0 && !isRename))
    throw new PatchError("this is not a unified diff");
  return files;
}

/**
 * Returns the file's name in the rest of a header line. `diff` appends a time to it, and git quotes unusual names as C
 * does.
 */
function nameIn(header: string): string {
  const name = header.split("\t")[0]!.trim();
  if (!name.startsWith('"')) return name;
  const bytes = Buffer.from(name.slice(1, -1))
    .toString("latin1")
    .replace(/\\([0-7]{3}|.)/g, (_, code: string) =>
      code.length === 1 ? code : String.fromCharCode(Number.parseInt(code, 8)),
    );
  return Buffer.from(bytes, "latin1").toString();
}

/**
 * Applies a diff from git to the file contents that `read` returns, and returns the new contents by path. Throws a
 * PatchError that names the file and the hunk that does not apply.
 */
export function applyPatch(text: string, read: (path: string) => string): ReadonlyMap<string, string> {
  const result = new Map<string, string>();
  for (const { to, hunks } of parsePatch(text)) {
    const path = to.replace(/^b\//, "");
    result.set(path, applyExactly(path, result.get(path) ?? read(path), hunks));
  }
  return result;
}

/**
 * Applies hunks to `text`, the content of the file `path`. Throws PatchError unless the context and removed lines of
 * each hunk match in exactly one place.
 */
export function applyExactly(path: string, text: string, hunks: readonly Hunk[]): string {
  const lines = text.split("\n");
  for (const hunk of hunks) {
    const before = without("+", hunk.lines);
    const places = placesOf(before, lines);
    if (places.length !== 1) throw misfit(path, before, lines, places.length);
    lines.splice(places[0]!, before.length, ...without("-", hunk.lines));
  }
  return lines.join("\n");
}

/** Applies hunks at their own line numbers. Returns null unless the context and removed lines of each match there. */
export function applyAtLineNumbers(text: string, hunks: readonly Hunk[]): string | null {
  const lines = text.split("\n");
  for (const hunk of hunks.toReversed()) {
    const before = without("+", hunk.lines);
    const start = startOf(hunk);
    if (before.length === 0 || !before.every((line, i) => lines[start + i] === line)) return null;
    lines.splice(start, before.length, ...without("-", hunk.lines));
  }
  return lines.join("\n");
}

/** Returns true if the context and removed lines of each hunk match in at least one place. */
export function fitsSomewhere(text: string, hunks: readonly Hunk[]): boolean {
  const lines = text.split("\n");
  return hunks.every((hunk) => placesOf(without("+", hunk.lines), lines).length > 0);
}

/** Returns the text of the file that these hunks create. */
export function createdText(hunks: readonly Hunk[]): string {
  return hunks.flatMap(({ lines }) => without("-", lines).map((line) => `${line}\n`)).join("");
}

/** Returns the index of a hunk's first line in the file from which the patch was made. */
function startOf({ header }: Hunk): number {
  return Number(/-(\d+)/.exec(header)?.[1]) - 1;
}

/**
 * Applies hunks to a text whose context lines may have been edited. Each block of changed lines is applied where its
 * removed lines match. Among several such places, the one with the most matching context lines is chosen. Indentation
 * is ignored. Throws PatchError if there is no single best place.
 */
export function applyLoosely(path: string, text: string, hunks: readonly Hunk[]): string {
  const lines = text.split("\n");
  const trimmed = lines.map((line) => line.trim());
  const edits = hunks.flatMap(changesOf).map((change) => ({ ...change, at: bestPlace(path, change, trimmed) }));
  if (edits.some(({ at }, i) => i > 0 && at < edits[i - 1]!.at + edits[i - 1]!.removed.length))
    throw new PatchError(`${path}: the lines that the patch changes are now in another order`);
  for (const { at, removed, added } of edits.reverse()) lines.splice(at, removed.length, ...added);
  return lines.join("\n");
}

/** Returns the hunk that undoes a hunk. */
export function reversed({ header, lines }: Hunk): Hunk {
  return {
    header: header.replace(/-(\S+) \+(\S+)/, "-$2 +$1"),
    lines: lines.map((line) => line.replace(/^[+-]/, (sign) => (sign === "+" ? "-" : "+"))),
  };
}

/**
 * One block of consecutive changed lines. Only `added` keeps its indentation. `above` and `below` are its context
 * lines, the nearest first.
 */
type Change = Readonly<Record<"above" | "removed" | "added" | "below", readonly string[]>> & {
  /** The index of the change's first line in the file from which the patch was made. */
  readonly formerAt: number;
};

function changesOf(hunk: Hunk): Change[] {
  const { lines } = hunk;
  const old = (from: number, to?: number): string[] => without("+", lines.slice(from, to)).map((line) => line.trim());
  const start = startOf(hunk);
  const signs = lines.map((line) => line[0]).join("");
  return [...signs.matchAll(/[+-]+/g)].map(({ index, 0: { length } }) => ({
    above: old(0, index).reverse(),
    removed: old(index, index + length),
    added: without("-", lines.slice(index, index + length)),
    below: old(index + length),
    formerAt: start + old(0, index).length,
  }));
}

function bestPlace(path: string, { above, removed, below, formerAt }: Change, lines: readonly string[]): number {
  const matching = (context: readonly string[], from: number, step: number): readonly string[] => {
    const end = context.findIndex((line, i) => line !== lines[from + i * step]);
    return end < 0 ? context : context.slice(0, end);
  };
  // Locate the change only by context lines that contain words, because brackets and empty lines occur everywhere.
  const landmarks = [...above, ...below].filter(hasWords);
  const isNearLandmark = (at: number): boolean =>
    lines
      .slice(Math.max(0, at - NEAR_LINES), at + removed.length + NEAR_LINES)
      .some((line) => landmarks.includes(line));
  const places = placesOf(removed, lines)
    .filter((at) => landmarks.length === 0 || isNearLandmark(at))
    .map((at) => ({
      at,
      matched: [...matching(above, at - 1, -1), ...removed, ...matching(below, at + removed.length, 1)],
    }))
    .filter(({ matched }) => matched.some(hasWords));
  const most = Math.max(...places.map(({ matched }) => matched.length));
  const best = places.flatMap(({ at, matched }) => (matched.length === most ? at : []));
  if (best.length === 1) return best[0]!;
  if (best.includes(formerAt) && most === above.length + removed.length + below.length) return formerAt;
  throw misfit(path, [...removed, ...above, ...below], lines, best.length);
}

function hasWords(line: string): boolean {
  return /\w/.test(line);
}

function without(sign: "+" | "-", lines: readonly string[]): string[] {
  return lines.flatMap((line) => (line.startsWith(sign) ? [] : line.slice(1)));
}

function placesOf(wanted: readonly string[], lines: readonly string[]): number[] {
  const starts = Array.from({ length: Math.max(0, lines.length - wanted.length + 1) }, (_, start) => start);
  return starts.filter((start) => wanted.every((line, i) => lines[start + i] === line));
}

/** Returns the error for a hunk whose lines `wanted` match nowhere, or in several places, in a file's `lines`. */
function misfit(path: string, wanted: readonly string[], lines: readonly string[], places: number): PatchError {
  const own = wanted.map((line) => line.trim()).filter((line) => line !== "");
  const missing = own.find((line) => !lines.some((each) => each.trim() === line));
  const line = `the line ${JSON.stringify(missing ?? own[0] ?? "")}`;
  if (places > 0) return new PatchError(`${path}: a hunk fits in ${places} places, expected one; it has ${line}`);
  if (missing !== undefined) return new PatchError(`${path}: ${line} is no longer in the file`);
  return new PatchError(`${path}: the code around ${line} has changed`);
}
