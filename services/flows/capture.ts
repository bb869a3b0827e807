/** Extracts a value from a response of any content type, by the text that surrounds it. */
import { type Capture, decoded } from "./flow.ts";
import { unescaped } from "./html.ts";

export type Match = { readonly at: number; readonly end: number; readonly value: string };

export const NEAR_CHARS_MAX = 1_000;
const VALUE_CHARS_MAX = 50_000;
const PLACES_MAX = 2_000;
const JSON_STRING = /^(?:[^"\\\p{Cc}]|\\["\\/bfnrt]|\\u[\da-fA-F]{4})+(?=")/u;
const END_OF_ROW = /<\/(?:li|tr|option|article)>|\},\s*\{/i;

/** Returns the value that a capture selects in a text, or undefined if there is none. */
export function captured(text: string, capture: Capture): string | number | undefined {
  const matches = matchesIn(text, capture);
  const value = nearest(text, matches, capture.near ?? "") ?? matches[capture.index ?? 0]?.value;
  return value !== undefined && capture.type === "number" ? Number(value) : value;
}

/** Returns every value that follows the text `after`. HTML, JSON and URL escapes in the values are decoded. */
export function matchesIn(text: string, { after, type }: Capture): Match[] {
  const opening = /(?:\\*["'`]|&quot;|>)$/.exec(after)?.[0];
  return placesOf(text, after).flatMap((place) => {
    const at = place + after.length;
    const rest = text.slice(at, at + VALUE_CHARS_MAX);
    // In a script or in JSON, but not in an attribute, a string may contain escaped quotes.
    const string = type === undefined && /[^=\\]"$/.test(after) ? JSON_STRING.exec(rest)?.[0] : undefined;
    if (string) return { at, end: at + string.length, value: JSON.parse(`"${string}"`) as string };
    const word = type === undefined ? /^[^\s"'`<>&/?#,;)\]}\\]*/ : /^\d*/;
    const isQuoted = opening !== undefined && type === undefined;
    const raw = isQuoted ? rest.split(opening === ">" ? "<" : opening, 1)[0]! : word.exec(rest)![0];
    const plain = opening?.startsWith("\\") || !raw.includes("&quot;") ? withoutBackslashes(raw) : raw;
    return raw === "" ? [] : { at, end: at + raw.length, value: isQuoted ? unescaped(plain) : decoded(raw) };
  });
}

export function distinct(matches: readonly Pick<Match, "value">[]): string[] {
  return [...new Set(matches.map(({ value }) => value))];
}

/**
 * Returns the matched value that is closest to `label` and in the same row of a list. Undefined if there is none, or a
 * tie.
 */
export function nearest(text: string, matches: readonly Match[], label: string): string | undefined {
  const pairs = placesOf(text, label).flatMap((place) =>
    [matches.findLast(({ at }) => at < place), matches.find(({ at }) => at >= place)].flatMap((match) => {
      if (match === undefined) return [];
      const between = match.at < place ? text.slice(match.end, place) : text.slice(place + label.length, match.at);
      return between.length > NEAR_CHARS_MAX || END_OF_ROW.test(between) ? [] : { ...match, gap: between.length };
    }),
  );
  const least = Math.min(...pairs.map(({ gap }) => gap));
  const values = distinct(pairs.filter(({ gap }) => gap === least));
  return values.length === 1 ? values[0] : undefined;
}

export function placesOf(text: string, part: string): number[] {
  const places: number[] = [];
  for (
    let at = text.indexOf(part);
    part !== "" && at >= 0 && places.length < PLACES_MAX;
    at = text.indexOf(part, at + 1)
  )
    places.push(at);
  return places;
}

function withoutBackslashes(text: string): string {
  return text.replace(/\\+(?:u([\da-f]{4})|\/)/gi, (_, code = "2f") => String.fromCharCode(Number(`0x${code}`)));
}
