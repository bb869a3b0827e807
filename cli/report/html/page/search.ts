/**
 * Searches a run for the words that its page shows. A record is found by its action, its JSON, its description, and the
 * text of any step, operation, fault or request that selects it. Case and quotation marks are ignored.
 */
import { SLICE } from "../texts.ts";
import type { RunModel } from "./model.ts";
import { recordOf, stepsIn } from "./selection.ts";
import { faultLabel, operationLabel, wholeWordsOf } from "./words.ts";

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
    const isAction = model.page.actions.map((action) => action.toLowerCase().includes(wanted));
    const isFound = new Uint8Array(model.count);
    model.texts.search(query, (i) => {
      isFound[i] = 1;
    });
    this.#labels ??= labelsOf(model).map(([record, text]) => [record, plain(text)]);
    for (const [record, text] of this.#labels) if (record !== null && text.includes(wanted)) isFound[record] = 1;
    const found: number[] = [];
    for (let i = 0; i < model.count; i++)
      if (isFound[i] === 1 || isAction[model.action[i]!]! || this.#words[i]?.includes(wanted)) found.push(i);
    return Int32Array.from(found);
  }
}

function labelsOf(model: RunModel): (readonly [record: number | null, text: string])[] {
  const { operations, faults, service } = model.page;
  return [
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
