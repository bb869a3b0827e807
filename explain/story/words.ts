/** A step in words, within a given length: what matters most in it stays. */
import type { TraceRecord } from "../../sim/trace.ts";
import { describeRecord } from "../trace/describe.ts";
import { type Detail, detailText, type Fact, isHash } from "./facts.ts";
import { groupedBy } from "./habits.ts";
import type { Origin } from "./sources.ts";
import type { Step } from "./steps.ts";

export type Wording = {
  readonly lengthMax: number;
  /** Also has the details that only accompany a change of state. */
  readonly isWhole: boolean;
  /** How much a fact matters; the least are left out first. */
  readonly worthOf: (fact: Fact) => number;
  /** Whether the violation names this detail. */
  readonly isNamed: (detail: Detail) => boolean;
};

/** The mark of the step at which the share of failing reruns rises. */
export const DECISIVE = "timing decides";

/** The steps that a reader gets, unless more than these must be shown. */
export const STEPS_MAX = 25;

const DETAIL_MAX = 48;
const REQUEST_MAX = 44;
const CONTENT_MAX = 64;
const FACTS_MAX = 40;
const HOSTS_MAX = 4;

export function cut(text: string, length: number): string {
  return text.length > length ? `${text.slice(0, length - 1)}…` : text;
}

export function ms(us: number): string {
  return `${(us / 1000).toFixed(3)} ms`;
}

/** "n1, n2, n3, n4 and 5 more" */
export function listed(names: readonly string[], max: number = HOSTS_MAX): string {
  const distinct = [...new Set(names)];
  return `${distinct.slice(0, max).join(", ")}${distinct.length > max ? ` and ${distinct.length - max} more` : ""}`;
}

/** JSON without the quotes around plain names and values. */
export function unquoted(text: string): string {
  return text.replace(/"([\w.#/:-]+)"/g, "$1");
}

/** The text follows the host's name: " gets append from n2: receive-append (lastIndex 5→4); sends append-reply to n2" */
export function stepText(step: Step, wording: Wording): { readonly text: string; readonly origin: Origin } {
  const cause = causeText(step);
  const sends = sendText(step, step.facts.length === 0);
  const reserved = step.facts.every(({ isInput }) => isInput) ? sends.length + 2 : 0;
  const lengthMax = wording.lengthMax - cause.length - 3 - reserved;
  const { texts, named } = factTexts(step.facts, { ...wording, lengthMax });
  const facts = texts.join("; ");
  const hasRoom = facts === "" || cause.length + facts.length + sends.length + 4 <= wording.lengthMax;
  const deeds = [facts, hasRoom ? sends : ""].filter((text) => text !== "").join("; ");
  const isVerb = facts === "" || /^(host|net)\./.test(step.facts[0]!.label);
  const text = cause === "" ? `${isVerb ? "" : ":"} ${deeds}` : ` ${cause}${deeds === "" ? "" : `: ${deeds}`}`;
  return { text: cut(text, wording.lengthMax), origin: { named } };
}

function causeText({ received, request, operation, otherOperations, isAfterRestart }: Step): string {
  const others = otherOperations === 0 ? "" : ` and ${otherOperations} more`;
  if (operation !== null) return cut(unquoted(describeRecord(operation)), 2 * REQUEST_MAX) + others;
  if (received === null) return isAfterRestart ? "after its restart" : "";
  const isWords = received.text !== undefined && !received.text.startsWith("<");
  const message = received.text ?? received.type + contentText(received.content ?? "", received.type);
  const gets = (what: string): string => `gets ${what}${received.isCopy ? " again" : ""} from ${received.from}`;
  if (request === null || isWords) return gets(cut(message, 2 * REQUEST_MAX));
  return received.isPhase ? `${gets(received.type)} (for ${requestText(request)})` : gets(requestText(request));
}

function requestText(request: TraceRecord): string {
  return cut(unquoted(describeRecord(request).replace(/^invokes /, "")), REQUEST_MAX);
}

/** A host that reports nothing is known only by what it sends. */
function sendText({ sent }: Step, hasContent: boolean): string {
  const texts = [...groupedBy(sent, ({ type, text }) => cut(text ?? type, 2 * REQUEST_MAX))].map(([type, all], i) => {
    const content = hasContent && i === 0 ? contentText(all[0]!.content, type) : "";
    return `${type}${content} to ${listed(all.map(({ to }) => to))}`;
  });
  return texts.length === 0 ? "" : `sends ${texts.join(" and ")}`;
}

