/** Records the updates of a run, and builds the sentences about them for a failure's explanation. */
import { type Contents, describeContents, nameOf, namesOf } from "../../checkers/crdt/contents.ts";
import type { UpdateRecord } from "../../checkers/crdt/record.ts";
import type { Sentence } from "../../run/definition/sentences.ts";
import { abridged } from "./states.ts";
import { callText, seenText } from "./words.ts";

/**
 * The description of one update. `words` says what it does, and `subjects` lists the keys, members, elements and tree
 * nodes that those words mention.
 */
type Update = { readonly words: string; readonly subjects: readonly string[]; readonly sentence: Sentence };

/** The sentence for a recent step of a host. `names` has the ids of the updates that the step involved. */
type Recent = { readonly sentence: Sentence; readonly names: readonly string[]; readonly isRoutine: boolean };

/** Maximum number of updates whose calls one sentence describes in words. With more, it lists only their ids. */
const SPELLED_MAX = 2;
const RECENT_MAX = 10;
const NOTATION =
  "n1#2/3 is the third update that n1 made in its second boot, and n1#2/1-3 are the first three. " +
  "In a state, n1#2:3 is the third id (dot) of that boot, and {n1#2: 3} is a counter for it.";

export class Updates {
  readonly records: UpdateRecord[] = [];
  readonly #byName: Map<string, Update> = new Map();
  /** The recent steps of each host, newest first. */
  readonly #recent: Map<string, readonly Recent[]> = new Map();
  /** The name of the CRDT type under test, for the explanation's legend. */
  type = "";
  /**
   * True once the first update or restart has happened. Earlier steps are only start-up traffic, so they are not kept
   * as causes.
   */
  hasBegun = false;

  add(record: UpdateRecord, remark: string): Sentence {
    const name = nameOf(record.id);
    const words = callText(record.call, record.told);
    const subjects = subjectsIn(words);
    this.hasBegun = true;
    const text = `makes ${name}: ${words}, ${seenText(record)}${remark}`;
    const sentence = this.step(record.replica, text, [name], { about: [...subjects, "updates"] });
    this.records.push(record);
    this.#byName.set(name, { words, subjects, sentence });
    return sentence;
  }

  /**
   * Builds the sentence for a step of `host`. Its causes are `more.causes`, the host's recent steps, and the updates
   * involved in them. The list of recent steps keeps only the latest routine step, and only the first of several
   * identical ones.
   */
  step(
    host: string,
    text: string,
    names: readonly string[],
    more: Partial<Sentence> = {},
    isRoutine = false,
  ): Sentence {
    if (!this.hasBegun) return this.say(text, [], { about: ["start-up"], causes: [] });
    const recent = this.#recent.get(host) ?? [];
    const involved = [...new Set([...names, ...recent.flatMap((each) => each.names)])].slice(0, SPELLED_MAX + 1);
    const causes = [...(more.causes ?? []), ...this.sentencesOf(involved), ...recent.map((each) => each.sentence)];
    const sentence = this.say(text, names, { ...more, causes });
    const kept = recent.filter((each) => !(isRoutine && each.isRoutine)).slice(0, RECENT_MAX - 1);
    if (kept.every((each) => each.sentence.text !== sentence.text))
      this.#recent.set(host, [{ sentence, names: names.slice(0, SPELLED_MAX), isRoutine }, ...kept]);
    return sentence;
  }

  /**
   * Builds a sentence that is tagged with the given update ids, their subjects and `more.about`, so that an explanation
   * can find it by any of them.
   */
  say(text: string, names: readonly string[], more: Partial<Sentence> = {}): Sentence {
    const subjects = names.flatMap((name) => this.subjectsOf(name));
    return {
      ...more,
      text: abridged(text),
      about: [...names.slice(0, 1), ...(more.about ?? []), ...subjects, ...names],
      legend: `The CRDT is ${this.type}. ${NOTATION}`,
    };
  }

  sentencesOf(names: readonly string[]): readonly Sentence[] {
    return names.flatMap((name) => this.#byName.get(name)?.sentence ?? []);
  }

  subjectsOf(name: string): readonly string[] {
    return this.#byName.get(name)?.subjects ?? [];
  }

  /** Formats a set of updates, followed by their calls if there are few, as in "n1#1/2 (add m2)". */
  spelled(contents: Contents): string {
    const words = namesOf(contents).map((name) => this.#byName.get(name)?.words ?? "which no replica made");
    return `${describeContents(contents)}${words.length > SPELLED_MAX ? "" : ` (${words.reverse().join("; ")})`}`;
  }
}

/**
 * Extracts the keys, members, elements, tree nodes and update ids from a text. They are the words that contain a digit,
 * except times, amounts and labels.
 */
export function subjectsIn(text: string): readonly string[] {
  return text.replace(/ (at time|by|decrement|label) \S+/g, "").match(/[\w#|/]*\d[\w#|/]*/g) ?? [];
}

/**
 * Returns the updates that are in `now` but not in `before`. In both sets, each actor's updates must be one interval
 * that starts at 1.
 */
export function added(now: Contents, before: Contents = new Map()): Contents {
  const ranges = [...now].map(([actor, [, last]]) => [actor, [(before.get(actor)?.[1] ?? 0) + 1, last!]] as const);
  return new Map(ranges.filter(([, [first, last]]) => first <= last));
}
