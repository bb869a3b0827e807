/**
 * Control runs repeat the failures of a user's scenario under milder conditions: the first failure without any fault,
 * and the first failure of each kind on a more lenient disk, or with resets in place of clean closes. A finding more
 * often points to the test's set-up than to a bug, so a failure is reported only after its control runs. If a workload
 * fails without faults, it is also tried with one call at a time.
 */
import { setImmediate } from "node:timers/promises";
import type { Fault } from "../../nemesis/index.ts";
import { clientsIn, withClientNames } from "../../run/clients/client-names.ts";
import { namedKindsOf } from "../../run/definition/fault-policy.ts";
import type { RunInput, RunResult } from "../../run/result.ts";
import type { HostDiskOptions } from "../../sim/disk/host-disk.ts";
import type { CampaignEvent } from "../campaign-options.ts";
import type { Cataloged } from "../catalog.ts";
import { type ControlFinding, hasNoFault, isFaultFree } from "./control-findings.ts";
import { type FailureKindReport, kindsOfLine } from "./kinds.ts";
import type { RunSummary } from "../workers/protocol.ts";
import type { RunsAs } from "../shrink/batch-runner.ts";
import { unplannedIn } from "../../run/unplanned-faults.ts";
import { knownLoopOf } from "../../run/stuck/hangs.ts";
import { compareSeeds } from "../runs/seed-order.ts";
import type { Executor } from "../workers/executor.ts";
import { referenceTo } from "../runs/run-name.ts";
import { canRunWithoutFaults } from "../without-faults.ts";
import { withoutFaults } from "../../run/without-faults.ts";
import { NOTE } from "../../run/verdict/denials.ts";
import { sentenceKind } from "../../run/verdict/text-kinds.ts";
import { SERIAL_PAUSE_US } from "../../run/clients/one-at-a-time.ts";
import { readyOperations } from "../../run/definition/optional-parts.ts";

type Failure = Extract<CampaignEvent, { type: "failure" }>;

/**
 * The lenient disk options to try, each with a pattern for the marks of the power-loss damage that the option prevents.
 */
const LENIENT_DISKS: readonly (readonly [HostDiskOptions, RegExp])[] = [
  [{ syncCommitsNames: true }, /^disk\.(create|mkdir|rename|unlink|rmdir)-lost$/],
  [{ tearPerMillion: 0 }, /^disk\.torn-sector$/],
];
const SERIAL_CALLS_MAX = 2_000;
/**
 * Maximum number of kinds of failure that are repeated under each milder condition. A user's check may give every
 * failure its own kind.
 */
const KINDS_MAX = 20;
/**
 * Suffixes of the extra seeds that confirm a control run, which may avoid a failure by luck. With these seeds, the same
 * plan and workload must never fail under the milder conditions, and must fail again under the original ones.
 */
const OTHER_SEEDS = [1, 2, 3, 4, 5, 6];
/**
 * A race is reported if this many of OTHER_SEEDS fail with overlapping calls, and none fails with one call at a time.
 */
const CONCURRENT_FAILURES_MIN = 3;
const REASON_LINES = 2;

export class Controls {
  readonly findings: ControlFinding[] = [];
  readonly #scenarios: readonly Cataloged[];
  readonly #onEvent: (event: CampaignEvent) => void;
  readonly #executor: Executor;
  readonly #untilMs: number;
  readonly #rerunWithoutFaults: Set<string> = new Set();
  readonly #rerunOnDisks: Set<string> = new Set();
  readonly #rerunWithResets: Set<string> = new Set();
  /** The earliest seed that failed without any fault, keyed by scenario and kind of failure. */
  readonly #faultFree: Map<string, Failure["line"]> = new Map();
  #reported: Promise<void> = Promise.resolve();

  /**
   * No control run starts after `untilMs`, a time of `performance.now`. Failures are then reported without findings.
   */
  constructor(
    scenarios: readonly Cataloged[],
    onEvent: (event: CampaignEvent) => void,
    executor: Executor,
    untilMs: number = Number.POSITIVE_INFINITY,
  ) {
    this.#untilMs = untilMs;
    this.#scenarios = scenarios.filter(({ ref }) => ref.file !== null);
    this.#onEvent = onEvent;
    this.#executor = executor;
  }

  onEvent(event: CampaignEvent): void {
    if (event.type !== "failure") this.#onEvent(event);
    else this.#reported = this.#reported.then(() => this.#check(event)).then(() => this.#onEvent(event));
  }

  /** Resolves when every failure has been reported. */
  settled(): Promise<void> {
    return this.#reported;
  }

  /**
   * Adds to a kind's report row a second example that failed without any fault, because one kind may cover two bugs.
   */
  withFaultFreeExample(row: FailureKindReport): FailureKindReport {
    const line = this.#faultFree.get(`${row.scenario} ${row.kind}`);
    if (!line?.repro || line.repro === row.repro || row.known !== undefined) return row;
    const { reason } = line.properties.find(({ name }) => name === row.property) ?? row;
    return { ...row, withoutFaults: { ...referenceTo(line), reason, repro: line.repro } };
  }

