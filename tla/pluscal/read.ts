/**
 * Parses a TLA+ file that may contain a PlusCal algorithm. If the file has no translation, one is generated in memory.
 * An existing translation is used unchanged, and is compared with the algorithm.
 */
import { describeError, isStackOverflow, type Span, TlaError } from "../errors.ts";
import type { Module, Unit } from "../syntax/ast.ts";
import { spanAt, tokenize } from "../syntax/lexer.ts";
import { type ParsedFile, parseFile, wordsOf } from "../syntax/parse-module.ts";
import { namesOf } from "../syntax/walk.ts";
import type { Algorithm } from "./ast.ts";
import { correspondence, differences, normalForm } from "./compare.ts";
import { hasTranslationMarker, type Layout, locate, translationRange } from "./locate.ts";
import { rewrite } from "./nodes.ts";
import { type Options, readOptions } from "./options.ts";
import { parseAlgorithm } from "./parse.ts";
import { unitOnOneLine } from "./print.ts";
import { type StepOrigin, translate } from "./translate.ts";

/** How the translation in a module relates to its PlusCal algorithm. A missing one is made in memory. */
export type TranslationStatus = {
  readonly module: string;
  readonly translation: "missing" | "current" | "stale" | "undecided";
  readonly message: string;
};
/**
 * The result of loading a module's PlusCal algorithm. `origins` maps actions to labels, and is empty unless the
 * module's actions are known to match the algorithm.
 */
export type LoadedAlgorithm = {
  readonly status: TranslationStatus;
  readonly origins: readonly StepOrigin[];
  readonly warning?: string;
};
export type SourceFile = ParsedFile & { readonly algorithm?: LoadedAlgorithm };

type EditableModule = { readonly name: string; units: readonly Unit[] };

const NAMES_SHOWN_MAX = 5;
/**
 * Options that change a translation's meaning, but are not recorded in the file if the official translator gets them on
 * its command line.
 */
const UNRECORDED: readonly (readonly [string, Partial<Options>])[] = [
  ...(["wf", "sf", "wfNext", "nof"] as const).map((fairness) => [fairness, { fairness }] as const),
  ["noDoneDisjunct", { hasDoneDisjunct: false }],
];

/** Returns a warning for each translation that is, or may be, out of date with its algorithm. */
export function translationWarnings(statuses: Iterable<TranslationStatus>): string[] {
  const doubtful = [...statuses].filter(({ translation }) => translation === "stale" || translation === "undecided");
  return doubtful.map(({ message }) => message);
}

/**
 * Parses a file, and translates or verifies its PlusCal algorithm. Throws TlaError (syntax) for invalid TLA+, and for
 * an invalid algorithm that has no translation.
 */
export function readSource(source: string, name: string): SourceFile {
  const text = source.replace(/^\uFEFF/, "");
  const file = parseFile(text, name);
  const layout = locate(text);
  if (layout === undefined) {
    if (!hasTranslationMarker(text)) return file;
    const message = `the translation in module ${name} may be out of date: no comment starts with "(* --algorithm"`;
    return { ...file, algorithm: loaded(file.modules[0]!, "undecided", message) };
  }
  const place = spanAt(text, name, (layout.begin ?? layout.algorithm).start);
  const module: EditableModule = moduleAt(file.modules, place) ?? file.modules[0]!;
  try {
    const attached = { ...file, ...attach(text, layout, module) };
    if (layout.second === undefined) return attached;
    const warning = `the PlusCal algorithm in line ${spanAt(text, name, layout.second).line} of module ${name} is ignored: only the first one in a file is translated`;
    return { ...attached, algorithm: { ...attached.algorithm!, warning } };
  } catch (error) {
    const isUsable = module.units.some((unit) => unit.kind === "variables");
    if (!isUsable || !(error instanceof TlaError || isStackOverflow(error))) throw error;
    const reason = error instanceof TlaError ? describeError(error) : "it is nested too deep";
    const message = `the TLA+ in module ${module.name} may be out of date: its PlusCal algorithm cannot be translated (${reason})`;
    return { ...file, algorithm: loaded(module, "undecided", message) };
  }
}

function loaded(
  { name }: EditableModule,
  translation: TranslationStatus["translation"],
  message: string,
  origins: readonly StepOrigin[] = [],
): LoadedAlgorithm {
  return { status: { module: name, translation, message }, origins };
}

