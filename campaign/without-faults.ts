/**
 * Finds out whether a user's scenario fails without any fault, which is most often a mistake in its set-up. The first
 * failure of each scenario runs again with an empty plan, and failures are reported only once that is known.
 */
import type { CampaignEvent } from "./campaign-options.ts";
import type { Cataloged } from "./catalog.ts";
import { isKnown } from "./kinds.ts";
import { RunnerLaboratory } from "./shrink/laboratory.ts";
import { describeKinds } from "./signature.ts";

/** A scenario with a run that fails although no fault is injected. */
export type FaultFreeFailure = { readonly scenario: string; readonly seed: string; readonly kinds: readonly string[] };

type Failure = Extract<CampaignEvent, { type: "failure" }>;

export class FaultFreeCheck {
  readonly found: FaultFreeFailure[] = [];
  readonly #entries: ReadonlyMap<string, Cataloged>;
  readonly #rerun: Set<string> = new Set();
  readonly #onEvent: (event: CampaignEvent) => void;
  readonly #signal: AbortSignal | undefined;
  #reported: Promise<void> = Promise.resolve();

  constructor(scenarios: readonly Cataloged[], onEvent: (event: CampaignEvent) => void, signal?: AbortSignal) {
    // A scenario with a plan of its own may depend on it, and so may an upgrade test.
    const own = scenarios.filter(
      ({ ref, scenario }) =>
        ref.file !== null && scenario.plan === undefined && !scenario.faults.kinds.includes("upgrade"),
    );
    this.#entries = new Map(own.map((entry) => [entry.scenario.name, entry]));
    this.#onEvent = onEvent;
    this.#signal = signal;
  }

  onEvent(event: CampaignEvent): void {
    if (event.type !== "failure") this.#onEvent(event);
    else this.#reported = this.#reported.then(() => this.#check(event)).then(() => this.#onEvent(event));
  }

  /** Resolves when every failure has been reported. */
  settled(): Promise<void> {
    return this.#reported;
  }

  async #check({ line, details }: Failure): Promise<void> {
    const { scenario, seed, isCorpus, episodes } = line;
    const entry = this.#entries.get(scenario);
    if (entry === undefined || isCorpus || episodes !== undefined || isKnown(line)) return;
    const isFaultFree = details.faultWindows.length === 0 && details.result.input.choices.length === 0;
    if (this.found.some((each) => each.scenario === scenario) || (!isFaultFree && this.#rerun.has(scenario))) return;
    this.#rerun.add(scenario);
    const kinds = isFaultFree ? describeKinds(details) : await this.#kindsWithoutFaults(entry, details);
    if (kinds.length === 0) return;
    this.found.push({ scenario, seed, kinds });
    this.#onEvent({ type: "notice", message: faultFreeText({ scenario, seed, kinds }) });
  }

  async #kindsWithoutFaults({ ref }: Cataloged, { result }: Failure["details"]): Promise<readonly string[]> {
    const laboratory = new RunnerLaboratory({ workers: 1, ...(this.#signal && { signal: this.#signal }) });
    try {
      const input = { ...result.input, plan: { format: 1, faults: [] }, choices: [] };
      const [again] = await laboratory.run({ scenario: ref }, [input]);
      return again?.type === "done" && again.details !== null ? describeKinds(again.details) : [];
    } finally {
      laboratory.close();
    }
  }
}

export function faultFreeText({ scenario, seed, kinds }: FaultFreeFailure): string {
  return [
    `${scenario} fails without any fault (seed ${JSON.stringify(seed)}): ${kinds.join("; ")}`,
    "  Check the set-up and the stated guarantee first. Otherwise this is a bug that needs no fault.",
    "  --set hasFaults=false runs the campaign without faults.",
  ].join("\n");
}
