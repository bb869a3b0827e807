/** Adds up what the runs of a scenario had the chance to exercise, and reports what none of them did. */
import type { RunLine } from "../store/run-line.ts";

/** What happened in no run, although it could have. Each field is absent if it does not apply. */
export type NeverReport = {
  /** The monitors that checked nothing. They make the campaign unknown. */
  readonly monitors?: readonly string[];
  /** The channels that `watch` listens to, and on which no record was published. */
  readonly channels?: readonly string[];
  /** Possible causes of those: add-ons and APIs that were refused, and names that did not resolve. */
  readonly notes?: readonly string[];
  readonly connectionBroke?: true;
  readonly clientWasHit?: true;
  /** What no run has tested of the scenario's `leftOut`. */
  readonly leftOut?: readonly string[];
};

const NOTES_MAX = 4;

export class Never {
  readonly #monitors: Map<string, boolean> = new Map();
  readonly #channels: Map<string, boolean> = new Map();
  readonly #faults: Map<string, boolean> = new Map();
  #notes: readonly string[] = [];
  /** What no run has tested, and what has applied to any. */
  #leftOut: readonly string[] | undefined;
  readonly #applicable: Set<string> = new Set();

  add({ happened = {}, isCorpus }: RunLine): void {
    const { monitors = {}, channels = {}, notes = [], connectionBroke, clientWasHit, leftOut } = happened;
    const untested = leftOut?.concat(happened.inapplicable ?? []);
    if (untested !== undefined) this.#leftOut = untested.filter((each) => this.#leftOut?.includes(each) ?? true).sort();
    for (const each of leftOut ?? []) this.#applicable.add(each);
    const unite = (sum: Map<string, boolean>, seen: { readonly [name: string]: boolean | undefined }): void => {
      // A repro of the corpus is shrunk to what one failure needed, so only what it does counts.
      for (const [name, did] of Object.entries(seen))
        if (did === true || (did === false && !isCorpus && !sum.has(name))) sum.set(name, did);
    };
    unite(this.#monitors, monitors);
    unite(this.#channels, channels);
    unite(this.#faults, { connectionBroke, clientWasHit });
    // Sorted, because lines come in any order.
    if (notes.length > 0) this.#notes = [...new Set([...this.#notes, ...notes])].sort().slice(0, NOTES_MAX);
  }

  report(): { never?: NeverReport } {
    const missing = (sum: Map<string, boolean>): string[] => [...sum.keys()].filter((name) => !sum.get(name)).sort();
    const [monitors, channels] = [missing(this.#monitors), missing(this.#channels)];
    const leftOut = this.#leftOut?.filter((each) => this.#applicable.has(each)) ?? [];
    const never = {
      ...(monitors.length > 0 && { monitors }),
      ...(channels.length > 0 && { channels }),
      ...(monitors.length + channels.length > 0 && this.#notes.length > 0 && { notes: this.#notes }),
      ...Object.fromEntries(missing(this.#faults).map((name) => [name, true])),
      ...(leftOut.length > 0 && { leftOut }),
    };
    return Object.keys(never).length === 0 ? {} : { never };
  }
}

type Part = { readonly name: string; readonly failed: number; readonly never?: NeverReport };

/** Why a campaign is unknown. A failure ends its run early, and says more. */
export function idleMonitors({ name, failed, never = {} }: Part): string[] {
  const { monitors = [] } = never;
  if (monitors.length === 0 || failed > 0) return [];
  const which = `the monitor${monitors.length === 1 ? "" : "s"} ${quotedList(monitors)}`;
  const cause = silence(never) ?? "if that is expected, see optionalMonitors in docs/simulation/scenarios.md";
  return [[`${which} checked nothing in any run of ${name}: ${cause}`, ...notesOf(never)].join("\n")];
}

/** What else never happened, with the next step. It does not change the verdict. */
export function neverSentences({ failed, never = {} }: Part): string[] {
  if (failed > 0) return [];
  const silent = never.monitors === undefined ? silence(never) : null;
  return [
    ...(silent === null ? [] : [[silent, ...notesOf(never)].join("\n")]),
    ...(never.connectionBroke ? ['no connection broke ("reset" in faults.kinds tests reconnection)'] : []),
    ...(never.clientWasHit ? ["no client was hit (faults.clientKinds, or a workload's faults.participants)"] : []),
  ];
}

function silence({ channels = [] }: NeverReport): string | null {
  if (channels.length === 0) return null;
  return `nothing was published on the channel${channels.length === 1 ? "" : "s"} ${quotedList(channels)}`;
}

function notesOf({ notes = [] }: NeverReport): string[] {
  return notes.map((note) => `  note: ${note}`);
}

function quotedList(names: readonly string[]): string {
  return names.map((name) => JSON.stringify(name)).join(", ");
}