  #noteFaultFree({ line, details }: Failure): void {
    if (!hasNoFault(details) || line.repro === null || line.isCorpus) return;
    for (const key of kindsOfLine(line).map((kind) => `${line.scenario} ${kind}`))
      if (compareSeeds(line.seed, this.#faultFree.get(key)?.seed ?? line.seed) <= 0) this.#faultFree.set(key, line);
  }

  async #check(failure: Failure): Promise<void> {
    this.#noteFaultFree(failure);
    const { scenario, isCorpus, episodes } = failure.line;
    const entry = this.#scenarios.find(({ ref }) => ref.name === scenario);
    if (entry === undefined || isCorpus || episodes !== undefined) return;
    const found =
      (await this.#withoutFaults(entry, failure)) ??
      (await this.#onLenientDisks(entry, failure)) ??
      (await this.#withResets(entry, failure));
    if (found !== null) this.findings.push({ scenario, ...referenceTo(failure.line), ...found });
  }

  async #withoutFaults({ ref, scenario }: Cataloged, { details }: Failure): Promise<Found | null> {
    // Skip runs with faults that the scenario's `watch` injected itself, because an empty plan would not remove those.
    if (!canRunWithoutFaults(scenario) || unplannedIn(details).length > 0) return null;
    if (this.findings.some((each) => each.scenario === ref.name && isFaultFree(each))) return null;
    const { result } = details;
    const hadNone = hasNoFault(details);
    if (!hadNone && this.#rerunWithoutFaults.has(ref.name)) return null;
    this.#rerunWithoutFaults.add(ref.name);
    const as = runsAs(ref, result);
    const [faultFree] = hadNone ? [result] : await this.#run(as, [withoutFaults(result.input)]);
    const properties = faultFree === undefined ? [] : violated(faultFree);
    if (properties.length === 0) return null;
    // Try serial calls only for ready workloads with writes. The operations of other scenarios may wait for each other,
    // or only observe the system.
    const mayBeSerial = readyOperations(scenario) && scenario.floors?.writes?.length && as.knownLoop === undefined;
    const input = mayBeSerial && faultFree!.operations.ok > 0 ? serialInput(result.input, faultFree!) : null;
    const needsOverlap = input === null ? undefined : await this.#needsOverlap(as, result.input, input, faultFree!);
    const reason = otherReason(faultFree!, result)?.map((line) => withClientNames(line, clientsIn(scenario, result)));
    return { properties, ...(needsOverlap !== undefined && { needsOverlap }), ...(reason && { reason }) };
  }

  /**
   * Returns true if the failure needs overlapping calls, false if it also occurs with serial calls, and undefined if
   * the reruns are inconclusive. Several seeds are used, because two single runs could differ by chance.
   */
  async #needsOverlap(
    as: RunsAs,
    failed: RunInput,
    serial: RunInput,
    faultFree: RunSummary,
  ): Promise<boolean | undefined> {
    const failsAlike = (run: RunSummary): boolean => violated(run).some((name) => violated(faultFree).includes(name));
    const reseeded = (input: RunInput): RunInput[] =>
      OTHER_SEEDS.map((i) => ({ ...input, seed: `${input.seed}/overlap-${i}` }));
    for (const input of [serial, ...reseeded(serial)]) {
      const [run] = await this.#run({ ...as, isSerial: true }, [input]);
      if (run !== undefined && failsAlike(run)) return false;
      // A run that completed far fewer calls may not have reached the failure, so it is inconclusive.
      if (run?.verdict !== "held" || 2 * run.operations.ok < faultFree.operations.ok) return undefined;
    }
    let failures = 0;
    for (const input of reseeded(withoutFaults(failed))) {
      failures += (await this.#run(as, [input])).filter(failsAlike).length;
      if (failures === CONCURRENT_FAILURES_MIN) return true;
    }
    return undefined;
  }

  async #onLenientDisks({ ref }: Cataloged, failure: Failure): Promise<Found | null> {
    const marks = Object.keys(failure.line.marks);
    const disks = LENIENT_DISKS.flatMap(([disk, mark]) => (marks.some((each) => mark.test(each)) ? disk : []));
    if (disks.length === 0 || !isFirstOfKind(this.#rerunOnDisks, failure)) return null;
    const as = runsAs(ref, failure.details.result);
    for (const disk of disks.length === 1 ? disks : [...disks, Object.assign({}, ...disks) as HostDiskOptions]) {
      const isCause = await this.#compare(as, failure, "disk", (inputs) => this.#run({ ...as, disk }, inputs));
      if (isCause !== undefined) return isCause ? { properties: violated(failure.line), disk } : null;
    }
    return null;
  }

  /** Tests whether a failure needs the fault "clean-close", unless the scenario has asked for that fault by name. */
  async #withResets({ ref, scenario: { faults } }: Cataloged, failure: Failure): Promise<Found | null> {
    const isNamed = [...namedKindsOf(faults, "nodes"), ...namedKindsOf(faults, "clients")].includes("clean-close");
    const hasClosed = failure.details.faultWindows?.some(({ kind, isIdle }) => kind === "clean-close" && !isIdle);
    if (isNamed || !hasClosed || !isFirstOfKind(this.#rerunWithResets, failure)) return null;
    const as = runsAs(ref, failure.details.result);
    const isCause = await this.#compare(as, failure, "reset", (inputs) => this.#run(as, inputs.map(withResets)));
    return isCause ? { properties: violated(failure.line), needsCleanClose: true } : null;
  }

  /**
   * Repeats a failed run under the milder conditions of `runMilder`, with its own seed and with OTHER_SEEDS. Returns
   * undefined if the first of these runs does not pass, or if another one shows the same failure. Otherwise returns
   * whether one of OTHER_SEEDS fails under the original conditions, which shows that the conditions make the
   * difference.
   */
  async #compare(
    as: RunsAs,
    { line, details: { result } }: Failure,
    label: string,
    runMilder: (inputs: readonly RunResult["input"][]) => Promise<RunSummary[]>,
  ): Promise<boolean | undefined> {
    const failsAlike = (run: RunSummary): boolean => violated(run).some((name) => violated(line).includes(name));
    const variants = OTHER_SEEDS.map((i) => ({ ...result.input, seed: `${result.input.seed}/${label}-${i}` }));
    const [summary] = await runMilder([result.input]);
    if (summary?.verdict !== "held") return undefined;
    const held: RunInput[] = [];
    // Run one seed at a time, because a single result can settle the question.
    for (const variant of variants) {
      const [other] = await runMilder([variant]);
      if (other === undefined || failsAlike(other)) return undefined;
      if (other.verdict === "held") held.push(variant);
    }
    for (const variant of held) if ((await this.#run(as, [variant])).some(failsAlike)) return true;
    return false;
  }

  async #run(as: RunsAs, inputs: readonly RunInput[]): Promise<RunSummary[]> {
    // Wait one turn of the event loop. If this failure ends the campaign, its worker is then free, and already has the
    // scenario compiled.
    await setImmediate();
    if (performance.now() > this.#untilMs) return [];
    const batchRunner = this.#executor.batchRunner({ workers: 1, use: "any" });
    try {
      return (await batchRunner.run(as, inputs)).flatMap((result) => (result?.type === "done" ? result.summary : []));
    } finally {
      batchRunner.close();
    }
  }
}

type Found = Pick<ControlFinding, "properties" | "disk" | "needsCleanClose" | "needsOverlap" | "reason">;

/** Adds a failure's scenario and kinds to `seen`. Returns false if they were there already, or if `seen` is full. */
function isFirstOfKind(seen: Set<string>, { line }: Failure): boolean {
  const key = JSON.stringify([line.scenario, kindsOfLine(line)]);
  if (seen.has(key) || seen.size >= KINDS_MAX) return false;
  seen.add(key);
  return true;
}

/**
 * Returns the input with a reset in place of each clean close, so that the same connections break at the same times.
 */
function withResets(input: RunResult["input"]): RunInput {
  const faults = input.plan!.faults.map((fault): Fault => {
    if (fault.kind !== "clean-close") return fault;
    const { keepsPerMille: _, ...fields } = fault;
    return { ...fields, kind: "reset" };
  });
  return { ...input, plan: { ...input.plan!, faults } };
}

/**
 * Returns the first lines of a violation that the run without faults has and the original failure does not, or
 * undefined if there is none.
 */
function otherReason(faultFree: RunSummary, failed: RunSummary): string[] | undefined {
  const reasonsOf = ({ properties }: RunSummary): string[][] =>
    properties.filter(({ verdict }) => verdict === "invalid").map(({ reason }) => reason.split("\n"));
  const kindOf = ([first = ""]: readonly string[]): string => sentenceKind(first, new Set());
  const shown = reasonsOf(failed).map(kindOf);
  const lines = reasonsOf(faultFree).find((each) => !shown.includes(kindOf(each)));
  return lines?.filter((line) => !line.startsWith(NOTE)).slice(0, REASON_LINES);
}

/**
 * Returns an input without faults that has the same calls, but no bursts, and enough time to make them one by one.
 * Returns null if there are too many calls.
 */
function serialInput(failed: RunInput, { operations: { ok, fail, info } }: RunSummary): RunInput | null {
  const { workload = [], settings = {}, ...rest } = withoutFaults(failed);
  const count = Math.min(workload.length, ok + fail + info);
  if (count > SERIAL_CALLS_MAX) return null;
  const chaosUs = Number(settings["clients"]) * Number(settings["chaosUs"]) + count * SERIAL_PAUSE_US;
  return { ...rest, settings: { ...settings, chaosUs }, workload: workload.map(({ isConcurrent: _, ...it }) => it) };
}

function runsAs(scenario: Cataloged["ref"], failure: RunSummary): RunsAs {
  return { scenario, isValidating: failure.specification !== undefined, ...knownLoopOf(failure) };
}

function violated(run: Pick<RunSummary, "properties">): string[] {
  return run.properties.flatMap(({ name, verdict }) => (verdict === "invalid" ? name : []));
}
