/**
 * The change that `campaign --changed` tests. It gives the workers an overlay with probes in the changed code, and
 * reports which changed lines they have executed. Traces and shrinking use ordinary workers, without probes.
 */
import * as fs from "node:fs";
import * as os from "node:os";
import * as path from "node:path";
import { fileURLToPath, pathToFileURL } from "node:url";
import { bundleUrl } from "../../../runtime/loader/build.mjs";
import { writeOverlay } from "../../../runtime/loader/overlay.mjs";
import { portable } from "../../../runtime/sources/sources.ts";
import { toolRoot } from "../../../runtime/sources/version.ts";
import type { ScenarioRef } from "../../catalog.ts";
import { pinnedTexts } from "../../workers/pinned-files.ts";
import type { Overlay } from "../../workers/runner-process.ts";
import { isBuiltIn, isSelected, isTest } from "../selection.ts";
import { type FileGaps, gapsOf } from "../summary.ts";
import { copyBundle } from "./bundle.ts";
import { type ChangedLines, changedLines } from "./diff.ts";
import { instrument, type Instrumenting } from "./instrument.ts";
import { filesOf } from "./scenario-files.ts";

/** What the runs of a campaign have executed of the changed lines. Only lines with executable code count. */
export type ChangeCoverage = {
  /** The number of changed lines in the files that a scenario loads, and how many of them were executed. */
  readonly lines: { readonly covered: number; readonly total: number };
  /** The loaded files that have a changed line or branch that was never executed. */
  readonly files: readonly FileGaps[];
  /** The changed files below the working directory that no scenario loads. */
  readonly unloaded: readonly string[];
};

