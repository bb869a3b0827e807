/**
 * Describes the faults of a failing run in sentences: where and for how long each was injected, its effects, and
 * whether the failure needs it.
 */
import { SCRIPT_PROPERTY } from "../../run/script/records.ts";
import type { Explanation } from "../reruns/explain.ts";
import type { Share } from "../reruns/futures.ts";
import { isConclusive, type Suspect, injectedBeforeFailure } from "../reruns/without.ts";
import type { Fault } from "../../nemesis/index.ts";
import { isHoldOfScript } from "../../nemesis/execute/scripted.ts";
import { WITHOUT_PROXY } from "../../nemesis/kinds/connections.ts";
import { KEPT_DOWN } from "../../nemesis/execute/stage.ts";
import type { RunOutcome } from "../../run/result.ts";
import { violationUs } from "../../run/verdict/violation-time.ts";
import type { TraceRecord } from "../../sim/trace.ts";
import {
  isOfFile,
  isRecord,
  type RecordOf,
  recordsOf,
  type Trace,
  type TypedRecord,
  typed,
} from "../../sim/trace-records.ts";
import { describeFates } from "../trace/fates.ts";
import { counted } from "../../runtime/text/numbers.ts";
import { ownType } from "../trace/rpc-calls.ts";
import { groupedBy } from "./state/schemas.ts";
import { listed, ms } from "./lines/words.ts";
import { unplannedIn } from "../../run/unplanned-faults.ts";

type Strike = RecordOf<"nemesis.strike">;

/** Maximum number of effects that a trace records per fault. */
const EFFECTS_TRACED_MAX = 1_000;
const FRAGILE = 0.25;

/** Returns the trace records that inject `suspect`: dropped or late messages, or the start of each planned fault. */
export function strikesOf(suspect: Suspect, trace: readonly TraceRecord[]): readonly TypedRecord[] {
  if (suspect !== "messages") return plannedStrikes(suspect, trace);
  return typed(trace).filter(
    ({ action, data }) => action === "net.late" || (action === "net.drop" && data.reason === "choice"),
  );
}

export function plannedStrikes(suspect: Suspect, trace: readonly TraceRecord[]): readonly Strike[] {
  const strikes = trace.filter((record) => isRecord(record, "nemesis.strike"));
  return strikes.filter(({ data }) => suspect !== "messages" && suspect.includes(data.fault));
}

/**
 * True if the trace records an effect of the fault. `replay` agrees, because it counts effects in the calls that write
 * these records.
 */
export function hasEffect(fault: number, trace: readonly TraceRecord[]): boolean {
  return typed(trace).some(({ action, data }) => action === "nemesis.effect" && data.fault === fault);
}

/**
 * Returns the records that describe a fault's effects. An effect on a packet or disk is recorded after its
 * `nemesis.effect` record, and an effect on a host before it.
 */
function effectsOf(fault: number, trace: Trace): TypedRecord[] {
  return recordsOf(trace, "nemesis.effect").flatMap(({ at, event, data }) => {
    if (data.fault !== fault) return [];
    const isNear = (i: number, actions: RegExp): boolean => trace[i]?.event === event && actions.test(trace[i]!.action);
    // Search backwards through the event, because a crash's record is followed by its effects on the disk and on
    // connections.
    for (let i = at - 1; trace[i]?.event === event; i--)
      if (trace[i]!.action === `host.${data.kind.replace(/-child$/, "")}`) return trace[i]!;
    if (isNear(at - 1, /^host\.(kill|power-loss|pause|wipe)$/)) return trace[at - 1]!;
    return trace[isNear(at + 1, /^(net|disk|action)\./) ? at + 1 : at]!;
  });
}

/**
 * Returns the sentence for a fault without which the failure does not occur, such as "This run needs the partition on
 * n3 at 250.000 ms for 1,200 ms, which dropped …", followed by the rerun counts.
 */
