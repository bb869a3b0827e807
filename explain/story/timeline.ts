/** The lines of a story that have a time: those that must be told, and then the best others while there is room. */
import type { Suspect } from "../reruns/without.ts";
import type { TraceRecord } from "../../sim/trace.ts";
import { inWords } from "../trace/chain.ts";
import type { Near } from "../trace/deeds.ts";
import type { Ranking } from "./choose.ts";
import { type Detail, detailText } from "./facts.ts";
import { deedsOf } from "./faults.ts";
import type { Origin, TracedLine } from "./sources.ts";
import type { Step } from "./steps.ts";
import type { Terms } from "./terms.ts";
import { cut, listed, STEPS_MAX, stepText, unquoted } from "./words.ts";

type Entry = {
  readonly event: number;
  readonly timeUs: number;
  readonly step: Step | null;
  /** The hosts that took this same step at about this time; empty if the text names its host. */
  readonly hosts: string[];
  text: string;
  readonly marks: string[];
  readonly origin?: Origin;
};

/** Fewer than a reader may get, since file operations and a script add theirs. */
export const CHOSEN_MAX = 20;
const TEXT_MAX = 150;
const BRIEF_MAX = 110;
const STATE_MAX = 70;
/** Hosts that do the same within this time share a line. */
const TOGETHER_US = 20_000;

export class Timeline {
  readonly #steps: readonly Step[];
  readonly #ranking: Ranking;
  readonly #terms: Terms;
  readonly #notes: ReadonlyMap<number, string>;
  readonly #entries: Entry[] = [];

  /** `notes`: by event, what to add to its line. */
  constructor(steps: readonly Step[], ranking: Ranking, terms: Terms, notes: ReadonlyMap<number, string>) {
    this.#steps = steps;
    this.#ranking = ranking;
    this.#terms = terms;
    this.#notes = notes;
  }

  /** `state`: what the host held when it took the step. */
  add(step: Step, mark = "", state: readonly Detail[] = []): void {
    const marks = mark === "" ? [] : [mark];
    const told = this.#entries.find((entry) => entry.step === step);
    if (told !== undefined) {
      if (!told.marks.includes(mark)) told.marks.push(...marks);
      return;
    }
    const { event, timeUs, host } = step;
    const note = this.#notes.get(event);
    const { text: deed, origin } = this.#text(step, TEXT_MAX);
    const text = `${deed}${note === undefined ? "" : ` (${note})`}${stateText(state)}`;
    this.#entries.push({ event, timeUs, step, hosts: [host], text, marks, ...(mark !== "fault" && { origin }) });
  }

  addViolation(record: TraceRecord, step: Step | undefined, state: readonly Detail[]): void {
    const { event, timeUs, action, data } = record;
    const details = data?.["details"];
    // A monitor's sentence is the first line of the explanation; an assertion's details are nowhere else.
    const asserted = typeof details === "object" && details !== null ? unquoted(JSON.stringify(details)) : null;
    const did = step === undefined || action.startsWith("client.") ? null : this.#text(step, TEXT_MAX + 60, true);
    const own = did === null ? cut(unquoted(inWords(record)), TEXT_MAX) : `${record.host}${did.text}`;
    const note = this.#notes.get(event);
    const more = [
      asserted === null ? "" : `; fails an assertion with ${cut(asserted, TEXT_MAX)}`,
      note === undefined ? "" : ` (${note})`,
    ];
    this.#entries.push({
      event,
      timeUs,
      step: step ?? null,
      hosts: [],
      text: own + more.join("") + stateText(state),
      marks: ["violation"],
      origin: { ...(asserted === null && did?.origin), isLast: true },
    });
  }

  /** The effect of each of these faults that is nearest to the failure. */
  addFault(trace: readonly TraceRecord[], suspect: Suspect, near: Near): void {
    for (const { at, text } of deedsOf(trace, suspect, near)) {
      const { event, timeUs, action, host } = trace[at]!;
      const step = /^host\.|^disk\.harm/.test(action)
        ? this.#steps.find((each) => each.event === event && each.host === host)
        : undefined;
      if (step === undefined) this.#entries.push({ event, timeUs, step: null, hosts: [], text, marks: ["fault"] });
      else this.add(step, "fault");
    }
  }

  fill(): void {
    if (this.#steps.length + this.#entries.filter(({ step }) => step === null).length <= STEPS_MAX)
      for (const step of this.#steps) this.add(step);
    // When the lines are used up, some more steps may still share one.
    let spare = 3 * CHOSEN_MAX;
    for (const step of this.#ranking.best) {
      if (this.#entries.some((entry) => entry.step === step)) continue;
      if (this.#entries.length >= CHOSEN_MAX && spare-- === 0) return;
      const { text } = this.#text(step, TEXT_MAX);
      const same = this.#entries.find(
        (entry) =>
          entry.text === text &&
          entry.marks.length === 0 &&
          Math.abs(entry.timeUs - step.timeUs) <= TOGETHER_US &&
          !entry.hosts.includes(step.host),
      );
      if (same !== undefined) same.hosts.push(step.host);
      else if (this.#entries.length < CHOSEN_MAX) this.#addOnce(step);
    }
  }

  /** One line stands for all steps of its host that are the same. */
  #addOnce(step: Step): void {
    const keyOf = ({ received, facts, sent }: Step): string =>
      JSON.stringify([received, sent, facts.map(({ head, details }) => [head, details])]);
    const key = keyOf(step);
    const same = step.operation ? [step] : this.#steps.filter((each) => each.host === step.host && keyOf(each) === key);
    if (same.length > 2 && this.#entries.some((entry) => same.includes(entry.step!))) return;
    this.add(step);
    if (same.length > 2) this.#entries.at(-1)!.text += ` (one of ${same.length} such steps)`;
  }

  /** For a sentence about a step of this run or of another. */
  brief(step: Step): string {
    return `${step.host}${this.#text(step, BRIEF_MAX).text}`;
  }

  lines(): readonly TracedLine[] {
    const isLast = ({ marks }: Entry): number => Number(marks.includes("violation"));
    const isEffect = ({ step }: Entry): number => Number(step === null);
    return this.#entries
      .toSorted(
        (x, y) => isLast(x) - isLast(y) || x.timeUs - y.timeUs || x.event - y.event || isEffect(x) - isEffect(y),
      )
      .map(({ event, timeUs, hosts: [host, ...others], text, marks, origin }) => ({
        part: "step",
        origin,
        text: `${host ?? ""}${text}${others.length === 0 ? "" : ` (likewise ${listed(others)})`}`,
        step: { event, timeUs, mark: marks.join(", ") },
      }));
  }

  #text(step: Step, lengthMax: number, isViolation = false): ReturnType<typeof stepText> {
    // A monitor objects to the last report of the step.
    const objected = isViolation ? step.facts.at(-1) : undefined;
    return stepText(step, {
      lengthMax,
      isWhole: isViolation,
      worthOf: (fact) => this.#ranking.worthOf(fact) * (fact === objected ? 2.5 : 1),
      isNamed: (detail) => this.#terms.names(detail),
    });
  }
}

function stateText(state: readonly Detail[]): string {
  return state.length === 0 ? "" : ` [state: ${cut(state.map(detailText).join(", "), STATE_MAX)}]`;
}
