/** Tracks a campaign's progress and estimates its remaining time. */
import type { CampaignEvent } from "../../campaign/campaign-options.ts";
import { isKnown } from "../../campaign/failures/kinds.ts";
import { counted, grouped } from "./style.ts";

/**
 * Minimum number of finished seeds before the remaining time is estimated. The first runs are several times slower than
 * the rest.
 */
const SEEDS_MIN = 20;
const RECENT_MAX = 200;
/** No remaining time is shown from this duration on, because such a campaign is meant to be stopped by the user. */
const DAY_MS = 86_400_000;

export class CampaignProgress {
  readonly #timeLimitMs: number;
  #runs = { done: 0, total: Number.POSITIVE_INFINITY };
  #search: Omit<Extract<CampaignEvent, { type: "search" }>, "type" | "done" | "total"> = {
    nearRuns: 0,
    nearRunsMax: 0,
    wallMs: 0,
  };
  #failed = 0;
  #unknown = 0;
  #isStopping = false;
  #seeds = 0;
  #seedsMs = 0;
  /** Real durations of the most recent half of the seeds' runs, at most `RECENT_MAX` of them. */
  readonly #recentMs: number[] = [];

  constructor(timeLimitMs: number = Number.POSITIVE_INFINITY) {
    this.#timeLimitMs = timeLimitMs;
  }

  add(event: Extract<CampaignEvent, { type: "run" | "search" }>): void {
    this.#runs = event;
    if (event.type === "search") {
      this.#search = event;
      return;
    }
    const { line } = event;
    this.#isStopping ||= event.isStopping === true;
    if (line.verdict === "failed" && !isKnown(line)) this.#failed++;
    if (line.verdict === "unknown") this.#unknown++;
    if (line.isCorpus) return;
    this.#seeds++;
    this.#seedsMs += line.wallMs;
    this.#recentMs.push(line.wallMs);
    if (this.#recentMs.length > Math.min(RECENT_MAX, Math.ceil(this.#seeds / 2))) this.#recentMs.shift();
  }

  text(elapsedMs: number, isInTrials = false): string {
    const { done, total } = this.#runs;
    if (isInTrials && done === 0) return "making trial runs, to learn how the programs behave without faults";
    if (done === 0 && total === Number.POSITIVE_INFINITY && this.#search.nearRunsMax === 0)
      return "starting the first runs";
    const { entriesToReplay = 0, nearRuns, nearRunsMax } = this.#search;
    const near = nearRuns < nearRunsMax ? [`${grouped(nearRuns)} of ${grouped(nearRunsMax)} corpus variations`] : [];
    return [
      Number.isFinite(total) ? `${grouped(done)} of ${counted(total, "run")}` : counted(done, "run"),
      ...(entriesToReplay > 0
        ? [`${counted(entriesToReplay, "corpus entry", "corpus entries")} left to replay`]
        : near),
      `${grouped(this.#failed)} failed`,
      ...(this.#unknown > 0 ? [`${grouped(this.#unknown)} unknown`] : []),
      ...(isInTrials ? ["making trial runs"] : []),
      ...this.#left(elapsedMs),
    ].join(", ");
  }

  #left(elapsedMs: number): string[] {
    const limitMs = this.#timeLimitMs - elapsedMs;
    const repeated = this.#failed > 0 ? "failures for their traces" : "a sample to check determinism";
    if (this.#runs.done >= this.#runs.total) return [`repeating ${repeated}`];
    if (limitMs <= 0 || this.#isStopping) return [`finishing the last runs, and repeating ${repeated}`];
    const estimateMs = this.#estimateMs(elapsedMs);
    const leftMs = Math.min(estimateMs, limitMs);
    return leftMs >= DAY_MS ? [] : [`${leftMs < limitMs ? "about" : "at most"} ${Math.ceil(leftMs / 1000)} s left`];
  }

  /** Estimates the remaining time from the speed so far. Returns Infinity while there is too little data. */
  #estimateMs(elapsedMs: number): number {
    const { nearRuns, nearRunsMax, wallMs } = this.#search;
    if (this.#seeds < SEEDS_MIN || this.#seedsMs === 0 || (nearRuns === 0 && nearRunsMax > 0)) return Infinity;
    const seedMs = this.#recentMs.reduce((sum, each) => sum + each, 0) / this.#recentMs.length;
    const nearMs = nearRuns === 0 ? 0 : (wallMs / nearRuns) * (nearRunsMax - nearRuns);
    return (elapsedMs * ((this.#runs.total - this.#runs.done) * seedMs + nearMs)) / (this.#seedsMs + wallMs);
  }
}
