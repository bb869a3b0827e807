/** The faults of a failing run in sentences: where and how long each struck, what it did, and whether it is needed. */
import { SCRIPT_PROPERTY } from "../../run/script/records.ts";
import type { Explanation } from "../reruns/explain.ts";
import type { Share } from "../reruns/futures.ts";
import { isTelling, type Suspect, struckBeforeFailure } from "../reruns/without.ts";
import type { Fault } from "../../nemesis/index.ts";
import { isHoldOfScript } from "../../nemesis/execute/scripted.ts";
import { KEPT_DOWN } from "../../nemesis/execute/stage.ts";
import type { RunOutcome } from "../../run/result.ts";
import { violationUs } from "../../run/verdict/violation-time.ts";
import type { TraceRecord } from "../../sim/trace.ts";
import { describeFates } from "../trace/fates.ts";
import { counted } from "../../runtime/numbers.ts";
import { type ChainLine, inWords } from "../trace/chain.ts";
import { deedOf, type Near, shownAt } from "../trace/deeds.ts";
import { groupedBy } from "./habits.ts";
import { listed, ms } from "./words.ts";
import { unplannedIn } from "../../run/unplanned-faults.ts";

/** A trace has this many effects of a fault at most. */
const EFFECTS_TRACED_MAX = 1_000;
const DEEDS_MAX = 3;
const FRAGILE = 0.25;
const FRAGILE_FAULTS = 3;

export function strikesOf(suspect: Suspect, trace: readonly TraceRecord[]): readonly TraceRecord[] {
  if (suspect === "messages") return trace.filter(isMessageFault);
  return trace.filter(({ action, data }) => action === "nemesis.strike" && suspect.includes(Number(data!["fault"])));
}

/** `replay` counts a fault as effective by the same calls that write these records. */
export function hasEffect(fault: number, trace: readonly TraceRecord[]): boolean {
  return trace.some(({ action, data }) => action === "nemesis.effect" && data!["fault"] === fault);
}

/** The effect of each of these faults that is nearest to the failure. Of many faults, those with the nearest effects. */
export function deedsOf(trace: readonly TraceRecord[], suspect: Suspect, near: Near): readonly ChainLine[] {
  if (suspect === "messages")
    return trace
      .flatMap((record, at) => (at < near.before && isMessageFault(record) ? [{ at, text: inWords(record) }] : []))
      .slice(-DEEDS_MAX);
  // Among equals the first to be injected, which the sentence about the group names too.
  const deeds = strikesOf(suspect, trace).flatMap(({ data }) => deedOf(trace, Number(data!["fault"]), near) ?? []);
  return deeds
    .filter(({ at }) => at <= near.before)
    .sort((x, y) => x.distance - y.distance)
    .slice(0, DEEDS_MAX)
    .sort((x, y) => x.at - y.at);
}

export function isMessageFault({ action, data }: TraceRecord): boolean {
  return action === "net.late" || (action === "net.drop" && data!["reason"] === "choice");
}

/** "Needs the partition of n3 at 250.000 ms for 1,200 ms, which dropped …. Reruns: 20 of 20 fail with it, 0 without." */
export function neededSentence(suspect: Suspect, explanation: Explanation, outcome: RunOutcome): string {
  const { faults, redundant, messages } = explanation;
  if (suspect === "messages") return `Needs ${describeFates(outcome.result.input.choices)}. ${evidenceText(messages!)}`;
  const texts = strikesOf(suspect, outcome.trace).map((strike) => faultText(strike, outcome));
  const part = faults[suspect[0]!]!;
  if (redundant === null) return `Needs ${texts[0]}. ${evidenceText(part)}`;
  const isEnough = redundant.alone.every(({ failed }) => failed * 2 >= part.with.failed);
  const evidence = `${rerunsText(part.with)} fail with all of them, ${redundant.without.failed} with none.`;
  return `Needs ${isEnough ? "any one" : "more than one"} of these faults: ${texts.slice(0, 3).join("; ")}${texts.length > 3 ? `; and ${texts.length - 3} more` : ""}. ${evidence}`;
}

/** A run that passes without any one of many faults, and has too few reruns for a comparison, shows only that it is fragile. */
export function neededSentences(suspects: readonly Suspect[], explanation: Explanation, outcome: RunOutcome): string[] {
  const isOfOneRun = (suspect: Suspect): boolean =>
    suspect !== "messages" &&
    suspect.every((i) => !isTelling(explanation.faults[i]!.with, explanation.faults[i]!.without));
  const isFragile = suspects.length >= FRAGILE_FAULTS && struckBeforeFailure(outcome).length > suspects.length;
  if (!isFragile || !suspects.every(isOfOneRun))
    return suspects.map((each) => neededSentence(each, explanation, outcome));
  const texts = suspects.flatMap((each) => strikesOf(each, outcome.trace)).map((strike) => faultText(strike, outcome));
  return [
    `The same run does not fail without any one of these faults, which may only shift its timing: ${texts.join("; ")}.`,
  ];
}

