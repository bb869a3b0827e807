/**
 * Reads the data that the dashboard shows: the current state of a folder's campaigns, including a running one. A
 * campaign's results are read again only when their file has changed.
 */
import * as fs from "node:fs";
import * as path from "node:path";
import { CORPUS_FOLDER, corpusFilesOf, entriesIn } from "../../../campaign/corpus/file.ts";
import { isLocked } from "../../../campaign/store/lock.ts";
import { coverageItemsOf } from "../../../campaign/summary/novelty.ts";
import { hashJson, readRepro } from "../../../campaign/failures/repro.ts";
import type { RunLine } from "../../../campaign/store/run-line.ts";
import { type FailureKind, FailureKinds, isKnown } from "../../../campaign/failures/kinds.ts";
import { StoredCampaign } from "../../../campaign/store/stored-campaign.ts";
import { StoredFailure } from "../../../campaign/store/stored-failure.ts";
import { UsageError } from "../../../runtime/command/errors.ts";
import { Series } from "./series.ts";

/**
 * A kind of failure, as the dashboard lists it. Its `state` is "open" if it is not in the corpus, "kept" if it is, and
 * "fixed" if it is and passed in the newest campaign that ran it.
 */
export type FailureRow = FailureKind & {
  /** The path of the failure's smallest repro. `id` is the hash by which the corpus identifies that repro. */
  readonly file: string;
  readonly id: string;
  readonly state: "open" | "kept" | "fixed";
};

/**
 * The dashboard's three charts over a campaign's runs: events per second, failures per run, and newly seen behaviours
 * per run.
 */
export type RunSeries = { readonly events: Series; readonly failures: Series; readonly fresh: Series };

export type ScenarioRow = {
  readonly name: string;
  readonly series: RunSeries;
  runs: number;
  failed: number;
  unknown: number;
};

export type CampaignRow = {
  readonly name: string;
  readonly folder: string;
  /** "killed" means that no process is running the campaign, and that it has no final report. */
  readonly state: "running" | "ended" | "killed";
  /** The error that prevented reading all of the campaign's results, or null if there was none. */
  readonly damage: string | null;
  readonly scenarios: readonly ScenarioRow[];
  readonly failureRows: readonly FailureRow[];
  readonly series: RunSeries;
};

type Read = Omit<CampaignRow, "failureRows" | "state"> & {
  readonly kinds: readonly FailureKind[];
  /** For each corpus entry that the campaign ran, by id: whether the run passed. */
  readonly corpus: ReadonlyMap<string, boolean>;
};

const CAMPAIGNS_MAX = 20;

export class Board {
  readonly #folder: string;
  readonly #read: Map<string, { readonly key: string; readonly campaign: Read }> = new Map();

  /** `folder` is either the folder of one campaign, or a folder that contains campaigns. */
  constructor(folder: string) {
    this.#folder = folder;
  }

  /** Returns the current state of the campaigns, newest first. */
  campaigns(): CampaignRow[] {
    const read = foldersIn(this.#folder).map((folder) => this.#campaign(folder));
    const failing = new Set(read.flatMap(({ kinds }) => kinds.map(({ first }) => first.scenario)));
    const kept = new Set([...failing].flatMap(keptOf));
    const held = new Map<string, boolean>();
    for (const { corpus } of read) for (const [id, isHeld] of corpus) if (!held.has(id)) held.set(id, isHeld);
    const stateOf = (ids: readonly string[]): FailureRow["state"] => {
      const known = ids.filter((id) => kept.has(id));
      if (known.length === 0) return "open";
      return known.some((id) => held.get(id) === true) ? "fixed" : "kept";
    };
    return read.map(({ kinds, corpus: _corpus, ...campaign }) => ({
      ...campaign,
      state: stateIn(campaign.folder),
      failureRows: kinds.flatMap((kind) => {
        const files = reprosOf(kind);
        const ids = files.map((file) => hashJson(readRepro(file).input));
        return files.length === 0 ? [] : [{ ...kind, file: files[0]!, id: ids[0]!, state: stateOf(ids) }];
      }),
    }));
  }

  #campaign(folder: string): Read {
    const stored = new StoredCampaign(folder);
    const file = stored.path("results");
    const { size, mtimeMs } = fs.statSync(file, { throwIfNoEntry: false }) ?? { size: 0, mtimeMs: 0 };
    const key = `${size} ${mtimeMs}`;
    const before = this.#read.get(folder);
    if (before?.key === key) return before.campaign;
    const campaign = readCampaign(stored);
    this.#read.set(folder, { key, campaign });
    return campaign;
  }
}

