/**
 * What the dashboard shows: the campaigns of a folder as they are now, the running one included. A store is read again
 * only when its results have changed.
 */
import * as fs from "node:fs";
import * as path from "node:path";
import { CORPUS_FOLDER, corpusFilesOf, entriesIn } from "../../../campaign/corpus/file.ts";
import { isLocked } from "../../../campaign/store/lock.ts";
import { thingsOf } from "../../../campaign/summary/novelty.ts";
import { hashJson, readRepro } from "../../../campaign/failures/repro.ts";
import type { RunLine } from "../../../campaign/store/run-line.ts";
import { type FailureKind, FailureKinds, isKnown } from "../../../campaign/failures/kinds.ts";
import { StoredCampaign } from "../../../campaign/store/stored-campaign.ts";
import { StoredFailure } from "../../../campaign/store/stored-failure.ts";
import { UsageError } from "../../../runtime/command/errors.ts";
import { Series } from "./series.ts";

/** A kind of failure as something to do. `fixed`: it is in the corpus, and holds in the newest campaign that ran it. */
export type Task = FailureKind & {
  /** Its repro, the smallest there is, and what the corpus knows that by. */
  readonly file: string;
  readonly id: string;
  readonly state: "open" | "kept" | "fixed";
};

/** Events by second of one run, failures and new things by run. */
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
  /** `killed`: no process is at it, and it has no report. */
  readonly state: "running" | "ended" | "killed";
  /** Why its results could not be read to their end. */
  readonly damage: string | null;
  readonly scenarios: readonly ScenarioRow[];
  readonly tasks: readonly Task[];
  readonly series: RunSeries;
};

type Read = Omit<CampaignRow, "tasks" | "state"> & {
  readonly kinds: readonly FailureKind[];
  /** Whether each repro of the corpus held. */
  readonly corpus: ReadonlyMap<string, boolean>;
};

const CAMPAIGNS_MAX = 20;

export class Board {
  readonly #folder: string;
  readonly #read: Map<string, { readonly key: string; readonly campaign: Read }> = new Map();

  /** `folder`: that of one campaign, or one that holds some. */
  constructor(folder: string) {
    this.#folder = folder;
  }

  /** The newest first. */
  campaigns(): CampaignRow[] {
    const read = foldersIn(this.#folder).map((folder) => this.#campaign(folder));
    const failing = new Set(read.flatMap(({ kinds }) => kinds.map(({ first }) => first.scenario)));
    const kept = new Set([...failing].flatMap(keptOf));
    const held = new Map<string, boolean>();
    for (const { corpus } of read) for (const [id, isHeld] of corpus) if (!held.has(id)) held.set(id, isHeld);
    const stateOf = (ids: readonly string[]): Task["state"] => {
      const known = ids.filter((id) => kept.has(id));
      if (known.length === 0) return "open";
      return known.some((id) => held.get(id) === true) ? "fixed" : "kept";
    };
    return read.map(({ kinds, corpus: _corpus, ...campaign }) => ({
      ...campaign,
      state: stateIn(campaign.folder),
      tasks: kinds.flatMap((kind) => {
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
    // The store may have been moved: an artifact of CI, say.
    const repro = line.repro === null ? null : stored.failure(line).path("repro");
    failures.add({ ...line, repro });
    addTo([series, row.series], line, seen);
  });
  const rows = [...scenarios.values()];
  return { name: path.basename(folder), folder, scenarios: rows, kinds: failures.open(), corpus, series, damage };
}

/** Returns what is wrong with the file: one damaged store must not hide the others. */
function readEach(stored: StoredCampaign, take: (line: RunLine) => void): string | null {
  try {
    // The last line may be half written at this moment.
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
  for (const thing of thingsOf(line)) seen.add(`${line.scenario} ${thing}`);
  for (const { events, failures, fresh } of series) {
    events.add(line.events, line.wallMs / 1000);
    failures.add(line.verdict === "failed" ? 1 : 0);
    fresh.add(seen.size - before);
  }
}

/** The smallest first. They may have been removed. */
function reprosOf({ first }: FailureKind): string[] {
  if (first.repro === null) return [];
  const shrunk = new StoredFailure(path.dirname(first.repro)).path("shrunk");
  return [shrunk, first.repro].filter((file) => fs.existsSync(file));
}

/** The inputs in the corpus of a scenario. */
function keptOf(scenario: string): string[] {
  return corpusFilesOf(scenario, [CORPUS_FOLDER])
    .flatMap((file) => entriesIn(file))
    .map(({ corpusId }) => corpusId);
}
