/** Reads the folder of a campaign that `Store` has written, in this or any earlier release. */
import * as fs from "node:fs";
import * as path from "node:path";
import { UsageError } from "../../runtime/command/errors.ts";
import { Aggregate, type FailureReport, type ScenarioReport } from "../summary/aggregate.ts";
import type { CampaignReport } from "../summary/campaign-report.ts";
import { readTextFile } from "./document.ts";
import { parseJson } from "../../runtime/files/json-document.ts";
import { demandStored } from "./formats.ts";
import { eachLine, type PlacedLine } from "./run-line.ts";
import type { RunName } from "../runs/run-name.ts";
import { CAMPAIGN_FILES, FAILURES_FOLDER, failureFolderIn } from "./store-files.ts";
import { StoredFailure } from "./stored-failure.ts";
import { configSchema, reportSchema } from "./stored-schemas.ts";
import { shellFlag } from "../../runtime/text/shell.ts";

/** The parts of a campaign's stored configuration (campaign.json) that other commands need. */
export type CampaignConfig = {
  readonly base: string | null;
  readonly flags: StoredFlags;
  /** `--run-timeout`, for the runs that `merge` adds. Unlike the flags, it may differ between shards. */
  readonly runMsMax?: number | undefined;
  readonly sources: { readonly [name: string]: string };
};

/**
 * The flags stored in campaign.json. Those that `--last-failed` and `merge` use to choose runs are typed, and the
 * others are only compared.
 */
export type StoredFlags = {
  readonly scenarios?: readonly string[] | undefined;
  readonly set?: readonly string[] | undefined;
  readonly grep?: string | undefined;
  readonly nemesis?: string | undefined;
  readonly all?: boolean | undefined;
  readonly seed?: readonly string[] | undefined;
  readonly seeds?: string | undefined;
  readonly shard?: string | undefined;
  readonly strategy?: string | undefined;
  readonly until?: string | undefined;
  readonly episodes?: string | undefined;
  readonly exhaustive?: boolean | undefined;
  readonly coversSettings?: true | undefined;
  readonly [flag: string]: unknown;
};

/** The part of a report that is available for the stores of all releases. */
export type StoredReport = Pick<
  CampaignReport,
  "verdict" | "base" | "workers" | "determinism" | "sometimesMissed" | "stopped" | "vacuous" | "residentMbPeak"
> &
  Pick<
    CampaignReport,
    | "failureKinds"
    | "controlFindings"
    | "corpus"
    | "aimedSkipped"
    | "missingShards"
    | "interrupted"
    | "endedByDefaultSeeds"
    | "baseline"
    | "costs"
  > &
  Partial<Pick<CampaignReport, "unreached">> & {
    readonly scenarios: readonly StoredScenario[];
    readonly totals: Omit<CampaignReport["totals"], "notRun">;
  };

export type StoredScenario = Omit<ScenarioReport, "wallMs" | "notRun" | "plans" | "unknownRuns" | "novelty">;

type CampaignFile = keyof typeof CAMPAIGN_FILES;

/**
 * Reads the files of a stored campaign. Its reading methods throw UsageError for a file that is missing, damaged, or of
 * a newer version.
 */
export class StoredCampaign {
  readonly folder: string;

  constructor(folder: string) {
    this.folder = folder;
  }

  static isIn(folder: string): boolean {
    return new StoredCampaign(folder).has("config");
  }

  path(file: CampaignFile): string {
    return path.join(this.folder, CAMPAIGN_FILES[file]);
  }

  has(file: CampaignFile): boolean {
    return fs.existsSync(this.path(file));
  }

  /** The value that was given to `Store.create`, unchecked. */
  rawConfig(): unknown {
    if (!this.has("config"))
      throw new UsageError(`${this.folder} contains no campaign (there is no ${CAMPAIGN_FILES.config}).`);
    return this.#json("config");
  }

  config(): CampaignConfig {
    const value = this.rawConfig();
    demandStored("config", configSchema, value, this.path("config"));
    const { base, flags, sources, runMsMax } = value as CampaignConfig;
    return { base, flags, sources, ...(runMsMax !== undefined && { runMsMax }) };
  }

  /** Streams the results. `notice` is called for a torn last line. */
  results(notice: (message: string) => void = () => {}): Iterable<PlacedLine> {
    return eachLine(this.path("results"), notice);
  }

  report(): StoredReport {
    if (!this.has("report"))
      throw new UsageError(
        `${this.folder} has no ${CAMPAIGN_FILES.report}: the campaign has not ended. Continue it with campaign ${shellFlag("--resume", this.folder)}.`,
      );
    const value = this.#json("report");
    demandStored("report", reportSchema, value, this.path("report"));
    const report = value as StoredReport;
    return report.scenarios.every(hasReasons) ? report : this.#withReasons(report);
  }

  failure(run: RunName): StoredFailure {
    return new StoredFailure(failureFolderIn(this.folder, run));
  }

  /**
   * Returns the stored failure for a repro path that the campaign recorded. It works even if the store was moved since,
   * including from Windows to another system.
   */
  failureOf(repro: string): StoredFailure {
    const name = path.win32.basename(path.win32.dirname(repro));
    return new StoredFailure(path.join(this.folder, FAILURES_FOLDER, name === ".." ? "." : name));
  }

  #json(name: CampaignFile): unknown {
    const file = this.path(name);
    return parseJson(readTextFile(file), file, "Expected a file written by a campaign (docs/reference/store.md).");
  }

  /**
   * Fills in the failure reasons and unknown runs from the result lines, because reports of the first release lack
   * them.
   */
  #withReasons(report: StoredReport): StoredReport {
    const names = report.scenarios.map(({ name }) => name);
    const aggregate = new Aggregate(names);
    for (const { line } of this.results()) if (names.includes(line.scenario)) aggregate.add(line);
    const summed = aggregate.scenarios(new Map());
    const scenarios = report.scenarios.map((scenario): StoredScenario => {
      const { failures, unknowns } = summed.find(({ name }) => name === scenario.name)!;
      const reasons = new Map(failures.map(({ seed, reason }) => [seed, reason]));
      const withReason = (failure: FailureReport): FailureReport => ({
        ...failure,
        reason: failure.reason ?? reasons.get(failure.seed) ?? failure.property,
      });
      return { ...scenario, failures: scenario.failures.map(withReason), unknowns: scenario.unknowns ?? unknowns };
    });
    return { ...report, scenarios };
  }
}

function hasReasons({ failures, unknowns }: StoredScenario): boolean {
  return unknowns !== undefined && failures.every(({ reason }) => reason !== undefined);
}
