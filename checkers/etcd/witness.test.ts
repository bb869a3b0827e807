import { expect, test } from "vitest";
import { checkOrder } from "./order.ts";
import { RevisionLog } from "./revision-log.ts";
import { shortStory, type Story } from "./story.fixture.ts";
import { checkWitness } from "./witness.ts";

function objections({ evidence, changes }: Story): readonly string[] {
  const byClients = checkOrder(evidence);
  expect(byClients.violations).toEqual([]);
  return checkWitness(evidence, byClients, new RevisionLog(changes)).map(({ message }) => message);
}

test("the log confirms right answers, watched or not", () => {
  const story = shortStory();
  expect(objections(story)).toEqual([]);
  story.watched(3, 1);
  expect(objections(story)).toEqual([]);
});

test("the log refutes an answer that no watch could judge", () => {
  const story = shortStory();
  story.answered(2, "kv/range", { key: "k1" }, 5, {});
  expect(objections(story)).toEqual([expect.stringContaining("at revision 5 the response should be")]);
});

test("a revision on which all clients agree has to be in the log", () => {
  const story = shortStory();
  story.watched(3, 1);
  story.changes.delete(5);
  expect(objections(story)).toEqual(["the changes that watches received for revision 5 differ from those in the log"]);
});