/** Matches the end of a file that a compiler has written. Probes would invalidate its source map. */
const GENERATED = /\/\/[#@] sourceMappingURL=\S+\s*$/;

export class Change {
  readonly #changed: ReadonlyMap<string, ChangedLines>;
  /** The folder of Seedbed's bundle if a built-in system has changed, and otherwise null. */
  readonly #bundle: string | null;
  /** The file and lines of each probe, by its number. A probe without lines only shows that its file was loaded. */
  readonly #probes: { readonly file: string; readonly lines: readonly number[] }[] = [];
  readonly #executed: Set<number> = new Set();
  /** For each scenario, its number of runs, and how many of them have executed each probe. */
  readonly #tallies: Map<string, { runs: number; readonly probes: Map<number, number> }> = new Map();
  /** The overlay of the workers that execute the campaign's runs. Undefined if no code has changed. */
  overlay: Overlay | undefined;

  /** Compares the working tree with `ref`, or with HEAD if that is empty. Throws UsageError. */
  constructor(ref: string) {
    this.#changed = new Map([...changedLines(ref, process.cwd())].filter(([file]) => !isTest(file)));
    this.#bundle = bundleUrl !== null && [...this.#changed.keys()].some(isBuiltIn) ? fileURLToPath(bundleUrl) : null;
  }

  isLoadedBy(scenario: ScenarioRef): boolean {
    return filesOf(scenario).some((file) => this.#changed.has(file));
  }

  /** Calls `work` while `overlay` exists. A file that cannot be parsed gets no probes, and a notice. */
  async withProbes<T>(notice: (message: string) => void, work: () => Promise<T>): Promise<T> {
    // A copy of the bundle must be as deep in the clone as the original, because its source maps have relative paths.
    const parent = this.#bundle === null ? os.tmpdir() : path.resolve(this.#bundle, "../..");
    const folder = fs.realpathSync(fs.mkdtempSync(path.join(parent, "seedbed-changed-")));
    try {
      this.overlay = this.#writeOverlay(folder, notice);
      return await work();
    } finally {
      fs.rmSync(folder, { recursive: true, force: true, maxRetries: 3 });
    }
  }

  /** Records the probes that a run of `scenario` has executed. With null, they were executed while modules loaded. */
  add(scenario: string | null, probes: readonly number[]): void {
    for (const probe of probes) this.#executed.add(probe);
    if (scenario === null) return;
    const tally = this.#tallies.get(scenario) ?? { runs: 0, probes: new Map<number, number>() };
    for (const probe of probes.filter((number) => this.#probes[number]!.lines.length > 0))
      tally.probes.set(probe, (tally.probes.get(probe) ?? 0) + 1);
    this.#tallies.set(scenario, { ...tally, runs: tally.runs + 1 });
  }

  /**
   * Returns a weight for each scenario, which grows with the changed code that its runs execute. The weight of a probe
   * is divided among the scenarios by the share of their runs that execute it. A rarely executed probe weighs more.
   */
  weightsOf(scenarios: readonly string[]): number[] {
    const shares = scenarios.map((name) => {
      const { runs = 0, probes = [] } = this.#tallies.get(name) ?? {};
      return [...probes].map(([probe, count]) => [probe, count / runs] as const);
    });
    const totals = new Map<number, number>();
    for (const [probe, share] of shares.flat()) totals.set(probe, (totals.get(probe) ?? 0) + share);
    return shares.map((own) => own.reduce((sum, [probe, share]) => sum + share / totals.get(probe)! ** 1.5, 0));
  }

  coverage(scenarios: readonly ScenarioRef[]): ChangeCoverage {
    const imported = new Set(scenarios.flatMap(filesOf));
    const probes = this.#probes.map((probe, number) => ({ ...probe, count: Number(this.#executed.has(number)) }));
    const all = [...this.#changed.keys()].flatMap((file) => {
      const own = probes.filter((probe) => probe.file === file);
      const places = own.flatMap(({ lines, count }) => lines.map((line) => [line, count] as const));
      const untaken = places.flatMap(([line, count]) => (count === 0 ? line : []));
      const isLoaded = imported.has(file) || own.some(({ count }) => count > 0);
      // A range must not span unchanged lines, which may have been executed.
      return own.length === 0 ? [] : { isLoaded, ...gapsOf(file, places, untaken, 1) };
    });
    const loaded = all.filter(({ isLoaded }) => isLoaded);
    const sum = (key: "covered" | "total"): number => loaded.reduce((total, { lines }) => total + lines[key], 0);
    return {
      lines: { covered: sum("covered"), total: sum("total") },
      files: loaded.flatMap(({ isLoaded: _, ...gaps }) =>
        gaps.uncoveredLines.length + gaps.partialLines.length > 0 ? gaps : [],
      ),
      unloaded: all.flatMap(({ isLoaded, file }) => (isLoaded || file.startsWith("../") ? [] : file)),
    };
  }

  #writeOverlay(folder: string, notice: (message: string) => void): Overlay | undefined {
    const edit = (file: string, text: string, lineAt: Instrumenting["changedLineAt"] = (n) => n + 1): string => {
      const changedLineAt: typeof lineAt = (...position) => {
        const line = lineAt(...position);
        return line !== undefined && this.#changed.get(file)!.has(line) ? line : undefined;
      };
      const addProbe = (lines: readonly number[]): number => this.#probes.push({ file, lines }) - 1;
      try {
        return instrument(text, { name: file, changedLineAt, addProbe }) ?? text;
      } catch (error) {
        if (!(error instanceof SyntaxError)) throw error;
        notice(`--changed leaves out ${portable(path.relative(".", file))}, because it cannot be parsed.`);
        return text;
      }
    };
    const files = [...this.#changed.keys()].filter((file) => isSelected({ hasBuiltIn: true }, file));
    const copy = path.join(folder, "bundle");
    const bundled = this.#bundle === null ? null : copyBundle(this.#bundle, copy, files, edit);
    const texts = pinnedTexts();
    for (const file of files.filter((each) => !bundled?.has(each))) {
      const text = fs.readFileSync(file, "utf8");
      if (!GENERATED.test(text)) texts.set(file, edit(file, text));
    }
    if (this.#probes.length === 0) return undefined;
    writeOverlay(folder, texts);
    // In a clone, the bundle finds its packages through this link.
    const packages = path.join(toolRoot(), "node_modules");
    if (fs.existsSync(packages)) fs.symlinkSync(packages, path.join(folder, "node_modules"), "junction");
    return { folder, changesSeedbed: false, ...(bundled && { bundle: `${pathToFileURL(copy).href}/` }) };
  }
}
