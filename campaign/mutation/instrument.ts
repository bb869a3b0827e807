/**
 * Uses StrykerJS's instrumenter to list the mutants of source files, and to compile the chosen mutants into the files.
 * A runtime switch selects the active mutant.
 */
import { UsageError } from "../../runtime/command/errors.ts";
import type { SourceTexts } from "./files.ts";
import { loadLibrary } from "./libraries.ts";
import { identify, type Mutant, type Mutation, type Position } from "./mutant.ts";
import { SWITCH_NAME } from "./switch.ts";

/** Stryker counts lines and columns from 0; the nodes of its parser count lines from 1. */
type Range = { readonly start: Position; readonly end: Position };
type StrykerMutant = {
  readonly id: string;
  readonly location: Range;
  readonly mutatorName: string;
  readonly replacement: string;
  readonly statusReason?: string;
};
type Ignorer = { shouldIgnore(path: { readonly node: { readonly loc: Range } }): string | undefined };
type Instrumenter = {
  instrument(
    files: readonly { name: string; content: string; mutate: true | readonly Range[] }[],
    options: { plugins: null; excludedMutations: string[]; ignorers: Ignorer[]; noHeader: boolean },
  ): Promise<{ readonly files: readonly { readonly content: string }[]; readonly mutants: readonly StrykerMutant[] }>;
};
type Library = { readonly Instrumenter: new (logger: object) => Instrumenter };

const SILENT = { debug() {}, info() {}, warn() {}, isDebugEnabled: (): boolean => false };
const NOT_CHOSEN = "not chosen";
/** Matches the text that must stay at the top of a file: a shebang line, and a "use strict" after any comments. */
const PROLOGUE = /^(?:#!.*\n)?(?:(?:\s|\/\/.*\n|\/\*(?:[^*]|\*(?!\/))*\*\/)*["']use strict["'];?)?/;

/** Returns all mutants of the files, except those that a `// Stryker disable` comment excludes. Throws UsageError. */
export async function listMutants(sources: SourceTexts): Promise<Mutant[]> {
  const all: Mutant[][] = [];
  for (const [file, text] of sources) {
    // Ignore every mutant: Stryker then lists them without inserting them into the code, which is much faster.
    const { mutants } = await instrumentFile(file, text, true, { shouldIgnore: () => NOT_CHOSEN });
    const mutations = mutants.filter((each) => each.statusReason === NOT_CHOSEN).map((each) => mutationOf(file, each));
    all.push(identify([...new Map(mutations.map((each) => [keyOf(each), each])).values()], text));
  }
  return all.flat();
}

/**
 * Returns each file's text with the chosen mutants inserted behind the runtime switch, and with a statement that
 * records that the file was loaded.
 */
export async function instrument(sources: SourceTexts, chosen: readonly Mutant[]): Promise<SourceTexts> {
  const numbers = new Map(chosen.map((mutant, number) => [keyOf(mutant), number]));
  const texts = new Map<string, string>();
  for (const [file, text] of sources) {
    const own = chosen.filter((mutant) => mutant.file === file);
    const switched = own.length === 0 ? text : await withSwitches(file, text, own, numbers);
    const report = `;${SWITCH_NAME}.loaded[${texts.size}] = 1;\n`;
    texts.set(file, switched.replace(PROLOGUE, `$&${report}`));
  }
  return texts;
}

async function withSwitches(
  file: string,
  text: string,
  own: readonly Mutant[],
  numbers: ReadonlyMap<string, number>,
): Promise<string> {
  const nodes = own.map(({ location }) => shifted(location, 0, -1));
  const ignorer: Ignorer = {
    shouldIgnore: ({ node }) => (nodes.some((chosen) => contains(node.loc, chosen)) ? undefined : NOT_CHOSEN),
  };
  const ranges = own.map(({ location }) => shifted(location, -1, -1));
  const { files, mutants } = await instrumentFile(file, text, ranges, ignorer);
  const numberOf = new Map(mutants.map((each) => [each.id, numbers.get(keyOf(mutationOf(file, each)))]));
  const placed = new Set<number>();
  // Replace the calls of Stryker's helpers, which look up a string each time. This also disables the unchosen mutants
  // that Stryker inserted for a chosen node.
  const switched = files[0]!.content
    .replace(/\bstryMutAct_9fa48\("(\d+)"\)/g, (_call, id: string) => {
      const number = numberOf.get(id);
      if (number === undefined) return "false";
      placed.add(number);
      return `(${SWITCH_NAME}.active === ${number} && ++${SWITCH_NAME}.hits[${number}])`;
    })
    .replace(/\bstryCov_9fa48\(([\d", ]+)\)/g, (_call, list: string) => {
      const counted = (JSON.parse(`[${list}]`) as string[]).flatMap((id) => numberOf.get(id) ?? []);
      return `void (${counted.map((number) => `${SWITCH_NAME}.hits[${number}]++`).join(", ") || "0"})`;
    });
  if (placed.size !== own.length) throw new Error(`${placed.size} of ${own.length} mutants were placed in ${file}`);
  return switched;
}

async function instrumentFile(
  name: string,
  content: string,
  mutate: true | readonly Range[],
  ignorer: Ignorer,
): ReturnType<Instrumenter["instrument"]> {
  const { Instrumenter } = await loadLibrary<Library>("@stryker-mutator/instrumenter");
  const options = { plugins: null, excludedMutations: [], ignorers: [ignorer], noHeader: true };
  try {
    return await new Instrumenter(SILENT).instrument([{ name, content, mutate }], options);
  } catch (error) {
    const [reason] = (error as Error).message.replace(/^\S*\.[cm]?[jt]sx?: /, "").split("\n");
    throw new UsageError(`${name} cannot be mutated: ${reason}\nCorrect it, or exclude it with --files '!${name}'.`);
  }
}

function mutationOf(file: string, { mutatorName, location, replacement }: StrykerMutant): Mutation {
  return { file, mutator: mutatorName, location: shifted(location, 1, 1), replacement };
}

function keyOf({ file, mutator, location: { start, end }, replacement }: Mutation): string {
  return [file, mutator, start.line, start.column, end.line, end.column, replacement].join("\0");
}

function shifted({ start, end }: Range, lines: number, columns: number): Range {
  const move = ({ line, column }: Position): Position => ({ line: line + lines, column: column + columns });
  return { start: move(start), end: move(end) };
}

function contains(outer: Range, inner: Range): boolean {
  const isOrdered = (a: Position, b: Position): boolean => (a.line - b.line || a.column - b.column) <= 0;
  return isOrdered(outer.start, inner.start) && isOrdered(inner.end, outer.end);
}
