/** Finds the faults that may have interrupted a request. */
import type { TraceRecord } from "../../../sim/trace.ts";
import { type RecordOf, recordsOf } from "../../../sim/trace-records.ts";
import type { Exchange } from "./exchanges.ts";

/** A fault injected within this time after a request may have interrupted its processing. */
const NEAR_US = 1_000_000;
const CRASHES = ["kill", "stop", "power-loss", "upgrade"];

type Strike = RecordOf<"nemesis.strike">;

export type FaultWindow = { readonly strike: Strike; readonly endUs: number };

export function faultWindowsOf(trace: readonly TraceRecord[]): FaultWindow[] {
  const heals = recordsOf(trace, "nemesis.heal");
  return recordsOf(trace, "nemesis.strike")
    .filter(({ data }) => data.kind !== "clock-step")
    .map((strike) => ({
      strike,
      endUs: heals.find(({ data }) => data.fault === strike.data.fault)?.timeUs ?? Number.POSITIVE_INFINITY,
    }));
}

/**
 * Returns the first fault on the request's client or server just after it was sent, or else the last such fault that
 * was active then.
 */
export function nearestFault(windows: readonly FaultWindow[], { record, request }: Exchange): Strike | undefined {
  const { host, timeUs, data } = record;
  const isOutside = data.protocol === "http" && /^\S+ [^/]/.test(request);
  const own = windows.filter(
    ({ strike }) =>
      (isOutside && strike.data.kind.startsWith("http-")) ||
      strike.data.hosts?.some((name) => name === host || name === data.to),
  );
  const next = own.find(({ strike }) => strike.timeUs >= timeUs && strike.timeUs <= timeUs + NEAR_US);
  return (next ?? own.findLast(({ strike, endUs }) => strike.timeUs <= timeUs && timeUs <= endUs))?.strike;
}

/**
 * Returns the last crash of the request's server before the request, if any. The client may not have noticed yet that
 * its connection is gone.
 */
export function lastCrash(windows: readonly FaultWindow[], { record }: Exchange): Strike[] {
  const isOfServer = ({ data, timeUs }: Strike): boolean =>
    timeUs <= record.timeUs && CRASHES.includes(data.kind) && data.hosts?.includes(record.data.to) === true;
  return windows
    .map(({ strike }) => strike)
    .filter(isOfServer)
    .slice(-1);
}
