/** A system that recovers after the deadline is told from one that does not. */
import { expect, test } from "vitest";
import { signaturesOf } from "../campaign/failures/signature.ts";
import { execute } from "../run/execute.ts";
import type { RunOutcome } from "../run/result.ts";
import type { Scenario } from "../run/scenario.ts";
import type { Host } from "../sim/host.ts";
import { counter, queue, replicas } from "./index.ts";

const SECOND = 1_000_000;
const INPUT = { seed: "1", plan: { format: 1, faults: [] } };

type Options = { readonly withinUs?: number; readonly limits?: { readonly overtimeUs: number } };

/** Systems that need `delayUs` for each job or edit, or for their start. */
const SLOW: { readonly [workload: string]: (delayUs: number, options?: Options) => Scenario } = {
  queue: (delayUs, options) => {
    const participant = ({ timers }: Host) => {
      let handle = async (_: string): Promise<void> => {};
      return {
        enqueue: (job: string) => timers.after(delayUs, () => void handle(job)),
        work: (given: typeof handle) => (handle = given),
      };
    };
    return queue({ participant, participants: 1, ...options });
  },
  replicas: (delayUs, options) => {
    const participant = ({ timers }: Host) => {
      const items: string[] = [];
      return { edit: (item: string) => timers.after(delayUs, () => void items.push(item)), read: () => items };
    };
    return replicas({ participant, participants: 1, ...options });
  },
  counter: (delayUs, options) => {
    const participant = ({ timers }: Host) => {
      let sum = 0;
      return { start: () => timers.sleep(delayUs), add: (amount: number) => (sum += amount), read: () => sum };
    };
    return counter({ participant, participants: 1, settings: { chaosUs: CHAOS }, ...options });
  },
};
const CHAOS = { kind: "choice", of: [5 * SECOND], about: "short" } as const;

function evidenceOf({ verdicts }: RunOutcome) {
  return verdicts.flatMap(({ verdict }) => (verdict.kind === "invalid" ? verdict.evidence : []))[0]!;
}

test.each(Object.entries(SLOW))("a late %s fails, and passes with the deadline that it is told", async (_, slow) => {
  const late = await execute(slow(180 * SECOND), INPUT);
  expect(late.result.verdict).toBe("failed");
  expect(evidenceOf(late).kinds).toEqual(["recovered after the deadline"]);
  const { reason } = late.result.properties.find(({ verdict }) => verdict === "invalid")!;
  const [, advised] = /^It recovered after 1[78]\d s.* withinUs: ([\d_]+) would pass/.exec(reason)!;
  expect(reason).not.toContain("stuck or lost");
  const withinUs = Number(advised!.replaceAll("_", ""));
  expect(withinUs).toBeLessThan(220 * SECOND);
  expect((await execute(slow(180 * SECOND, { withinUs }), INPUT)).result.verdict).toBe("held");
});

test.each(Object.entries(SLOW))("a %s that does not recover says how long it was given", async (_, slow) => {
  const { lines, kinds = [] } = evidenceOf(await execute(slow(2_000 * SECOND), INPUT));
  expect(lines[1]).toMatch(/^It had not recovered after 600 s[.:]/);
  expect(kinds).not.toContain("recovered after the deadline");
});

test.each(Object.entries(SLOW))("overtime changes neither the run of a %s nor its signature", async (_, slow) => {
  const factsOf = async (options: Options) => {
    const outcome = await execute(slow(180 * SECOND, options), INPUT, { isTracing: true });
    return { ...outcome, result: { ...outcome.result, properties: [] }, verdicts: signaturesOf(outcome) };
  };
  expect(await factsOf({})).toEqual(await factsOf({ limits: { overtimeUs: 0 } }));
});

test("a loss after a late recovery is not called late", async () => {
  const participant = ({ timers }: Host) => {
    const items: string[] = [];
    const edit = (item: string) => timers.after(180 * SECOND, () => void (item.startsWith("last") || items.push(item)));
    return { edit, read: () => items };
  };
  const { kinds, lines } = evidenceOf(await execute(replicas({ participant, participants: 1 }), INPUT));
  expect(kinds).toEqual(["an item is on no replica"]);
  expect(lines[1]).toContain('had not recovered after 600 s: "last1" is on no replica');
});

test("the differences of a failure still follow its first line", async () => {
  const participant = ({ name }: Host) => ({ edit: () => "refused", read: () => [], state: () => name });
  const { lines, differences } = evidenceOf(await execute(replicas({ participant }), INPUT));
  expect(lines.slice(1)).toEqual([differences![0]!.text, "It had not recovered after 600 s."]);
});

test("the overtime of a busy system ends at its limit on events", async () => {
  const participant = ({ timers }: Host) => {
    const tick = (): void => void timers.after(10_000, tick);
    return { enqueue: () => {}, work: tick };
  };
  const { lines } = evidenceOf(await execute(queue({ participant, participants: 1 }), INPUT));
  expect(lines[1]).toMatch(/^It had not recovered after [34]\d\d s, when the limit on events after a missed deadline/);
});