function contentText(content: string, type: string): string {
  // Without the type, which is said already, without bytes and long ids, and in a long message without nulls.
  const brief = unquoted(content)
    .replaceAll(/(?<=[{,])(\w+):([^,{}[\]]*)(,|(?=\})|$)/g, (field, name, value) =>
      name === "type" ||
      value === type ||
      (value === "null" && content.length > CONTENT_MAX) ||
      /^(\d{9,}|[\da-f]{16,}.*|".*….*)$/.test(value)
        ? ""
        : field,
    )
    .replaceAll(",}", "}");
  return brief === "" || brief === "{}" ? "" : ` ${cut(brief, CONTENT_MAX)}`;
}

type Shown = { readonly fact: Fact; details: Detail[] };

function factTexts(all: readonly Fact[], { lengthMax, worthOf, isNamed, isWhole }: Wording) {
  const own = all.filter(({ isInput }) => !isInput);
  const isObjected = (fact: Fact): boolean => isWhole && fact === all.at(-1);
  const facts = own.length === 0 ? all : all.filter((fact) => !fact.isInput || isObjected(fact));
  const best = Math.max(...facts.map(worthOf));
  const hasNews = facts.some(({ details }) => details.some(({ before, name }) => before !== null && !isHash(name)));
  const isWorthIt = (fact: Fact, detail: Detail): boolean =>
    isHash(detail.name) ? fact.details.length === 1 : detail.isMinor !== true || !hasNews || isWhole;
  let shown = distinct(
    facts.slice(-FACTS_MAX).map((fact) => ({ fact, details: fact.details.filter((each) => isWorthIt(fact, each)) })),
  ).filter(({ fact }, i) => i === 0 || fact.sort !== "step" || worthOf(fact) >= best / 3);
  // After a step's name, its changes of state need no name of their own.
  const hasHead = ({ fact }: Shown, i: number): boolean =>
    fact.isNamed || !shown.slice(0, i).some((each) => each.fact.isStep);
  const textOf = (each: Shown, i: number): string => {
    const text = each.details.map((detail) => cut(detailText(detail), DETAIL_MAX)).join(", ");
    return !hasHead(each, i) ? text : text === "" ? each.fact.head : `${each.fact.head} (${text})`;
  };
  const weightOf = ({ fact }: Shown, detail: Detail, i: number): number =>
    worthOf(fact) *
    (detail.before !== null ? 0.9 : detail.isMinor === true ? 0.3 : 0.7) *
    (isNamed(detail) ? 2 : 1) *
    (detail.isUsual === true ? 0.6 : 1) *
    (detail.name.split(".").length > 2 ? 0.6 : 1) *
    (detail.value.length > DETAIL_MAX ? 0.6 : 1) *
    0.9 ** i;
  while (shown.map(textOf).join("; ").length > lengthMax) {
    // A fact goes only after its last detail.
    const parts = shown.flatMap((each): { each: Shown; detail: Detail | null; weight: number }[] =>
      each.details.length === 0
        ? [{ each, detail: null, weight: worthOf(each.fact) }]
        : each.details.map((detail, i) => ({ each, detail, weight: weightOf(each, detail, i) })),
    );
    if (parts.length <= 1) break;
    const least = parts.reduce((x, y) => (y.weight <= x.weight ? y : x));
    if (least.detail === null) shown = shown.filter((each) => each !== least.each);
    else least.each.details = least.each.details.filter((detail) => detail !== least.detail);
    shown = withoutBare(shown);
  }
  return { texts: shown.map(textOf), named: shown.filter(hasHead).flatMap(({ fact }) => fact.report ?? []) };
}

/** A head without details stays only if it says something, and only once. */
function withoutBare(shown: readonly Shown[]): Shown[] {
  const heads = new Set(shown.flatMap(({ fact, details }) => (details.length > 0 ? [fact.head] : [])));
  return shown.filter(({ fact, details }) => {
    const isKept = details.length > 0 || (fact.isNamed && !heads.has(fact.head));
    heads.add(fact.head);
    return isKept;
  });
}

/** Two observations of one step often report the same change, and a step is often taken once for each peer. */
function distinct(all: readonly Shown[]): Shown[] {
  const said = new Set<string>();
  const keyOf = ({ name, value, before }: Detail): string => `${name.split(".").at(-1)} ${before} ${value}`;
  const shown: Shown[] = [];
  for (const { fact, details: own } of all) {
    const details = own.filter((detail) => fact.sort === "event" || !said.has(keyOf(detail)));
    for (const detail of details) said.add(keyOf(detail));
    const isAgain = shown.some((other) => other.fact.head === fact.head);
    const isEmpty = details.length === 0 && (isAgain || !fact.isNamed);
    if (!isEmpty && !(isAgain && fact.sort === "step")) shown.push({ fact, details });
  }
  return shown;
}