/** What is left to say when `told` faults have had their sentences; null if nothing. */
export function otherFaultsSentence(
  told: readonly Suspect[],
  explanation: Explanation,
  outcome: RunOutcome,
): string | null {
  const { faults, whole, needsNoFault } = explanation;
  if (needsNoFault && struckBeforeFailure(outcome).length > 0)
    return outcome.result.properties.some(({ name, verdict }) => name === SCRIPT_PROPERTY && verdict === "invalid")
      ? "The same line of the script also fails without any fault, perhaps with other values."
      : "Needs no fault: the same input fails in the same way without any.";
  const struck = struckBeforeFailure(outcome).map((index) => faults[index]!);
  const others = struck.filter(
    ({ index }) => !told.some((suspect) => suspect !== "messages" && suspect.includes(index)),
  );
  const fates = told.includes("messages") ? null : describeFates(outcome.result.input.choices);
  if (others.length === 0 && fates === null) {
    const unplanned = unplannedIn(outcome).map(({ kind, startUs }) => `${kind} at ${ms(startUs)}`);
    if (unplanned.length > 0)
      return `The scenario itself injects ${listed(unplanned)}. Use scripted() to learn whether the failure needs that.`;
    if (told.length > 0) return null;
    if (outcome.trace.some(({ action }) => action === "nemesis.strike"))
      return `Needs no fault: it happened at ${ms(violationUs(outcome)!)}, before the first fault.`;
    // A shrunk run is often fragile although its failure is frequent, so this says nothing of the failure.
    const fragile = whole.failed < whole.of * FRAGILE ? " This run depends on its exact timing:" : "";
    const reruns = whole.of === 0 ? "" : `${fragile} ${rerunsText(whole)} fail.`;
    const kept = outcome.trace.filter(({ action, data }) => action === "host.kill" && data!["reason"] === KEPT_DOWN);
    if (kept.length === 0 || kept[0]!.timeUs > (violationUs(outcome) ?? Infinity))
      return `Fails without any injected fault.${reruns}`;
    const stop = `stops ${listed(kept.map(({ host }) => host!))} at ${ms(kept[0]!.timeUs)}`;
    return `The plan injects no fault, but the setting healing=core ${stop}: a majority must recover alone.${reruns}`;
  }
  const placed = ({ index, kind }: (typeof others)[number]): string =>
    kind + whereText(strikesOf([index], outcome.trace)[0], outcome);
  const named = (parts: typeof others): string =>
    `${counted(parts.length, told.length > 0 ? "other fault" : "fault")} (${listed(parts.map(placed))})`;
  const idle = others.filter(({ index }) => !hasEffect(index, outcome.trace));
  const effective = others.filter((part) => !idle.includes(part));
  const needed = effective.filter(({ isNeeded }) => isNeeded);
  const untold = effective.filter((part) => !part.isNeeded && !isTelling(part.with, part.without));
  const [tried, open] = [untold.filter((part) => part.failsWithout), untold.filter((part) => !part.failsWithout)];
  const any = tried.length > 1 ? "any one of" : "the";
  const spare = effective.filter((part) => !needed.includes(part) && !untold.includes(part));
  return [
    ...(needed.length === 0 ? [] : [`Also needs ${named(needed)}.`]),
    ...(spare.length === 0 ? [] : [`Reruns also fail without the ${named(spare)}.`]),
    ...(tried.length === 0 ? [] : [`The same run also fails without ${any} ${named(tried)}.`]),
    ...(idle.length === 0 ? [] : [`${named(idle)} had no observable effect before the failure.`]),
    ...(open.length === 0 ? [] : [`The reruns could not tell whether the failure depends on ${named(open)}.`]),
    ...(fates === null ? [] : [`The failure was not shown to depend on its ${fates}.`]),
  ].join(" ");
}

function rerunsText({ failed, of }: Share): string {
  return `${failed} of ${of} reruns with other timing`;
}

function evidenceText(part: { readonly with: Share; readonly without: Share }): string {
  if (!isTelling(part.with, part.without)) return "The same run without it does not fail in this way.";
  return `${rerunsText(part.with)} fail with it, ${part.without.failed} without.`;
}

/** " on n1, n2": the hosts or links that the fault was aimed at, or else the hosts at which it had an effect. */
function whereText(strike: TraceRecord | undefined, { trace, result }: RunOutcome): string {
  const { fault, hosts, links } = strike?.data ?? {};
  if (isHoldOfScript(result.input.plan?.faults[Number(fault)])) return " by the script";
  const affected = trace.flatMap(({ action, data }, at) =>
    action === "nemesis.effect" && data!["fault"] === fault ? (trace[shownAt(trace, at)]!.host ?? []) : [],
  );
  const names = [hosts, links, affected].find((each) => Array.isArray(each) && each.length > 0) as
    | unknown[]
    | undefined;
  return names === undefined ? "" : ` on ${listed(names.map(String))}`;
}