function neededSentence(suspect: Suspect, explanation: Explanation, outcome: RunOutcome): string {
  const { faults, redundant, messages } = explanation;
  if (suspect === "messages")
    return `This run needs ${describeFates(outcome.result.input.choices)}. ${evidenceText(messages!)}`;
  const strikes = plannedStrikes(suspect, outcome.trace);
  const texts = strikes.map((strike) => faultText(strike, outcome));
  const advice = strikes.every(({ data }) => data.kind === "clean-close") ? ` ${WITHOUT_PROXY}` : "";
  const part = faults[suspect[0]!]!;
  if (redundant === null) return `This run needs ${texts[0]}. ${evidenceText(part)}${advice}`;
  const isEnough = redundant.alone.every(({ failed }) => failed * 2 >= part.with.failed);
  const evidence = `It fails in ${rerunsText(part.with)} with all of them, and in ${redundant.without.failed} with none.`;
  return `This run needs ${isEnough ? "any one" : "at least one"} of these faults: ${texts.slice(0, 3).join("; ")}${texts.length > 3 ? `; and ${texts.length - 3} more` : ""}. ${evidence}${advice}`;
}

/**
 * Returns the sentences about the suspected faults. A fault is called needed only if reruns under several schedules
 * showed that, because a single run without it also shifts the timing.
 */
export function neededSentences(suspects: readonly Suspect[], explanation: Explanation, outcome: RunOutcome): string[] {
  const isOfOneRun = (suspect: Suspect): boolean => {
    const parts = suspect === "messages" ? [explanation.messages!] : suspect.map((i) => explanation.faults[i]!);
    return parts.every((part) => !isConclusive(part.with, part.without));
  };
  const { controlSeed } = explanation;
  const needed = suspects.filter((each) => !isOfOneRun(each)).map((each) => neededSentence(each, explanation, outcome));
  const control =
    controlSeed === undefined || suspects.length === 0
      ? []
      : [`The campaign violated this property without any fault (seed ${JSON.stringify(controlSeed)}).`];
  if (needed.length === suspects.length) return [...needed, ...control];
  const texts = suspects
    .filter(isOfOneRun)
    .flatMap((each) =>
      each === "messages"
        ? describeFates(outcome.result.input.choices)!
        : plannedStrikes(each, outcome.trace).map((strike) => faultText(strike, outcome)),
    );
  const which = texts.length === 1 ? "this fault" : "any one of these faults";
  return [
    ...needed,
    ...control,
    `The same run does not fail in this way without ${which}, which may only shift its timing: ${texts.join("; ")}.`,
  ];
}

/**
 * Returns the text about the faults other than `described`, which already have their sentences. Returns null if there
 * is nothing to add.
 */
export function otherFaultsSentence(
  described: readonly Suspect[],
  explanation: Explanation,
  outcome: RunOutcome,
): string | null {
  const { faults, whole, needsNoFault } = explanation;
  if (needsNoFault && injectedBeforeFailure(outcome).length > 0)
    return outcome.result.properties.some(({ name, verdict }) => name === SCRIPT_PROPERTY && verdict === "invalid")
      ? "The same line of the script also fails without any fault, perhaps with other values."
      : "This run needs no fault: the same input fails in the same way without any.";
  const injected = injectedBeforeFailure(outcome).map((index) => faults[index]!);
  const others = injected.filter(
    ({ index }) => !described.some((suspect) => suspect !== "messages" && suspect.includes(index)),
  );
  const fates = described.includes("messages") ? null : describeFates(outcome.result.input.choices);
  if (others.length === 0 && fates === null) {
    const unplanned = unplannedIn(outcome).map(({ kind, startUs }) => `${kind} at ${ms(startUs)}`);
    if (unplanned.length > 0)
      return `The scenario itself injects ${listed(unplanned)}. Use scripted() to learn whether this run needs that.`;
    if (described.length > 0) return null;
    if (outcome.trace.some(({ action }) => action === "nemesis.strike"))
      return `This run needs no fault: it happened at ${ms(violationUs(outcome)!)}, before the first fault.`;
    // A shrunk run often depends on exact timing although its bug occurs often, so the text refers only to this run.
    const fragile = whole.failed < whole.of * FRAGILE ? " This run depends on its exact timing." : "";
    const reruns = whole.of === 0 ? "" : `${fragile} It fails in ${rerunsText(whole)} with other timing.`;
    const kept = recordsOf(outcome.trace, "host.kill").filter(({ data }) => data.reason === KEPT_DOWN);
    if (kept.length === 0 || kept[0]!.timeUs > (violationUs(outcome) ?? Infinity))
      return `Fails without any injected fault.${reruns}`;
    const stop = `stops ${listed(kept.map(({ host }) => host))} at ${ms(kept[0]!.timeUs)}`;
    return `The plan injects no fault, but the setting healing=core ${stop}: a majority must recover alone.${reruns}`;
  }
  const placed = ({ index, kind }: (typeof others)[number]): string =>
    kind + whereText(plannedStrikes([index], outcome.trace)[0]!, outcome);
  const named = (parts: typeof others): string =>
    `${counted(parts.length, described.length > 0 ? "other fault" : "fault")} (${listed(parts.map(parts.length > 2 ? ({ kind }) => kind : placed))})`;
  const idle = others.filter(({ index }) => !hasEffect(index, outcome.trace));
  const effective = others.filter((part) => !idle.includes(part));
  const needed = effective.filter(({ isNeeded }) => isNeeded);
  const inconclusive = effective.filter((part) => !part.isNeeded && !isConclusive(part.with, part.without));
  const tried = inconclusive.filter((part) => part.failsWithout);
  const open = inconclusive.filter((part) => !part.failsWithout);
  // The sentence says "without any one of", because the reruns did not remove all these faults at once.
  const anyOf = (parts: typeof others): string => `${parts.length > 1 ? "any one of" : "the"} ${named(parts)}`;
  const spare = effective.filter((part) => !needed.includes(part) && !inconclusive.includes(part));
  return [
    ...(needed.length === 0 ? [] : [`This run also needs ${named(needed)}.`]),
    ...(spare.length === 0 ? [] : [`Reruns also fail without ${anyOf(spare)}.`]),
    ...(tried.length === 0 ? [] : [`The same run also fails without ${anyOf(tried)}.`]),
    ...(idle.length === 0 ? [] : [`${named(idle)} had no observable effect before the failure.`]),
    ...(open.length === 0 ? [] : [`The reruns could not tell whether this run depends on ${named(open)}.`]),
    ...(fates === null ? [] : [`This run was not shown to depend on its ${fates}.`]),
  ].join(" ");
}