function stateIn(folder: string): CampaignRow["state"] {
  if (isLocked(folder)) return "running";
  return new StoredCampaign(folder).has("report") ? "ended" : "killed";
}

function foldersIn(folder: string): string[] {
  if (StoredCampaign.isIn(folder)) return [folder];
  const names = fs.existsSync(folder) ? fs.readdirSync(folder) : [];
  return names
    .filter((name) => name !== "latest" && StoredCampaign.isIn(path.join(folder, name)))
    .sort()
    .reverse()
    .slice(0, CAMPAIGNS_MAX)
    .map((name) => path.join(folder, name));
}

function readCampaign(stored: StoredCampaign): Read {
  const { folder } = stored;
  const scenarios = new Map<string, ScenarioRow>();
  const failures = new FailureKinds();
  const corpus = new Map<string, boolean>();
  const series = emptySeries();
  const seen = new Set<string>();
  const damage = readEach(stored, (line) => {
    const row = scenarios.get(line.scenario) ?? {
      name: line.scenario,
      series: emptySeries(),
      runs: 0,
      failed: 0,
      unknown: 0,
    };
    scenarios.set(line.scenario, row);
    row.runs++;
    if (line.verdict !== "held" && !isKnown(line)) row[line.verdict]++;
    if (line.corpusId !== undefined) corpus.set(line.corpusId, line.verdict === "held");
    // Recompute the repro's path, because the results folder may have been moved, for example as a CI artifact.
    const repro = line.repro === null ? null : stored.failure(line).path("repro");
    failures.add({ ...line, repro });
    addTo([series, row.series], line, seen);
  });
  const rows = [...scenarios.values()];
  return { name: path.basename(folder), folder, scenarios: rows, kinds: failures.open(), corpus, series, damage };
}

/**
 * Calls `take` for each stored run. Returns the error message if the results file is damaged, and otherwise null, so
 * that one damaged campaign does not hide the others.
 */
function readEach(stored: StoredCampaign, take: (line: RunLine) => void): string | null {
  try {
    // A running campaign may be in the middle of writing the last line of its results.
    for (const { line } of stored.results()) take(line);
    return null;
  } catch (error) {
    if (error instanceof UsageError) return error.message;
    throw error;
  }
}

function emptySeries(): RunSeries {
  return { events: new Series(), failures: new Series(), fresh: new Series() };
}

function addTo(series: readonly RunSeries[], line: RunLine, seen: Set<string>): void {
  const before = seen.size;
  for (const thing of coverageItemsOf(line)) seen.add(`${line.scenario} ${thing}`);
  for (const { events, failures, fresh } of series) {
    events.add(line.events, line.wallMs / 1000);
    failures.add(line.verdict === "failed" ? 1 : 0);
    fresh.add(seen.size - before);
  }
}

/** Returns the existing repro files of the first run of this kind of failure, the shrunk repro first. */
function reprosOf({ first }: FailureKind): string[] {
  if (first.repro === null) return [];
  const shrunk = new StoredFailure(path.dirname(first.repro)).path("shrunk");
  return [shrunk, first.repro].filter((file) => fs.existsSync(file));
}

/** Returns the ids of a scenario's corpus entries. */
function keptOf(scenario: string): string[] {
  return corpusFilesOf(scenario, [CORPUS_FOLDER])
    .flatMap((file) => entriesIn(file))
    .map(({ corpusId }) => corpusId);
}
