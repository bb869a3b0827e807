/** The faults that may have interrupted a request. */
import type { TraceRecord } from "../../sim/trace.ts";
import type { Exchange } from "./exchanges.ts";

/** A fault this soon after a request may have cut its work short. */
const NEAR_US = 1_000_000;
const CRASHES = ["kill", "stop", "power-loss", "upgrade"];

export type FaultWindow = { readonly strike: TraceRecord; readonly endUs: number };

export function faultWindowsOf(trace: readonly TraceRecord[]): FaultWindow[] {
  const heals = trace.filter(({ action }) => action === "nemesis.heal");
  return trace
    .filter(({ action, data }) => action === "nemesis.strike" && data!["kind"] !== "clock-step")
    .map((strike) => ({
      strike,
      endUs: heals.find(({ data }) => data!["fault"] === strike.data!["fault"])?.timeUs ?? Number.POSITIVE_INFINITY,
    }));
}

/** The first fault on either end just after a request, or else the last one that was in force when it was sent. */
export function nearestFault(windows: readonly FaultWindow[], { record, request }: Exchange): TraceRecord | undefined {
  const { host, timeUs, data } = record;
  const isOutside = data!["protocol"] === "http" && /^\S+ [^/]/.test(request);
  const own = windows.filter(
    ({ strike }) =>
      (isOutside && String(strike.data!["kind"]).startsWith("http-")) ||
      [strike.data!["hosts"]].flat().some((name) => name === host || name === data!["to"]),
  );
  const next = own.find(({ strike }) => strike.timeUs >= timeUs && strike.timeUs <= timeUs + NEAR_US);
  return (next ?? own.findLast(({ strike, endUs }) => strike.timeUs <= timeUs && timeUs <= endUs))?.strike;
}

/** The last crash of a request's server before it: a client may not know yet that its connection is gone. */
export function lastCrash(windows: readonly FaultWindow[], { record }: Exchange): TraceRecord[] {
  const isOfServer = ({ data, timeUs }: TraceRecord): boolean =>
    timeUs <= record.timeUs &&
    CRASHES.includes(String(data!["kind"])) &&
    [data!["hosts"]].flat().includes(record.data!["to"]);
  return windows
    .map(({ strike }) => strike)
    .filter(isOfServer)
    .slice(-1);
}
