/** Parses the options of COPY, and formats rows as text or CSV for COPY TO. */
import type { CopyStmt } from "libpg-query";
import { SqlError, UnsupportedError } from "../errors.ts";
import { isOptionOn, namesOf, optionsOf, textOfOption } from "../syntax.ts";

export type CopyFormat = {
  readonly isCsv: boolean;
  readonly hasHeader: boolean;
  /** `delimiter`, `quote` and `escape` are each a single ASCII character. */
  readonly delimiter: string;
  readonly quote: string;
  readonly escape: string;
  readonly nullText: string;
  /**
   * One flag per copied column: true if the option FORCE_QUOTE lists the column. The next two fields are the same for
   * FORCE_NOT_NULL and FORCE_NULL.
   */
  readonly forceQuote: readonly boolean[];
  readonly forceNotNull: readonly boolean[];
  readonly forceNull: readonly boolean[];
};

/** The backslash escapes of COPY's text format: maps the letter after the backslash to its control character. */
export const CONTROLS: { readonly [letter: string]: string } = { b: "\b", f: "\f", n: "\n", r: "\r", t: "\t", v: "\v" };
const CSV_OPTIONS = "quote escape force_quote force_not_null force_null";

/**
 * Parses and validates the options of a COPY statement. FREEZE is accepted and has no effect, because in Postgres it is
 * only an optimisation.
 */
export function formatOf(node: CopyStmt, columns: readonly string[]): CopyFormat {
  const options = optionsOf(
    "COPY option",
    node.options ?? [],
    `format header delimiter null encoding freeze ${CSV_OPTIONS}`,
  );
  const text = (name: string, otherwise: string) => (options.has(name) ? textOfOption(options.get(name)) : otherwise);
  const format = text("format", "text");
  if (format === "binary") throw new UnsupportedError("binary COPY");
  if (format !== "text" && format !== "csv") throw new SqlError("22023", `COPY format "${format}" not recognized`);
  if (text("header", "") === "match") throw new UnsupportedError("HEADER MATCH");
  if (!/^utf-?8$/i.test(text("encoding", "utf8"))) throw new UnsupportedError("COPY in another encoding");
  isOptionOn(options, "freeze");
  const isCsv = format === "csv";
  const character = (name: string, otherwise: string): string => {
    const given = text(name, otherwise);
    if (given.length === 1 && given < "\x80") return given;
    throw new SqlError("0A000", `COPY ${name} must be a single one-byte character`);
  };
  const flags = (name: string, isForInput: boolean): boolean[] => {
    const given = options.get(name);
    if (given && isForInput !== !!node.is_from)
      throw new SqlError("0A000", `COPY ${name} only available using COPY ${isForInput ? "FROM" : "TO"}`);
    const named = given && "List" in given ? namesOf(given.List.items) : given ? columns : [];
    const other = named.find((one) => !columns.includes(one));
    if (other !== undefined)
      throw new SqlError("42P10", `${name.toUpperCase()} column "${other}" not referenced by COPY`);
    return columns.map((column) => named.includes(column));
  };
  const misplaced = isCsv ? undefined : CSV_OPTIONS.split(" ").find((name) => options.has(name));
  if (misplaced !== undefined) throw new SqlError("0A000", `COPY ${misplaced} available only in CSV mode`);
  const delimiter = character("delimiter", isCsv ? "," : "\t");
  const quote = character("quote", '"');
  const nullText = text("null", isCsv ? "" : "\\N");
  if (/[\r\n]/.test(delimiter + nullText))
    throw new SqlError("22023", "COPY delimiter and null representation cannot use newline or carriage return");
  if (isCsv ? delimiter === quote : /[\\.a-z\d]/.test(delimiter))
    throw new SqlError("22023", `COPY delimiter cannot be "${delimiter}"`);
  if (nullText.includes(delimiter) || (isCsv && nullText.includes(quote)))
    throw new SqlError("0A000", "COPY delimiter and quote must not appear in the NULL specification");
  return {
    ...{ isCsv, delimiter, quote, nullText },
    escape: character("escape", quote),
    hasHeader: isOptionOn(options, "header"),
    forceQuote: flags("force_quote", false),
    forceNotNull: flags("force_not_null", true),
    forceNull: flags("force_null", true),
  };
}

/** Returns a function that formats one row's fields as a line of COPY output, including the final newline. */
export function lineWriter(format: CopyFormat): (fields: readonly (string | null)[]) => string {
  const { isCsv, delimiter, quote, nullText, forceQuote } = format;
  const anyOf = (characters: string) => new RegExp(`[${characters.replace(/[\\\]^-]/g, "\\$&")}]`, "g");
  const letters = new Map(Object.entries(CONTROLS).map(([letter, control]) => [control, letter]));
  const escaped = anyOf(isCsv ? quote + format.escape : `\\${delimiter}${[...letters.keys()].join("")}`);
  const special = anyOf(`${delimiter}${quote}\r\n`);
  const write = (text: string | null, at: number, all: readonly unknown[]): string => {
    if (text === null) return nullText;
    if (!isCsv) return text.replace(escaped, (found) => `\\${letters.get(found) ?? found}`);
    const isQuoted =
      forceQuote[at] || text === nullText || text.search(special) >= 0 || (all.length === 1 && text === "\\.");
    return isQuoted ? quote + text.replace(escaped, (found) => format.escape + found) + quote : text;
  };
  return (fields) => `${fields.map(write).join(delimiter)}\n`;
}
