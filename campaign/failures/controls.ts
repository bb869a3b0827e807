/**
 * Control runs for the failures of a user's scenario: the first failure again without any fault, and the first of each
 * kind on a more lenient disk. Both point to the set-up more often than to a bug, so a failure is reported only once
 * they are done.
 */
import { setImmediate } from "node:timers/promises";
import type { RunInput } from "../../run/result.ts";
import type { HostDiskOptions } from "../../sim/disk/host-disk.ts";
import type { CampaignEvent } from "../campaign-options.ts";
import type { Cataloged } from "../catalog.ts";
import type { ControlFinding } from "./control-findings.ts";
import { kindsOfLine } from "./kinds.ts";
import type { RunSummary } from "../workers/protocol.ts";
import { RunnerLaboratory, type RunsAs } from "../shrink/laboratory.ts";
import { unplannedIn } from "../../run/unplanned-faults.ts";

type Failure = Extract<CampaignEvent, { type: "failure" }>;

/** Each option, with the marks of a power loss that it can rule out. */
const LENIENT_DISKS: readonly (readonly [HostDiskOptions, RegExp])[] = [
  [{ syncCommitsNames: true }, /^disk\.(create|mkdir|rename|unlink|rmdir)-lost$/],
  [{ tearPerMillion: 0 }, /^disk\.torn-sector$/],
];
/** For a check whose every failure is a kind of its own. */
const DISK_CONTROLS_MAX = 20;
/** A lenient disk may keep an unsynced write by luck, so the same plan and workload must also pass with other seeds. */
const OTHER_SEEDS = [1, 2, 3, 4, 5, 6];

export class Controls {
  readonly findings: ControlFinding[] = [];
  readonly #scenarios: readonly Cataloged[];
  readonly #onEvent: (event: CampaignEvent) => void;
  readonly #signal: AbortSignal | undefined;
  readonly #rerunWithoutFaults: Set<string> = new Set();
  readonly #rerunOnDisks: Set<string> = new Set();
  #reported: Promise<void> = Promise.resolve();

  constructor(scenarios: readonly Cataloged[], onEvent: (event: CampaignEvent) => void, signal?: AbortSignal) {
    this.#scenarios = scenarios.filter(({ ref }) => ref.file !== null);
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

  async #check(failure: Failure): Promise<void> {
    const { scenario, seed, isCorpus, episodes } = failure.line;
    const entry = this.#scenarios.find(({ ref }) => ref.name === scenario);
    if (entry === undefined || isCorpus || episodes !== undefined) return;
    const found = (await this.#withoutFaults(entry, failure)) ?? (await this.#onLenientDisks(entry, failure));
    if (found !== null) this.findings.push({ scenario, seed, ...found });
  }

  async #withoutFaults({ ref, scenario }: Cataloged, { details }: Failure): Promise<Found | null> {
    // A scenario with a plan of its own may depend on it, and so does an upgrade test.
    if (scenario.plan !== undefined || scenario.faults.kinds.includes("upgrade")) return null;
    // An empty plan does not remove the faults of a script or of `watch`.
    if (scenario.script !== undefined || unplannedIn(details).length > 0) return null;
    if (this.findings.some((each) => each.scenario === ref.name && each.disk === undefined)) return null;
    const { result, faultWindows } = details;
    const hadNone = faultWindows.length === 0 && result.input.choices.length === 0;
    if (!hadNone && this.#rerunWithoutFaults.has(ref.name)) return null;
    this.#rerunWithoutFaults.add(ref.name);
    const input = { ...result.input, plan: { format: 1, faults: [] }, choices: [] };
    const properties = (hadNone ? [result] : await this.#run({ scenario: ref }, [input])).flatMap(violated);
    return properties.length === 0 ? null : { properties };
  }

  async #onLenientDisks({ ref }: Cataloged, { line, details }: Failure): Promise<Found | null> {
    const marks = Object.keys(line.marks);
    const disks = LENIENT_DISKS.flatMap(([disk, mark]) => (marks.some((each) => mark.test(each)) ? disk : []));
    const key = JSON.stringify([ref.name, kindsOfLine(line)]);
    if (disks.length === 0 || this.#rerunOnDisks.has(key) || this.#rerunOnDisks.size >= DISK_CONTROLS_MAX) return null;
    this.#rerunOnDisks.add(key);
    const [{ input }, properties] = [details.result, violated(line)];
    const variants = OTHER_SEEDS.map((i) => ({ ...input, seed: `${input.seed}/disk-${i}` }));
    for (const disk of disks.length === 1 ? disks : [...disks, Object.assign({}, ...disks) as HostDiskOptions]) {
      const [summary] = await this.#run({ scenario: ref, disk }, [input]);
      if (summary?.verdict !== "held") continue;
      const others = await this.#run({ scenario: ref, disk }, variants);
      if (!others.flatMap(violated).some((name) => properties.includes(name))) return { properties, disk };
    }
    return null;
  }

  async #run(as: RunsAs, inputs: readonly RunInput[]): Promise<RunSummary[]> {
    // If this failure ends the campaign, its runner is free after this turn, and has the scenario compiled.
    await setImmediate();
    const laboratory = new RunnerLaboratory({
      workers: 1,
      use: "any",
      ...(this.#signal && { signal: this.#signal }),
    });
    try {
      return (await laboratory.run(as, inputs)).flatMap((result) => (result?.type === "done" ? result.summary : []));
    } finally {
      laboratory.close();
    }
  }
}

type Found = Pick<ControlFinding, "properties" | "disk">;

function violated(run: Pick<RunSummary, "properties">): string[] {
  return run.properties.flatMap(({ name, verdict }) => (verdict === "invalid" ? name : []));
}
