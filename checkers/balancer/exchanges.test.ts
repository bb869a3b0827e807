import { expect, test } from "vitest";
import { ExchangeLog } from "./exchanges.ts";

/** An exchange begins at 1 s, and its upload ends short at 2 s. */
function lossesOf({ stallUs = 0, isServed = true, givesUp = false, faults = [] }) {
  const log = new ExchangeLog(500_000);
  const tell = (kind, record, timeUs = 1e6) => log.listens[`proxy.${kind}`](record, { host: "n1", timeUs });
  tell("exchange", { type: "begin", id: 7, from: "c1:1", stallUs });
  tell("socket", { type: "accept", client: 1, from: "c1:1" });
  if (isServed) tell("socket", { type: "connected", client: 1 });
  if (givesUp) tell("exchange", { type: "give-up", id: 7 });
  tell("exchange", { type: "short", id: 7, side: "backend", bytes: 3, dueBytes: 5 }, 2e6);
  return log.losses(faults);
}

test.each([
  {},
  { stallUs: 100_000 },
  { faults: [{ startUs: 0, endUs: 1 }] },
  { faults: [{ startUs: 3e6, endUs: 4e6 }] },
])("a short stream is a loss with %j", (run) =>
  expect(lossesOf(run)).toEqual([{ message: expect.stringContaining("3 of 5 bytes"), timeUs: 2e6 }]),
);

test.each([
  { stallUs: 400_000 },
  { isServed: false },
  { givesUp: true },
  { faults: [{ startUs: 1.5e6, endUs: 1.6e6 }] },
])("a short stream is excused with %j", (run) => expect(lossesOf(run)).toEqual([]));
