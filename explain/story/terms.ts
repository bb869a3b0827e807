/** What a violation is about: the hosts, names, numbers and words in its text and its proof. */
import type { Evidence } from "../../checkers/verdict.ts";
import type { Detail } from "./facts.ts";
import type { Step } from "./steps.ts";

/** Words of every violation, which tell no step from another. */
const COMMON =
  /^(after|although|because|before|between|could|does|fails?|faults?|from|have|holds?|into|must|neve|only|prop|same|should|since|still|than|that|their|then|there|they|this|though|viol|were|when|where|which|while|with|would)/;
const STEM = 5;
const PROOF_TEXT_MAX = 200;

type Found = readonly (readonly [term: string, weight: number])[];

export class Terms {
  /** The hosts that it names. */
  readonly hosts: ReadonlySet<string>;
  /** Keys, values and ids: whatever has a letter and a digit. */
  readonly #names: Set<string> = new Set();
  /** Each number, with the stems of the words before it. */
  readonly #numbers: Map<string, string[]> = new Map();
  readonly #stems: Set<string> = new Set();
  /** The details of the report that was objected to. An earlier one that shares them is about the same thing. */
  readonly #objected: ReadonlySet<string>;
  /** Labels and details recur thousands of times in a long run. */
  readonly #known: Map<string, Found> = new Map();

  /** `last`: the step in which the violation showed, whose subject is meant even if the text does not name it. */
  constructor({ property, lines, proof }: Evidence, hosts: ReadonlySet<string>, last: Step | undefined) {
    const text = `${property} ${lines.slice(0, 2).join(" ")}`.replace(/[\d.]+ ms\b|\((event|process) \d+/g, "");
    const tokens = tokensOf(text);
    this.hosts = new Set(tokens.flatMap((token) => token.split(/[#:/]/)).filter((token) => hosts.has(token)));
    tokens.forEach((token, i) => {
      if (/^\d+$/.test(token))
        this.#numbers.set(token, [...(this.#numbers.get(token) ?? []), ...stemsOf(tokens[i - 1] ?? "")]);
      else if (!isName(token)) for (const stem of stemsOf(token)) this.#stems.add(stem);
    });
    this.#objected = new Set(last?.facts.at(-1)?.details.map(({ name, value }) => `${name} ${value}`));
    const ofProof = proof.map(({ key, input, output }) =>
      JSON.stringify([key, input, output]).slice(0, PROOF_TEXT_MAX),
    );
    const ofLast = last?.facts.slice(-1).flatMap(({ head, details }) => [head, ...details.map(({ value }) => value)]);
    for (const token of [...tokens, ...tokensOf([...ofProof, ...(ofLast ?? [])].join(" "))])
      if (isName(token) && !hosts.has(token)) this.#names.add(token).add(token.replace(/\/\d+$/, ""));
  }

  /** The terms that occur in a step, each with how much it says: a name most, a bare number least. */
  in({ facts, request, operation, sent, host }: Step): ReadonlyMap<string, number> {
    const found = new Map<string, number>();
    const asked = (operation ?? request)?.data;
    const texts = [
      asked === undefined ? "" : JSON.stringify([asked["key"], asked["value"]]).slice(0, PROOF_TEXT_MAX),
      ...(facts.length === 0 ? sent.map(({ content }) => content) : facts.map(({ head }) => head)),
    ];
    for (const token of tokensOf(texts.join(" "))) {
      if (this.#names.has(token)) found.set(token, 1);
      if (this.hosts.has(token)) found.set(token, 0.6);
    }
    for (const { label, details, isInput } of facts) {
      const inLabel = this.#once(label, () =>
        stemsOf(label).flatMap((stem) => (this.#stems.has(stem) ? [[stem, 0.7] as const] : [])),
      );
      for (const [term, weight] of [...inLabel, ...details.flatMap((detail) => this.#inDetail(detail))])
        found.set(term, Math.max(found.get(term) ?? 0, isInput ? weight / 2 : weight));
    }
    found.delete(host);
    return found;
  }

  names(detail: Detail): boolean {
    return this.#inDetail(detail).some(([, weight]) => weight >= 0.5);
  }

  #once(key: string, find: () => Found): Found {
    const found = this.#known.get(key) ?? find();
    this.#known.set(key, found);
    return found;
  }

  #inDetail(detail: Detail): Found {
    return this.#once(`${detail.name}\n${detail.value}\n${detail.before}`, () => this.#search(detail));
  }

  #search({ name, value, before }: Detail): Found {
    const found: [string, number][] = [];
    for (const token of tokensOf(`${name.replaceAll(".", " ")} ${value} ${before ?? ""}`)) {
      if (this.#names.has(token)) found.push([token, 1]);
      if (this.hosts.has(token)) found.push([token, 0.5]);
      if (token !== value && token.length > 1 && this.#numbers.has(token)) found.push([token, 0.4]);
    }
    if (this.#objected.has(`${name} ${value}`)) found.push([`same ${name}`, 0.45]);
    const stems = stemsOf(name);
    const words = this.#numbers.get(value);
    if (words !== undefined)
      found.push(words.some((word) => stems.includes(word)) ? [`${name} ${value}`, 1] : [value, 0.4]);
    for (const stem of stemsOf(value)) if (this.#stems.has(stem)) found.push([stem, 0.5]);
    if (before !== null) for (const stem of stems) if (this.#stems.has(stem)) found.push([stem, 0.5]);
    return found;
  }
}

function tokensOf(text: string): readonly string[] {
  return text.match(/\w+(?:[.#/-]\w+|(?<=\d|\/\w+):\d+)*/g) ?? [];
}

function isName(token: string): boolean {
  return /\d/.test(token) ? /\D/.test(token) : token.includes("/");
}

/** "handed-over" and "hand over" have the same stems. */
function stemsOf(text: string): readonly string[] {
  const words =
    text
      .replace(/([a-z])([A-Z])/g, "$1 $2")
      .toLowerCase()
      .match(/[a-z]{4,}/g) ?? [];
  return words
    .filter((word) => !COMMON.test(word))
    .map((word) => word.replace(/(?<=...)(ed|ing|es|er|s|e)$/, "").slice(0, STEM));
}
