/** Finds the PlusCal algorithm, and the comments that delimit its translation, in the text of a file. */
import { spanAt } from "../syntax/lexer.ts";
import { refuse } from "./ast.ts";

/** A range of offsets in a file's text. `end` is exclusive. */
export type Range = { readonly start: number; readonly end: number };
export type Layout = {
  /** The range from `--algorithm` to the end of the comment that contains it. */
  readonly algorithm: Range;
  /** The offset of a second algorithm, which is ignored, as by the official translator. */
  readonly second: number | undefined;
  /** The range of the BEGIN TRANSLATION comment, if there is one. `end` is that of END TRANSLATION. */
  readonly begin: Range | undefined;
  readonly end: Range | undefined;
};

const KEYWORD = String.raw`--(?:fair\s+)?algorithm\b`;
const FIRST_SECTION = String.raw`\s+\w+\s*(?:\{|(?:variables?|define|macro|procedure|process|fair|begin)\b)`;
/**
 * Matches the keyword `--algorithm` where it starts an algorithm. Prose may mention it too, so it must start its line
 * or comment, or be followed by a name and a first section.
 */
const START = new RegExp(
  String.raw`(?=--)(?:(?<=(?:^|\(\*)[ \t*-]{0,200})${KEYWORD}|${KEYWORD}(?=${FIRST_SECTION})(?<!\\\*.{0,200}))`,
  "m",
);

export function locate(text: string): Layout | undefined {
  if (!new RegExp(KEYWORD).test(text)) return undefined;
  const comments = [...commentsOf(text)];
  const [begin, end] = ["BEGIN", "END"].map((word) => findMarker(text, comments, word));
  const places = comments.filter(({ start }) => text[start] === "(");
  // If the file has a BEGIN TRANSLATION comment, also search for the algorithm outside of comments and modules.
  if (begin !== undefined) places.push({ start: 0, end: text.length });
  const [algorithm, ...others] = places.flatMap((place) => {
    const at = text.slice(place.start, place.end).search(START);
    return at < 0 ? [] : { start: place.start + at, end: place.end };
  });
  return algorithm && { algorithm, second: others.find(({ start }) => start > algorithm.start)?.start, begin, end };
}

export function hasTranslationMarker(text: string): boolean {
  return text.includes("TRANSLATION") && findMarker(text, [...commentsOf(text)], "BEGIN") !== undefined;
}

function findMarker(text: string, comments: readonly Range[], word: string): Range | undefined {
  const marker = new RegExp(String.raw`^[\\(][* \t]+${word} +TRANSLATION`);
  return comments.find((comment) => marker.test(text.slice(comment.start, comment.end)));
}

/**
 * Returns the range between BEGIN TRANSLATION and END TRANSLATION. Undefined if both are absent. Throws TlaError if
 * they are not a pair.
 */
export function translationRange(text: string, module: string, { algorithm, begin, end }: Layout): Range | undefined {
  const marker = begin ?? end;
  if (marker === undefined) return undefined;
  const span = spanAt(text, module, marker.start);
  if (begin === undefined || end === undefined || end.start < begin.start)
    return refuse({ span }, String.raw`expected a line "\* BEGIN TRANSLATION" and a later line "\* END TRANSLATION"`);
  if (begin.start < algorithm.start && algorithm.start < end.start)
    refuse({ span }, "the algorithm is between the markers of its translation; move them below it");
  return { start: begin.end, end: end.start };
}

/**
 * Yields the ranges of the outermost comments inside modules. The other text may be invalid TLA+, such as a damaged
 * translation.
 */
function* commentsOf(text: string): Generator<Range> {
  const next = /\(\*|\\\*.*|"(?:[^"\\\n]|\\.)*"?|(?<!-)-{4,}[ \t]*MODULE\s|={4,}/g;
  const bracket = /\(\*|\*\)/g;
  let modules = 0;
  for (let found = next.exec(text); found !== null; found = next.exec(text)) {
    const first = found[0][0];
    if (first === "-") modules++;
    if (modules === 0) continue;
    if (first === "=") modules--;
    if (first === "(") {
      bracket.lastIndex = next.lastIndex;
      for (let depth = 1; depth > 0; ) {
        const inner = bracket.exec(text);
        depth = inner === null ? 0 : depth + (inner[0] === "(*" ? 1 : -1);
        next.lastIndex = inner === null ? text.length : bracket.lastIndex;
      }
    }
    if (first === "(" || first === "\\") yield { start: found.index, end: next.lastIndex };
  }
}