function faultText(strike: TraceRecord, outcome: RunOutcome): string {
  const { trace, result } = outcome;
  const { timeUs, data } = strike;
  const { fault, kind } = data!;
  const isOwn = (record: TraceRecord, action: string): boolean =>
    record.action === action && record.data!["fault"] === fault;
  const heal = trace.find((record) => isOwn(record, "nemesis.heal"));
  const where = whereText(strike, outcome);
  const planned = result.input.plan!.faults[Number(fault)]!;
  if (planned.kind === "action") return `the action ${planned.name}${where} at ${ms(timeUs)}`;
  const { remarks, lasts } = variantOf(planned);
  const span =
    heal === undefined || lasts === "forever"
      ? `from ${ms(timeUs)} on`
      : `at ${ms(timeUs)} for ${ms(heal.timeUs - timeUs)}`;
  const when =
    lasts === "instant" ? `at ${ms(trace.find((each) => isOwn(each, "nemesis.effect"))?.timeUs ?? timeUs)}` : span;
  const effects = trace.flatMap((record, at) => (isOwn(record, "nemesis.effect") ? [trace[shownAt(trace, at)]!] : []));
  const quarantined = trace.filter((record) => record.action === "nemesis.quarantine" && record.timeUs === timeUs);
  const quarantine =
    quarantined.length === 0 ? "" : `; Seedbed quarantined ${listed(quarantined.map(({ host }) => host!))} for it`;
  const isRollback = planned.kind === "upgrade" && planned.to === "old";
  const form = planned.kind === "upgrade" ? planned.how : (planned as { readonly shape?: string }).shape;
  return `the ${isRollback ? "rollback" : kind}${form === undefined ? "" : ` (${form})`}${where} ${when}${remarks}${effectsText(effects)}${quarantine}`;
}

/** What a fault's options and trigger add to its kind. A reset may wait for data, but has no duration. */
export function variantOf(fault: Fault): { readonly remarks: string; readonly lasts: "instant" | "span" | "forever" } {
  const isRefusing = fault.kind === "reset" && fault.refuses === true;
  const isSilent = fault.kind === "blackhole" && fault.isSilent === true;
  const { on, name = "", delayUs = 0 } = fault.when ?? {};
  const remarks = [
    isRefusing && "new connections are refused",
    isSilent && "the connection stays open, and never delivers again",
    fault.kind === "disk-slow" && fault.minUs !== undefined && `each operation takes at least ${ms(fault.minUs)}`,
    on === "code" && delayUs === 0 && (name === "clock" ? "after a reading of the clock" : `at a goroutine in ${name}`),
    on === "command" && delayUs === 0 && `between the commands ${name.replace(" > ", " and ")}`,
  ].filter(Boolean);
  const lasts = isSilent ? "forever" : fault.kind === "reset" && !isRefusing ? "instant" : "span";
  return { remarks: remarks.length === 0 ? "" : ` (${remarks.join("; ")})`, lasts };
}

function effectsText(effects: readonly TraceRecord[]): string {
  if (effects.length === 0) return ", which had no observable effect before the failure";
  const count = (some: readonly unknown[], noun: string): string =>
    `${effects.length >= EFFECTS_TRACED_MAX ? "at least " : ""}${counted(some.length, noun)}`;
  const sortOf = ({ action }: TraceRecord): string => (/^(net\.(drop|reset)|disk\.|host\.)/.test(action) ? action : "");
  const texts = [...groupedBy(effects, sortOf)].flatMap(([action, all]) => {
    const of = (field: string): string =>
      listed(
        all.flatMap(({ data }) => ((data?.[field] ?? null) === null ? [] : [String(data![field])])),
        3,
      );
    // Without its reset, one end of a connection does not learn that the other is gone.
    const resets = all.filter(({ data }) => data?.["segment"] === "rst");
    const what = resets.length > 0 ? ` (${count(resets, "reset")} of a connection)` : of("type") && ` (${of("type")})`;
    if (action === "net.drop")
      return [
        `dropped ${count(all, "packet")}${what} on ${listed(
          all.map(({ host, data }) => `${host}→${data!["to"]}`),
          3,
        )}`,
      ];
    if (action === "net.reset") {
      const ends = all.map(({ host, data }) => `${host} to ${data!["peer"]}`);
      return [`ended ${count(all, "connection")} (${listed(ends, 3)})`];
    }
    if (action === "disk.harm") return [`damaged ${of("path") || "the disk"}`];
    if (action.startsWith("disk.") && of("path") !== "")
      return [`hit ${count(all, action.slice("disk.".length))} of ${of("path")}`];
    // A crash or a pause is its own effect.
    const total = action === "" ? effects.filter((each) => !each.action.startsWith("host.")) : all;
    return action.startsWith("host.") ? [] : [`took effect ${count(total, "time")}`];
  });
  return texts.length === 0 ? "" : `, which ${texts.slice(0, 2).join(" and ")}`;
}
