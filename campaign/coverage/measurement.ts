/** The code coverage of one campaign: sums the counts of its runs and writes the reports. */
import * as fs from "node:fs";
import * as path from "node:path";
import { quoted, UsageError } from "../../runtime/command/errors.ts";
import type { ScenarioRef } from "../catalog.ts";
import { StoreError } from "../store/store.ts";
import { addCounts, coverageOf, emptyCoverage } from "./convert.ts";
import { Counts } from "./counts.ts";
import { type FileCoverage, type Libraries, loadLibraries } from "./libraries.ts";
import type { Script, ScriptCounts } from "./script.ts";
import { isCode, isTest, type Selection } from "./selection.ts";
import { type CodeCoverage, summarize } from "./summary.ts";

export class Measurement {
  readonly selection: Selection;
  readonly #libraries: Libraries;
  readonly #scripts = new Map<string, { readonly script: Script; readonly counts: Counts }>();
  readonly #startMs = Date.now();
  #runs = 0;

  private constructor(selection: Selection, libraries: Libraries) {
    this.selection = selection;
    this.#libraries = libraries;
  }

  /**
   * Creates the measurement. Without globs, it covers the files that the runs load. Throws UsageError for a missing
   * package, or for a glob that matches nothing.
   */
  static async prepare(globs: readonly string[], scenarios: readonly ScenarioRef[]): Promise<Measurement> {
    const libraries = await loadLibraries();
    const hasBuiltIn = scenarios.some(({ file }) => file === null);
    return new Measurement(globs.length === 0 ? { hasBuiltIn } : { files: await filesOf(globs, libraries) }, libraries);
  }

  /** Adds the execution counts of one run. */
  add(run: readonly ScriptCounts[]): void {
    this.#runs++;
    for (const { key, script, steps } of run) {
      if (script !== undefined && !this.#scripts.has(key)) this.#scripts.set(key, { script, counts: new Counts() });
      this.#scripts.get(key)!.counts.add(steps);
    }
  }

  /**
   * Writes the coverage reports to `folder`, and returns their summary. If there is nothing to report, calls `notice`
   * and returns null. Throws StoreError.
   */
  async write(folder: string, notice: (message: string) => void): Promise<CodeCoverage | null> {
    const files = await this.#files(notice);
    if (files.length === 0) {
      notice(`No code coverage: ${this.#whyEmpty()}`);
      return null;
    }
    const { createCoverageMap, createContext, createReport } = this.#libraries;
    const coverageMap = createCoverageMap(Object.fromEntries(files.map((file) => [file.path, file])));
    try {
      const context = createContext({ dir: folder, coverageMap });
      for (const format of ["lcovonly", "json", "html"]) createReport(format, {}).execute(context);
    } catch (error) {
      throw new StoreError(`${folder} cannot be written: ${firstLine(error)}`);
    }
    return summarize(files, this.#runs);
  }

  #whyEmpty(): string {
    if (this.#runs === 0) return "no run was completed.";
    if (this.#scripts.size > 0) return "the selected files have no code that can be measured.";
    return "files" in this.selection
      ? "no run loaded a file that --coverage-files selects."
      : "the runs loaded only packages and Seedbed itself. Select files with --coverage-files.";
  }

  /** Returns the coverage of each selected file that contains executable code, sorted by path. */
  async #files(notice: (message: string) => void): Promise<FileCoverage[]> {
    const scripts = [...this.#scripts.values()];
    if (scripts.length === 0) return [];
    const names = "files" in this.selection ? this.selection.files : scripts.flatMap(({ script }) => script.files);
    const files = new Map<string, FileCoverage>();
    const leaveOut = (file: string, error: unknown): void => {
      files.delete(file);
      notice(`Code coverage leaves out ${path.relative(process.cwd(), file)}: ${firstLine(error)}`);
    };
    for (const file of [...new Set(names)].sort()) {
      try {
        const { mtimeMs } = fs.statSync(file);
        if (mtimeMs > this.#startMs && mtimeMs <= Date.now()) throw new Error("it was changed during the campaign.");
        const empty = await emptyCoverage(file, this.#libraries);
        if (empty !== undefined && Object.keys({ ...empty.s, ...empty.f }).length > 0) files.set(file, empty);
      } catch (error) {
        leaveOut(file, error);
      }
    }
    for (const { script, counts } of scripts) {
      try {
        for (const [file, part] of await coverageOf(script, counts.ranges(), this.#libraries))
          if (files.has(file)) addCounts(files.get(file)!, part);
      } catch (error) {
        for (const file of script.files) if (files.has(file)) leaveOut(file, error);
      }
    }
    return [...files.values()];
  }
}

/**
 * Returns the real paths of the source files that match the globs. A glob that starts with `!` excludes files. Files in
 * node_modules match only a glob that names node_modules.
 */
async function filesOf(globs: readonly string[], { glob }: Libraries): Promise<string[]> {
  const excluded = globs.filter((each) => each.startsWith("!"));
  const included = globs.filter((each) => !each.startsWith("!"));
  if (included.length === 0)
    throw new UsageError('--coverage-files: every glob excludes files. Add one that selects some, such as "src/**".');
  const files: string[] = [];
  for (const pattern of included) {
    const ignore = pattern.includes("node_modules") ? [] : ["**/node_modules/**"];
    const found = await glob([pattern, ...excluded], { absolute: true, ignore });
    const code = found.filter((file) => isCode(file) && (isTest(pattern) || !isTest(file)));
    if (code.length === 0)
      throw new UsageError(`--coverage-files ${quoted(pattern)} matches no JavaScript or TypeScript source file.`);
    files.push(...code.map((file) => fs.realpathSync(file)));
  }
  return [...new Set(files)];
}

function firstLine(error: unknown): string {
  const { errors, message } = error as Error & { errors?: readonly { text: string }[] };
  return errors?.[0]?.text ?? message.split("\n")[0]!;
}
