/** For a run that has failed `calls-return`, names the fault that most likely caused its oldest open call to hang. */
import { breaksSomething } from "../../nemesis/kinds/registry.ts";
import type { FaultWindow } from "../result.ts";
import { milliseconds } from "../stuck/stuck.ts";
import { CALLS_RETURN } from "./accounting.ts";
import type { CallLog } from "./call-log.ts";

/** The fault kinds that only delay work. They break no connection, but can make a program abandon one. */
const STALLING_KINDS: readonly string[] = ["partition", "pause", "pause-child", "hold"];

export function hangCauseNotes(calls: CallLog): string[] {
  const { context, eventually, nemesis } = calls.run;
  const [oldest] = eventually.get(CALLS_RETURN)?.kind === "invalid" ? calls.open() : [];
  if (oldest === undefined) return [];
  const { startUs, boot } = oldest;
  const isOtherClient = (host: string): boolean => host !== boot.host && !context.nodes.includes(host);
  const faults = nemesis
    .windows({ isEffective: true })
    .filter(({ hosts = [] }) => hosts.length === 0 || !hosts.every(isOtherClient))
    .sort((x, y) => x.startUs - y.startUs);
  // Ignore a fault that began when the call was already overdue: an earlier fault must have caused the hang.
  const nearest = (all: readonly FaultWindow[]): FaultWindow | undefined =>
    all.find((each) => each.endUs >= startUs && each.startUs <= startUs + boot.rules.timeoutUs) ??
    all.findLast(({ endUs }) => endUs < startUs);
  const breaking = faults.filter(({ kind }) => breaksSomething(kind));
  const hasPeers = context.nodes.some((host) => host !== boot.host);
  const stalling = faults.filter(({ kind }) => hasPeers && STALLING_KINDS.includes(kind));
  const fault = nearest(breaking) ?? nearest(stalling) ?? breaking[0];
  if (fault === undefined) return [];
  const when = fault.endUs < startUs ? `began ${milliseconds(startUs - fault.endUs)} after` : "was open during";
  return [`the call ${when} the ${fault.kind} at ${milliseconds(fault.startUs)}, and no connection is half open.`];
}
