/** Adds up the restarts of a scenario's hosts, and the runs that passed although they tested little. */
import type { RunLine } from "../store/run-line.ts";

export type UntestedReport = {
  /** How many runs have at least one of the reasons. */
  readonly runs: number;
  /** How many runs have each reason. */
  readonly reasons: { readonly [reason: string]: number };
  /** The campaign is unknown if these are most of its runs. */
  readonly isStrict: boolean;
};

export type UntestedPart = {
  readonly untested?: UntestedReport;
  /** Only if every run held without a successful write, although it had writes: how many were invoked. */
  readonly failedWrites?: number;
  /** How often each host exited or crashed by itself. */
  readonly restarts?: { readonly [host: string]: number };
};

export class Untested {
  readonly #reasons: Map<string, number> = new Map();
  readonly #restarts: Map<string, number> = new Map();
  #runs = 0;
  #isStrict = false;
  /** Null once a run has written, or has not held. */
  #failedWrites: number | null = 0;

  add({ untested, failedWrites, restarts = {}, isCorpus }: RunLine): void {
    for (const [host, count] of Object.entries(restarts))
      this.#restarts.set(host, (this.#restarts.get(host) ?? 0) + count);
    // A repro of the corpus is shrunk to what one failure needed.
    if (isCorpus) return;
    if (this.#failedWrites !== null)
      this.#failedWrites = failedWrites === undefined ? null : this.#failedWrites + failedWrites;
    if (untested === undefined) return;
    this.#runs++;
    this.#isStrict ||= untested.isStrict;
    for (const reason of untested.reasons) this.#reasons.set(reason, (this.#reasons.get(reason) ?? 0) + 1);
  }

  report(): UntestedPart {
    const untested = { runs: this.#runs, reasons: mostFirst(this.#reasons), isStrict: this.#isStrict };
    return {
      ...(this.#runs === 0 ? {} : { untested }),
      ...(this.#failedWrites ? { failedWrites: this.#failedWrites } : {}),
      ...(this.#restarts.size === 0 ? {} : { restarts: mostFirst(this.#restarts) }),
    };
  }
}

/** Why a campaign is unknown: most runs of a strict scenario tested little, or no run had a successful write. */
export function mostlyUntested(scenario: UntestedPart & { readonly name: string; readonly runs: number }): string[] {
  const { name, runs, untested, failedWrites } = scenario;
  if (untested?.isStrict === true && untested.runs * 2 > runs)
    return [
      `${untested.runs} of ${runs} runs of ${name} tested too little: ${Object.keys(untested.reasons).join("; ")}`,
    ];
  return failedWrites === undefined ? [] : [`no write succeeded in any run of ${name} (${failedWrites} invoked)`];
}

function mostFirst(counts: ReadonlyMap<string, number>): { [name: string]: number } {
  return Object.fromEntries([...counts].sort(([a, x], [b, y]) => y - x || (a < b ? -1 : 1)));
}
