/** Any order of changes of a roster, and of steps towards it. */
import fc from "fast-check";
import { expect, test } from "vitest";
import { decode, encode } from "../../kit/shape.ts";
import { changedConfiguration, configurationOf, finalConfiguration, membersOf } from "../configuration.ts";
import { firstRoster, hasLeft, nextRoster, ROSTER, stepsTowards } from "./roster.ts";

const action = fc.oneof(
  fc.record({ name: fc.constantFrom("n2", "n3", "n4"), ticket: fc.option(fc.integer({ min: 1 }), { freq: 2 }) }),
  fc.nat(),
);

test("the steps reach the roster, no host ever has two votes, and no id returns", () => {
  fc.assert(
    fc.property(fc.array(action, { maxLength: 30 }), (actions) => {
      let roster = firstRoster(["n1", "n2"]);
      let configuration = configurationOf([1, 2]);
      const left = new Set<number>();
      const names = new Map<number, string>();
      for (const next of [...actions, ...Array.from({ length: 40 }, () => 0)]) {
        const steps = stepsTowards(roster, configuration);
        if (typeof next !== "number") roster = nextRoster(roster, configuration, next.name, next.ticket);
        else if (steps.length > 0) {
          const change = { add: [], promote: [], remove: [], ...steps[next % steps.length] };
          configuration = finalConfiguration(changedConfiguration(configuration, change));
        }
        for (const { id, name } of roster.seats) names.set(id, name);
        for (const id of names.keys()) if (hasLeft(roster, configuration, id)) left.add(id);
        expect(membersOf(configuration).filter((id) => left.has(id))).toEqual([]);
        expect(new Set(configuration.voters.map((id) => names.get(id))).size).toBe(configuration.voters.length);
      }
      expect(decode(ROSTER, encode(ROSTER, roster))).toEqual(roster);
      expect(configuration).toEqual(configurationOf(roster.seats.filter((it) => !it.isLeaving).map(({ id }) => id)));
    }),
  );
});
