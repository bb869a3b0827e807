import { expect, test } from "vitest";
import { MemberLists } from "./member-lists.ts";

const added = { ID: "6", name: "", isLearner: true };
const voter = { ID: "6", name: "n1", isLearner: false };

test.each([
  [true, [[added], [], [added], [voter], []], []],
  [false, [[added], []], ["member 6 is missing, though no client removed it"]],
  [false, [[voter], [added]], ["member 6 was a voter, but is a learner again"]],
  [true, [[voter], [], [voter]], ["member 6 was removed, but is listed again"]],
])("a removal asked for: %s; lists %j", (isRemoved, answers, objections) => {
  const lists = new MemberLists();
  if (isRemoved) lists.removing("6");
  expect(answers.flatMap((members) => lists.check(members) ?? [])).toEqual(objections);
});
