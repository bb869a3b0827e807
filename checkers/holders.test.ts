import { expect, test } from "vitest";
import { Random } from "../sim/random.ts";
import { checkHistory } from "./check.ts";
import type { HistoryEvent } from "./history.ts";
import { firstOverlap } from "./holders.ts";

/** Each step is "process f invoked completed [token]", with times in milliseconds. */
function check(steps: string, overlapMs: number): string {
  const events = steps
    .split("; ")
    .flatMap((step) => {
      const [process, f, start, end, token] = step.split(" ");
      const common = { process: Number(process), f: f! };
      return [
        { ...common, type: "invoke", timeUs: Number(start) * 1000, value: null },
        { ...common, type: "ok", timeUs: Number(end) * 1000, value: token === undefined ? null : Number(token) },
      ] as const;
    })
    .sort((x, y) => x.timeUs - y.timeUs)
    .map((event, index): HistoryEvent => ({ ...event, index }));
  const history = {
    format: "history-jsonl",
    events,
    operations: undefined,
    model: "lossy-lock",
    init: undefined,
  } as const;
  const verdict = checkHistory(history, { options: { "overlap-us": overlapMs * 1000 } });
  return verdict.kind === "invalid" ? verdict.evidence.lines[0]! : verdict.kind;
}

const LOST = "0 acquire 1 2; 1 acquire 900 901; 0 lost 950 951; 1 release 2000 2001";

test.each([
  ["a loss that is noticed in time", LOST, 49, /^valid/],
  ["one that is not", LOST, 48, /process 0 and process 1 held at the same time, for 49 ms/],
  [
    "a paused holder",
    "0 acquire 1 2; 0 paused 3 940; 1 acquire 100 101; 0 lost 950 951; 1 release 2000 2001",
    10,
    /^valid/,
  ],
  [
    "an old grant that arrives late",
    "0 acquire 1 500; 1 acquire 100 101; 0 release 505 506; 1 release 2000 2001",
    10,
    /^valid/,
  ],
  [
    "a holder that is never notified",
    "0 acquire 1 2; 1 acquire 100 101; 1 release 102 103; 0 release 900 901",
    10,
    /process 0 was not notified/,
  ],
  ["two leaders", "0 holds 1 1; 1 holds 5 5; 0 holds 90 90; 1 holds 95 95", 50, /at the same time/],
  ["a falling token", "0 acquire 1 2 7; 0 released 3 4; 1 acquire 5 6 6", 0, /token 6 .* had got 7/],
  ["a low token that arrives late", "0 acquire 1 9 6; 1 acquire 2 3 7; 1 release 4 5", 0, /^valid/],
])("%s", (_, steps, overlapMs, expected) => expect(check(steps, overlapMs)).toMatch(expected));

test("an overlap is found exactly if more than the permits hold throughout a longer time", () => {
  for (let seed = 0; seed < 500; seed++) {
    const random = new Random(`${seed}`, "holders");
    const interval = (lengthMax: number) => {
      const startUs = random.below(30);
      return { startUs, endUs: startUs + random.between(1, lengthMax) };
    };
    const periods = ["a", "b", "c", "d"].map((holder) => ({
      holder,
      ...interval(20),
      blind: [interval(6), interval(6)],
    }));
    const [overlapUs, permits] = [random.below(5), random.between(1, 2)];
    const holdersFrom = (us: number) =>
      periods.filter(
        ({ startUs, endUs, blind }) =>
          startUs <= us &&
          endUs > us + overlapUs &&
          blind.every((hole) => hole.endUs <= us || hole.startUs > us + overlapUs),
      );
    const isTooMany = Array.from({ length: 50 }, (_, us) => holdersFrom(us).length).some((count) => count > permits);
    const unresponsiveTimesOf = (name: string) => periods.find(({ holder }) => holder === name)!.blind;
    expect(firstOverlap(periods, { overlapUs, permits, unresponsiveTimesOf }) !== null, `seed ${seed}`).toBe(isTooMany);
  }
});
