/**
 * Replaces the values of declared secrets by their references, such as `{{SEEDBED_SECRET_NAME}}`. It also recognizes a
 * secret that is encoded (as JSON, a URL, hex or base64, for example), or that was truncated when a text was shortened.
 */

/**
 * Matches a reference to a secret, such as `{{SEEDBED_SECRET_PIN}}`. The suffix `.number` marks a secret that is a JSON
 * number instead of a string.
 */
export const SECRET: RegExp = /\{\{(SEEDBED_SECRET_\w+)(\.number)?\}\}/g;

/**
 * The values of the secrets by name. They are loaded before a run, because simulated clients cannot read the
 * environment or files. Secrets in environment variables are added at once, so that they are masked even if a scenario
 * reads them from `process.env` itself.
 */
export const loadedSecrets: Map<string, string> = new Map(
  Object.entries(process.env).flatMap(([name, value]) =>
    /^SEEDBED_SECRET_\w+$/.test(name) && value ? [[name, value] as const] : [],
  ),
);

/** One encoding of a secret. If `text` could occur by chance (`isDistinct` is false), only whole words are masked. */
type Form = { readonly text: string; readonly reference: string; readonly isDistinct: boolean };
type Match = { readonly start: number; readonly end: number; readonly reference: string };

/**
 * The minimum number of characters by which a truncated secret is recognized: next to an ellipsis, or at the start or
 * end of a line.
 */
const PART_MIN = { ellipsis: 4, edge: 8 };
/** The minimum length of a secret's hexadecimal or base64 form that is masked. A shorter one could occur by chance. */
const ENCODED_MIN = 6;
/** Matches the text before a word boundary: it is empty, or ends in an escape (\n, %20) or a non-alphanumeric. */
const BEFORE_WORD = /(?:^|[^\p{L}\d]|\\[nrt]|%[\dA-F]{2})$/u;

let cached: { readonly key: string; readonly forms: readonly Form[] } = { key: "", forms: [] };

/** False for a secret that may well occur by chance in Seedbed's own output, such as a PIN or a short word. */
export function isDistinct(secret: string): boolean {
  return !/^(?:.{0,5}|[a-z]{0,9}|\d{0,11})$/s.test(secret);
}

/** Replaces the references to secrets in a text by their values. */
export function revealed(text: string): string {
  return text.replace(SECRET, (whole, name: string) => loadedSecrets.get(name) ?? whole);
}

/**
 * Returns a function that masks the secrets loaded so far. With `which` set to "all", it masks every encoding of every
 * secret. "distinct" skips the secrets that could occur by chance, and suits text with Seedbed's own names and numbers.
 * "exact" masks only whole, unencoded values, so that `revealed` can undo it. `fill` returns a match's replacement.
 */
export function secretMask(
  which: "all" | "distinct" | "exact",
  fill: (reference: string, length: number) => string = (reference) => reference,
): (text: string) => string {
  const forms =
    which === "exact"
      ? [...loadedSecrets].map(([name, text]) => ({ text, reference: `{{${name}}}`, isDistinct: isDistinct(text) }))
      : currentForms().filter((form) => which === "all" || form.isDistinct);
  return (text) => {
    const matches = forms.flatMap((form) => [
      ...wholeMatches(text, form),
      ...(which !== "exact" && form.isDistinct ? partMatches(text, form) : []),
    ]);
    if (matches.length === 0) return text;
    const references = [...text.matchAll(SECRET)].map(({ index, 0: whole }) => [index, index + whole.length] as const);
    let masked = "";
    let at = 0;
    for (const { start, end, reference } of matches.sort((a, b) => a.start - b.start || b.end - a.end)) {
      if (end <= at || (which === "exact" && start < at)) continue;
      if (references.some(([from, to]) => start >= from && end <= to)) continue;
      masked += text.slice(at, start) + fill(reference, end - Math.max(at, start));
      at = end;
    }
    return masked + text.slice(at);
  };
}