function rerunsText({ failed, of }: Share): string {
  return `${failed} of ${counted(of, "rerun")}`;
}

function evidenceText(part: { readonly with: Share; readonly without: Share }): string {
  return `It fails in ${rerunsText(part.with)} with this fault, and in ${part.without.failed} without it.`;
}

/**
 * Returns text such as " on n1, n2": the hosts or links that the fault targeted, or else the hosts that it affected.
 */
function whereText({ data: { fault, kind, hosts, links } }: Strike, { trace, result }: RunOutcome): string {
  if (isHoldOfScript(result.input.plan?.faults[fault])) return " by the script";
  const affected = hostsAffectedBy(fault, trace);
  const names = [childrenHitBy({ fault, kind }, trace), hosts, links, affected].find((each) => each?.length);
  return names === undefined ? "" : ` on ${listed(names)}`;
}

function hostsAffectedBy(fault: number, trace: readonly TraceRecord[]): string[] {
  return effectsOf(fault, typed(trace)).flatMap(({ host }) => host ?? []);
}

/** Returns the child processes that a fault has hit. The fault's own `hosts` name only their parents. */
export function childrenHitBy(
  { fault, kind }: Pick<Strike["data"], "fault" | "kind">,
  trace: readonly TraceRecord[],
): string[] {
  return kind.endsWith("-child") ? hostsAffectedBy(fault, trace) : [];
}

function faultText(strike: Strike, outcome: RunOutcome): string {
  const { trace, result } = outcome;
  const { timeUs } = strike;
  const { fault, kind } = strike.data;
  const heal = recordsOf(trace, "nemesis.heal").find(({ data }) => data.fault === fault);
  const effects = effectsOf(fault, typed(trace));
  const where = whereText(strike, outcome);
  const planned = result.input.plan!.faults[fault]!;
  if (planned.kind === "action") return `the action ${planned.name}${where} at ${ms(timeUs)}`;
  const { remarks, lasts } = variantOf(planned);
  const span =
    heal === undefined || lasts === "forever"
      ? `from ${ms(timeUs)} on`
      : `at ${ms(timeUs)} for ${ms(heal.timeUs - timeUs)}`;
  const when = lasts === "instant" ? `at ${ms(effects[0]?.timeUs ?? timeUs)}` : span;
  const quarantined = trace.filter((record) => record.action === "nemesis.quarantine" && record.timeUs === timeUs);
  const quarantine =
    quarantined.length === 0 ? "" : `; Seedbed quarantined ${listed(quarantined.map(({ host }) => host!))} for it`;
  const isRollback = planned.kind === "upgrade" && planned.to === "old";
  const form = planned.kind === "upgrade" ? planned.how : (planned as { readonly shape?: string }).shape;
  return `the ${isRollback ? "rollback" : kind}${form === undefined ? "" : ` (${form})`}${where} ${when}${remarks}${effectsText(effects)}${quarantine}`;
}