function moduleAt(modules: readonly Module[], place: Span): Module | undefined {
  const outer = modules.find(({ span }) => span.line <= place.line && place.line <= span.endLine);
  const inner = outer?.units.flatMap((unit) => (unit.kind === "module" ? unit.module : []));
  return inner && (moduleAt(inner, place) ?? outer);
}

/**
 * Inserts the algorithm's translation into `module.units`, or compares it with the translation that is already there.
 */
function attach(text: string, layout: Layout, module: EditableModule): Partial<SourceFile> {
  const { name } = module;
  const algorithm = parseAlgorithm(text, name, layout.algorithm);
  const options = readOptions(text, name);
  const range = translationRange(text, name, layout) ?? { start: layout.algorithm.end, end: layout.algorithm.end };
  const unitsBefore = (offset: number): number => {
    const { line, column } = spanAt(text, name, offset);
    return module.units.filter(({ span }) => span.line < line || (span.line === line && span.column < column)).length;
  };
  const from = unitsBefore(range.start);
  const to = unitsBefore(range.end);
  if (from < to) return { algorithm: compare(module, module.units.slice(from, to), algorithm, options) };
  const { units, origins } = translate(algorithm, options);
  const names = new Set(units.flatMap(namesOf));
  const unmarked = module.units.filter((unit) => namesOf(unit).some((each) => names.has(each)));
  // The module already defines these names: in a translation that has lost its markers, or in a handwritten
  // specification.
  if (unmarked.some((unit) => unit.kind === "variables" || namesOf(unit).includes("Next")))
    return { algorithm: compare(module, unmarked, algorithm, options) };
  module.units = [...module.units.slice(0, from), ...units, ...module.units.slice(from)];
  // Take the words from the text with the translation inserted, because their order determines how strings sort, and so
  // what CHOOSE picks.
  const translated = [text.slice(0, range.start), ...units.map(unitOnOneLine), text.slice(range.end)].join("\n");
  const hint = options.wantsTermination ? "; termination is checked only with PROPERTY Termination" : "";
  const message = `the PlusCal algorithm of module ${name} was translated in memory${hint}`;
  return { ...wordsOf(tokenize(translated, name)), algorithm: loaded(module, "missing", message, origins) };
}

/**
 * Compares an existing translation with its algorithm. If they match, the translation's expressions get the algorithm's
 * source locations.
 */
function compare(
  module: EditableModule,
  units: readonly Unit[],
  algorithm: Algorithm,
  written: Options,
): LoadedAlgorithm {
  const found = normalForm(units);
  const subject = `the translation in module ${module.name}`;
  // Infer from the existing translation which options its translator used.
  const options = { ...written, keepsPc: found.has("the variable pc") };
  options.addsLabels ||= found.has(`${written.labelRoot}1`);
  options.choosesSelf = found.has("Init") && unitOnOneLine(found.get("Init")!).includes("CHOOSE self \\in");
  if (found.has("Termination")) options.hasDoneDisjunct ??= true;
  const attempt = (more: Partial<Options>) => {
    const translation = translate(algorithm, { ...options, ...more });
    const form = normalForm(translation.units);
    return { form, origins: translation.origins, names: differences(form, found) };
  };
  const { form, origins, names } = attempt({});
  if (names.length === 0) {
    const places = correspondence(found, form);
    module.units = rewrite(module.units, (node) => ({ ...node, span: places.get(node.span) ?? node.span }));
    return loaded(module, "current", `${subject} matches its PlusCal algorithm`, origins);
  }
  const isOpen = names.length === 1 && (names[0] === "Next" || (names[0] === "Spec" && written.fairness === undefined));
  const option = isOpen ? UNRECORDED.find(([, more]) => attempt(more).names.length === 0)?.[0] : undefined;
  const advice = `run "seedbed tla translate" on ${module.name}.tla`;
  if (option !== undefined) {
    const message = `${subject} may be out of date: its ${names[0]} matches the PlusCal algorithm only with the option ${option}. If that is intended, add the comment "PlusCal options (${option})"; otherwise ${advice}`;
    return loaded(module, "undecided", message, origins);
  }
  const rest = names.length > NAMES_SHOWN_MAX ? ` and ${names.length - NAMES_SHOWN_MAX} more` : "";
  const where = names.slice(0, NAMES_SHOWN_MAX).join(", ") + rest;
  const message = `${subject} is out of date: it differs from the PlusCal algorithm in ${where}. Only the translation is checked; ${advice}`;
  return loaded(module, "stale", message);
}
