/**
 * Searches a run for the words that its page shows. A record is found by its action, its JSON, its description, its time or
 * event number, and the text of any finding, step, operation, fault, role or request that refers to it. Case and quotation marks are ignored.
 */
import { SLICE } from "../texts.ts";
import type { RunModel } from "./model.ts";
import { failureOf, recordAt, recordOf, stepsIn } from "./selection.ts";
import { faultLabel, operationLabel, wholeWordsOf } from "./words.ts";

/** The nouns by which the page and the manual refer to records whose descriptions have only a verb. */
const NOUNS: { readonly [action: string]: string } = {
  "net.drop": "lost messages, dropped messages",
  "net.late": "delayed messages, late messages",
  "host.kill": "crashed, crashes",
  "host.power-loss": "crashed, crashes, power loss",
  "nemesis.strike": "faults",
};

export class Search {
  readonly #model: RunModel;
  /**
   * The searchable text of each record that is indexed so far, normalized by `plain`. `extend` adds further records.
   */
  readonly #words: string[] = [];
  #labels: readonly (readonly [record: number | null, text: string])[] | null = null;

  constructor(model: RunModel) {
    this.#model = model;
  }

  get isComplete(): boolean {
    return this.#words.length === this.#model.count;
  }

  /**
   * Indexes the next batch of records. Returns false if there is none, or if its data is not unpacked yet. Indexing all
   * records of a long run at once would freeze the page.
   */
  extend(): boolean {
    const model = this.#model;
    const from = this.#words.length;
    if (this.isComplete || !model.texts.has(from)) return false;
    for (let i = from; i < Math.min(from + SLICE, model.count); i++)
      this.#words.push(plain(`${model.hostOf(i)} ${wholeWordsOf(model, i)}`));
    return true;
  }

  /** Returns the indexes of the matching records, in order. */
  find(query: string): Int32Array {
    const model = this.#model;
    const wanted = plain(query).trim() || query;
    const isAction = model.page.actions.map((action) => plain(`${action} ${NOUNS[action] ?? ""}`).includes(wanted));
    const event = Number(/^(?:#|event |entry )(\d+)$/.exec(wanted)?.[1]);
    const isTime = /^\d+(\.\d| ms)/.test(wanted);
    const isAt = (i: number): boolean =>
      model.event[i] === event ||
      (isTime &&
        [
          model.timeText(model.timeUs[i]!),
          (model.timeUs[i]! / 1000).toFixed(3),
          `${Math.floor(model.timeUs[i]! / 1000)} ms`,
        ].some((text) => text.startsWith(wanted)));
    const isFound = new Uint8Array(model.count);
    model.texts.search(query, (i) => {
      isFound[i] = 1;
    });
    this.#labels ??= labelsOf(model).map(([record, text]) => [record, plain(text)]);
    for (const [record, text] of this.#labels) if (record !== null && text.includes(wanted)) isFound[record] = 1;
    const found: number[] = [];
    for (let i = 0; i < model.count; i++)
      if (isFound[i] === 1 || isAction[model.action[i]!]! || this.#words[i]?.includes(wanted) || isAt(i)) found.push(i);
    return Int32Array.from(found);
  }
}

function labelsOf(model: RunModel): (readonly [record: number | null, text: string])[] {
  const { operations, faults, service, properties, explanation, comparison, roles, away, messageFaults } = model.page;
  const failure = failureOf(model);
  return [
    ...properties.map(
      ({ name, verdict, reason }) => [verdict === "invalid" ? failure : null, `${name} ${reason} violation`] as const,
    ),
    ...(explanation?.lines ?? []).map(({ text, step }) => [step === null ? failure : null, text] as const),
    ...(comparison === null
      ? []
      : [[model.firstOf(comparison.event), `passing run diverges without ${comparison.without}`] as const]),
    ...[...model.lost].map((record) => [record, messageFaults?.includes("lost") ? messageFaults : ""] as const),
    ...[...roles, ...away].map((span) => [recordAt(model, span), span.role] as const),
    ...stepsIn(model).map(({ record, text, mark }) => [record, `${text} ${mark}`] as const),
    ...operations.map((_, i) => [recordOf(model, i), operationLabel(model, i)] as const),
    ...faults.map((fault) => [fault.record, `${faultLabel(model, fault)} ${fault.details}`] as const),
    ...(service?.activity ?? []).map(
      ({ record, text, code, response }) => [record, [code, text, response].join(" ")] as const,
    ),
  ];
}

function plain(text: string): string {
  return text.toLowerCase().replaceAll('"', "");
}
