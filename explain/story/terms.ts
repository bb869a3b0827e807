/** What a violation is about: the hosts, names, numbers and words in its text and its proof. */
import type { Evidence } from "../../checkers/verdict.ts";
import type { Detail } from "./facts.ts";
import type { Step } from "./steps.ts";

/** Words of every violation, which tell no step from another. */
const COMMON =
  /^(after|although|because|before|between|could|does|fails?|faults?|from|have|holds?|into|must|neve|only|prop|same|should|since|still|than|that|their|then|there|they|this|though|viol|were|when|where|which|while|with|would)/;
const STEM = 5;
const PROOF_TEXT_MAX = 200;

export class Terms {
  /** The hosts that it names. */
  readonly hosts: ReadonlySet<string>;
  /** Keys, values and ids: whatever has a letter and a digit. */
  readonly #names: Set<string> = new Set();
  /** Each number, with the stems of the words before it. */
  readonly #numbers: Map<string, string[]> = new Map();
  readonly #stems: Set<string> = new Set();
  /** Details recur thousands of times in a long run. */
  readonly #known: Map<string, boolean> = new Map();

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
    const ofProof = proof.map(({ key, input, output }) =>
      JSON.stringify([key, input, output]).slice(0, PROOF_TEXT_MAX),
    );
    const ofLast = last?.facts.slice(-1).flatMap(({ head, details }) => [head, ...details.map(({ value }) => value)]);
    for (const token of [...tokens, ...tokensOf([...ofProof, ...(ofLast ?? [])].join(" "))])
      if (isName(token) && !hosts.has(token)) this.#names.add(token).add(token.replace(/\/\d+$/, ""));
  }

  names({ name, value, before }: Detail): boolean {
    const key = `${name.replaceAll(".", " ")} ${value} ${before ?? ""}`;
    const isNamed =
      this.#known.get(key) ??
      (tokensOf(key).some((token) => this.#names.has(token) || this.hosts.has(token)) ||
        stemsOf(name).some((stem) => this.#numbers.get(value)?.includes(stem)) ||
        stemsOf(before === null ? value : `${value} ${name}`).some((stem) => this.#stems.has(stem)));
    this.#known.set(key, isNamed);
    return isNamed;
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
