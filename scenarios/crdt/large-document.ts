/** The content with which the documents of `crdt-editors` start in runs with `startsLarge`. */
import { Random } from "../../sim/random.ts";
import { CrdtDocument } from "../../systems/crdt/index.ts";
import { recordOf, type Untyped } from "./editor-calls.ts";

/**
 * Returns the same save for the same seed. Its sets have even members, so that later edits fall between them. Its sizes
 * exceed the production limits above which the library caches and indexes a collection.
 */
export function largeSave(seed: number): Uint8Array {
  const random = new Random(String(seed), "large document");
  const document = new CrdtDocument(
    recordOf(() => 0),
    { random },
  );
  const fill = (count: number, add: (all: Untyped, i: number) => unknown): void =>
    document.update((all) => {
      for (const i of random.shuffle([...Array(count).keys()])) add(all, i);
    });
  fill(random.between(18, 80), ({ tags }, i) => tags.add(2 * i));
  fill(20, ({ groups }, i) => groups.at("a").add(2 * i));
  fill(18, ({ counts, groups, labels }, i) => [
    counts.at(`k${i}`).add(1),
    groups.at(`k${i}`).add(0),
    labels.at("a").at(`k${i}`).set(i),
  ]);
  fill(random.pick([3, 18]), ({ notes }, i) => notes.add(`k${i}`).text.push(`${i}`));
  fill(random.pick([3, 18]), ({ cards }) => cards.insert(random.between(0, cards.length)));
  fill(36, ({ title, code }, i) =>
    [title, code].map((text) => text.insert(random.between(0, text.length), `${i % 10}`)),
  );
  fill(4, ({ tags, title }, i) => [tags.delete(6 * i), title.delete(random.below(title.length))]);
  return document.save();
}
