import { expect, test } from "vitest";
import { Random } from "../../sim/random.ts";
import { isFenced, hasNoElectableMember } from "./quorum.ts";
import type { Role, TaskState } from "./state.ts";

function tasksOf(...specs: readonly (readonly [Role, boolean])[]): TaskState[] {
  const place = { agent: "a", session: 1, generation: 1, source: null };
  return specs.map(([role, hasEnded], i) => ({ ...place, number: i + 1, id: `${i + 1}`, role, hasEnded }));
}

test("a cluster is fenced exactly if no outcome of the changes in doubt has a running majority", () => {
  const random = new Random("fenced", "test");
  const roles: Role[] = ["voter", "voter", "voter", "promoting", "leaving", "learner", "retired"];
  for (let i = 0; i < 500; i++) {
    const tasks = tasksOf(
      ...Array.from({ length: random.between(1, 6) }, () => [random.pick(roles), random.chance(500_000)] as const),
    );
    const hasQuorum = Array.from({ length: 64 }, (_, outcome) => {
      const voters = tasks.filter(
        ({ role }, place) => role === "voter" || (["promoting", "leaving"].includes(role) && (outcome >> place) & 1),
      );
      return 2 * voters.filter(({ hasEnded }) => !hasEnded).length > voters.length;
    });
    expect(isFenced(tasks), JSON.stringify(tasks)).toBe(!hasQuorum.includes(true));
  }
});

const says = (voters: string | null, index?: number) => ({
  hasLeader: false,
  voters: voters === null ? null : [...voters],
  ...(index === undefined ? {} : { position: { term: 1, index } }),
});

// Task 1 is a voter, task 2 was one and has ended, and task 3 may have been promoted.
test.each([
  ["the promotion has not happened", says("12"), says("12"), true],
  ["the learner has an old list", says("12"), says("1"), true],
  ["both know the promotion", says("123"), says("123"), false],
  ["the one with the longer log knows it", says("12", 5), says("123", 6), false],
  ["the one that knows it would get no vote", says("12", 7), says("123", 6), true],
  ["a member does not answer", says("12"), null, false],
  ["a member cannot tell", says(null), says("12"), false],
])("whether the quorum is lost when %s", (_case, first, third, isLost) => {
  const tasks = tasksOf(["voter", false], ["voter", true], ["promoting", false]);
  expect(
    hasNoElectableMember(
      tasks,
      new Map([
        [1, first],
        [3, third],
      ]),
    ),
  ).toBe(isLost);
});
