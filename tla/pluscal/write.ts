/** Writes the translation of a PlusCal algorithm into the text of its module. */
import { TlaError } from "../errors.ts";
import { demandNameRules } from "../eval/name-rules.ts";
import { refuse } from "./ast.ts";
import { locate, translationRange } from "./locate.ts";
import { readOptions } from "./options.ts";
import { parseAlgorithm } from "./parse.ts";
import { printUnit } from "./print.ts";
import { readSource, type TranslationStatus } from "./read.ts";
import { translate } from "./translate.ts";

export type TranslatedModule = {
  /** The module's text with an up-to-date translation. It is the input text if that was already up to date. */
  readonly text: string;
  /** The status of the translation in the input text. */
  readonly status: TranslationStatus;
};

/**
 * Matches the checksums on the TRANSLATION markers. They are removed with the old translation, or the official tools
 * would report a mismatch.
 */
const CHECKSUM = / *(?:\(chksum\(p\w+\) = "\w+" \/\\ chksum\(tla\) = "\w+"\)|- the hash of the .*: \w+-\w+)/;

/** Translates the PlusCal algorithm in the text of the module `name`. Throws TlaError if there is no valid one. */
export function translatePlusCal(text: string, name: string): TranslatedModule {
  const layout = locate(text);
  if (layout === undefined)
    throw new TlaError(
      "syntax",
      `module ${name} has no PlusCal algorithm: expected a comment that starts with "(* --algorithm"`,
    );
  const status = statusOf(text, name);
  if (status.translation === "current") return { text, status };
  const algorithm = parseAlgorithm(text, name, layout.algorithm);
  const options = readOptions(text, name);
  const { units, remarks } = translate(algorithm, options);
  const range = translationRange(text, name, layout);
  // Check that the module is valid with the new translation. The old one is replaced by blank lines, so that errors
  // keep their line numbers.
  const blank = range && text.slice(range.start, range.end).replace(/[^\n]/g, "");
  const file = readSource(
    range === undefined ? text : text.slice(0, range.start) + blank + text.slice(range.end),
    name,
  );
  if (file.algorithm?.status.translation !== "missing")
    refuse(
      algorithm,
      String.raw`the module already declares this algorithm's variables or Next. Remove that text, or put it between the lines "\* BEGIN TRANSLATION" and "\* END TRANSLATION" to have it replaced`,
    );
  for (const module of file.modules) demandNameRules(module, { isKnown: () => true, owner: () => undefined });
  const defined = new Set(algorithm.definitions);
  const sections = units.flatMap((unit) => {
    if (!defined.has(unit)) return printUnit(unit, options.lineWidth);
    return unit === algorithm.definitions[0] ? `(* define statement *)\n${algorithm.definitionsText}` : [];
  });
  const body = `\n${remarks.map((remark) => `\\* ${remark}\n`).join("")}${sections.join("\n\n")}\n\n`;
  const replace = (start: number, end: number, lines: string): TranslatedModule => ({
    text: text.slice(0, start) + lines.replace(/\r?\n/g, /\r?\n/.exec(text)?.[0] ?? "\n") + text.slice(end),
    status,
  });
  const { begin, end } = layout;
  if (begin !== undefined && end !== undefined) {
    const markers = [begin, end].map((marker) => text.slice(marker.start, marker.end).replace(CHECKSUM, ""));
    return replace(begin.start, end.end, markers.join(body));
  }
  const restOfLine = /^[ \t]*(?:\\\*.*)?(?=\r?\n)/.exec(text.slice(layout.algorithm.end))?.[0];
  const at = layout.algorithm.end + (restOfLine?.length ?? 0);
  // If code follows the comment on the same line, indent it to its original column, on which a junction list depends.
  const tail =
    restOfLine === undefined ? `\n${text.slice(text.lastIndexOf("\n", at - 1) + 1, at).replace(/[^\t]/g, " ")}` : "";
  return replace(at, at, `\n\\* BEGIN TRANSLATION${body}\\* END TRANSLATION${tail}`);
}

function statusOf(text: string, module: string): TranslationStatus {
  try {
    return readSource(text, module).algorithm!.status;
  } catch (error) {
    if (!(error instanceof TlaError)) throw error;
    return { module, translation: "stale", message: `the translation in module ${module} is not valid TLA+` };
  }
}