/**
 * Returns remarks on a fault's options and trigger, and how long the fault lasts. A plain reset is instant, although it
 * may wait for data.
 */
export function variantOf(fault: Fault): { readonly remarks: string; readonly lasts: "instant" | "span" | "forever" } {
  const isEnding = fault.kind === "reset" || fault.kind === "clean-close";
  const isRefusing = isEnding && fault.refuses === true;
  const isSilent = fault.kind === "blackhole" && fault.isSilent === true;
  const { on, name = "", delayUs = 0 } = fault.when ?? {};
  const remarks = [
    delayedText(fault),
    isRefusing && `new connections are ${fault.kind === "reset" ? "refused" : "closed before their first byte"}`,
    isSilent && "the connection stays open, and never delivers again",
    "primary" in fault && fault.primary === "frozen" && "the old primary hangs with its connections open",
    fault.kind === "disk-slow" && fault.minUs !== undefined && `each operation takes at least ${ms(fault.minUs)}`,
    on === "code" && delayUs === 0 && (name === "clock" ? "after a reading of the clock" : `at a goroutine in ${name}`),
    on === "command" && delayUs === 0 && `between the commands ${name.replace(" > ", " and ")}`,
  ].filter(Boolean);
  const lasts = isSilent ? "forever" : (isEnding && !isRefusing) || fault.kind === "kill-child" ? "instant" : "span";
  return { remarks: remarks.length === 0 ? "" : ` (${remarks.join("; ")})`, lasts };
}

/**
 * Describes the messages that a delay fault selects, such as '"put" messages with their retries'. Empty for a delay
 * without a selection, and for other faults.
 */
function delayedText(fault: Fault | undefined): string {
  if (fault?.kind !== "delay" || !(fault.type || fault.includesRetries)) return "";
  return `${fault.type ? `"${fault.type}" messages` : "datagrams"}${fault.includesRetries ? " with their retries" : ""}`;
}

function effectsText(effects: Trace): string {
  // Do not claim that the fault had no effect: a delay counts only when its message arrives, which may be after the
  // failure that it caused.
  if (effects.length === 0) return "";
  const count = (some: readonly unknown[], noun: string): string =>
    `${effects.length >= EFFECTS_TRACED_MAX ? "at least " : ""}${counted(some.length, noun)}`;
  const sortOf = ({ action }: TraceRecord): string =>
    /^(net\.(drop|reset|clean-close)|disk\.|host\.)/.test(action) ? action : "";
  const texts = [...groupedBy(effects, sortOf)].flatMap(([action, all]) => {
    const drops = recordsOf(all, "net.drop");
    if (drops.length > 0) {
      // Mention dropped resets first: without the reset, one end of a connection does not learn that the other end is
      // gone.
      const resets = drops.filter(({ data }) => data.segment === "rst");
      const what =
        resets.length > 0
          ? `${count(resets, "reset")} of a connection`
          : listed(
              drops.flatMap(({ data }) => ownType(data) ?? []),
              3,
            );
      const links = drops.map(({ host, data }) => `${host}→${data.to}`);
      return [`dropped ${count(all, "packet")}${what && ` (${what})`} on ${listed(links, 3)}`];
    }
    const ends = recordsOf(all, "net.reset", "net.clean-close").map(({ host, data }) => `${host} to ${data.peer}`);
    if (ends.length > 0) return [`ended ${count(all, "connection")} (${listed(ends, 3)})`];
    const paths = listed(
      all.flatMap((each) =>
        isOfFile(each) || isRecord(each, "disk.harm", "disk.interrupted") ? (each.data.path ?? []) : [],
      ),
      3,
    );
    if (action === "disk.harm") return [`damaged ${paths || "the disk"}`];
    if (paths !== "") return [`hit ${count(all, action.slice("disk.".length))} of ${paths}`];
    // The effect of a crash or pause is the crash or pause itself, so `host.` records are not counted.
    const total = action === "" ? effects.filter((each) => !each.action.startsWith("host.")) : all;
    return action.startsWith("host.") ? [] : [`took effect ${count(total, "time")}`];
  });
  return texts.length === 0 ? "" : `, which ${texts.slice(0, 2).join(" and ")}`;
}