function currentForms(): readonly Form[] {
  const key = [...loadedSecrets].join();
  if (key !== cached.key) cached = { key, forms: [...loadedSecrets].flatMap(([name, value]) => formsOf(name, value)) };
  return cached.forms;
}

function formsOf(name: string, secret: string): Form[] {
  const inJson = (text: string): string => JSON.stringify(text).slice(1, -1);
  const bytes = Buffer.from(secret);
  const written = [
    secret,
    inJson(secret),
    inJson(inJson(secret)),
    bytes.toString("latin1"),
    encodeURIComponent(bytes.toString()),
    encodeURI(bytes.toString()),
    new URLSearchParams({ a: secret }).toString().slice("a=".length),
    secret.replaceAll("'", "''"),
    secret.replaceAll("&", "&amp;").replaceAll("<", "&lt;").replaceAll(">", "&gt;").replaceAll('"', "&quot;"),
    // Also mask each line of a multi-line key, because such lines are often printed one by one. Skip the BEGIN and END
    // lines that all PEM files have.
    ...secret.split(/\r?\n/).filter((line) => line.length >= 2 * PART_MIN.edge && !line.startsWith("-----")),
  ];
  // Encode the secret at each of the three possible offsets in a base64 group, because other bytes may precede it, as
  // in Basic authentication. Keep only the digits that do not depend on the neighbouring bytes.
  const inBase64 = [0, 1, 2].flatMap((before) =>
    (["base64", "base64url"] as const).map((encoding) =>
      Buffer.concat([Buffer.alloc(before), bytes])
        .toString(encoding)
        .slice(Math.ceil((4 * before) / 3), Math.floor((4 * (before + bytes.length)) / 3)),
    ),
  );
  const encoded = [bytes.toString("hex"), ...inBase64].filter((text) => text.length >= ENCODED_MIN);
  const reference = `{{${name}}}`;
  return [
    ...[...new Set(written)].map((text) => ({ text, reference, isDistinct: isDistinct(secret) })),
    ...[...new Set(encoded)].map((text) => ({ text, reference, isDistinct: true })),
  ];
}

function positionsOf(text: string, part: string): number[] {
  const positions: number[] = [];
  for (let at = text.indexOf(part); at >= 0; at = text.indexOf(part, at + 1)) positions.push(at);
  return positions;
}

function wholeMatches(text: string, form: Form): Match[] {
  const isWord = ({ start, end }: Match): boolean =>
    BEFORE_WORD.test(text.slice(Math.max(0, start - 3), start)) && !/[\p{L}\d]/u.test(text[end] ?? "");
  return positionsOf(text, form.text)
    .map((start) => ({ start, end: start + form.text.length, reference: form.reference }))
    .filter((match) => form.isDistinct || isWord(match));
}

/**
 * Finds the remains of a truncated secret: its beginning before an ellipsis or the end of a line, or its end after an
 * ellipsis or at the start of a line.
 */
function partMatches(text: string, { text: secret, reference }: Form): Match[] {
  const matches: Match[] = [];
  const isCut = (length: number, beside: string, ellipsis: RegExp, edge: RegExp): boolean =>
    ellipsis.test(beside) || (length >= PART_MIN.edge && edge.test(beside));
  for (const start of positionsOf(text, secret.slice(0, PART_MIN.ellipsis))) {
    let end = start;
    while (end - start < secret.length && text[end] === secret[end - start]) end++;
    if (isCut(end - start, text.slice(end, end + 3), /^ ?(?:…|\.\.)/, /^(?:\n|$)/))
      matches.push({ start, end, reference });
  }
  for (const at of positionsOf(text, secret.slice(-PART_MIN.ellipsis))) {
    const end = at + PART_MIN.ellipsis;
    let start = end;
    while (end - start < secret.length && text[start - 1] === secret.at(start - end - 1)) start--;
    if (isCut(end - start, text.slice(Math.max(0, start - 3), start), /(?:…|\.\.) ?$/, /(?:^|\n)$/))
      matches.push({ start, end, reference });
  }
  return matches;
}
