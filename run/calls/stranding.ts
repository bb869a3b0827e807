/** For a run that has failed `calls-return`: the fault that most likely stranded its oldest call. */
import { breaksSomething } from "../../nemesis/kinds/registry.ts";
import type { FaultWindow } from "../result.ts";
import { milliseconds } from "../stuck/stuck.ts";
import { CALLS_RETURN } from "./accounting.ts";
import type { CallLog } from "./call-log.ts";

/** These break nothing themselves, but can make a program give a connection up. */
const STALLING_KINDS: readonly string[] = ["partition", "pause", "hold"];

export function strandingNotes(calls: CallLog): string[] {
  const { context, eventually, nemesis } = calls.run;
  const [oldest] = eventually.get(CALLS_RETURN)?.kind === "invalid" ? calls.open() : [];
  if (oldest === undefined) return [];
  const { startUs, boot } = oldest;
  const isOtherClient = (host: string): boolean => host !== boot.host && !context.nodes.includes(host);
  const faults = nemesis
    .windows({ isEffective: true })
    .filter(({ hosts = [] }) => hosts.length === 0 || !hosts.every(isOtherClient))
    .sort((x, y) => x.startUs - y.startUs);
  // A call that was already overdue when a fault began was stranded by an earlier one.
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
