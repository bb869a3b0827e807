import { expect, test } from "vitest";
import type { TraceRecord } from "../../sim/trace.ts";
import { causalTrace, recordsBefore } from "./causes.ts";

const record = (event: number, host: string, action: string, data: object, cause = 0): TraceRecord =>
  ({ event, timeUs: event * 1000, host, action, data, cause }) as TraceRecord;

const send = (event: number, from: string, to: string, type: string, cause = 0) =>
  record(event, from, "net.send", { to, type, ordinal: event }, cause);
const deliver = (event: number, to: string, from: string, type: string, cause: number) =>
  record(event, to, "net.deliver", { from, type, ordinal: cause }, cause);

test("a chain begins where a node acted by itself, whatever set its timer", () => {
  const trace = [
    record(1, "n1", "host.boot", { incarnation: 1 }),
    send(5, "n1", "n2", "vote", 1),
    deliver(6, "n2", "n1", "vote", 5),
    send(6, "n2", "n1", "vote-reply", 5),
  ];
  expect(recordsBefore(causalTrace(trace), 3)).toEqual([3, 2, 1]);
});
