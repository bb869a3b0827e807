/** Describes where each host stands at the end of a run that failed because something never happened. */
import { STATE } from "../../../sim/channel.ts";
import type { Recording } from "../../reruns/recording.ts";
import { cut, listed, ms } from "../lines/words.ts";
import { type Detail, detailText } from "../state/facts.ts";
import { groupedBy, inferSchemas } from "../state/schemas.ts";
import { type Step, stepsOf } from "../state/steps.ts";
import { tailUsOf } from "./loop.ts";

const HOSTS_MAX = 4;
const CLIENTS_MAX = 2;
const FIELDS_MAX = 8;
const FIELD_MAX = 50;

/**
 * Returns sentences on what clients wait for and from whom, and on the final state of each of `nodes`. Nodes in the
 * same state share a sentence. The run counts up to the record `until`. Without `hasState`, a node gets a sentence only if it is down or silent.
 */
export function waitingLines(
  recording: Recording,
  until: number,
  nodes: readonly string[],
  hasState: boolean,
): readonly string[] {
  const { steps, reader } = stepsOf(recording, inferSchemas(recording.reports), until);
  const ofHost = groupedBy(steps, ({ host }) => host);
  const tailUs = tailUsOf(recording.outcome, until);
  const stateOf = (node: string): readonly Detail[] => {
    const exposed = recording.reports.findLast(
      ({ at, host, kind }) => at <= until && host === node && kind === STATE,
    )?.fields;
    return exposed
      ? Object.entries(exposed).map(([name, value]) => ({ name, value, before: null }))
      : reader.stateOf(node);
  };
  const standingOf = (node: string): string => {
    const own = ofHost.get(node) ?? [];
    // The steps show the changes of a large value, whose start would say nothing here.
    const fields = (hasState ? stateOf(node) : []).map(detailText).filter(({ length }) => length <= FIELD_MAX);
    const sentUs = own.findLast(({ sent }) => sent.length > 0)?.timeUs ?? Infinity;
    const parts = [listed(fields, FIELDS_MAX), sentUs < tailUs ? `has sent nothing since ${ms(sentUs)}` : ""];
    return absenceOf(own) ?? parts.filter(Boolean).join("; ");
  };
  const groups = [...groupedBy(nodes, standingOf)].filter(([text]) => text !== "");
  return [
    ...[...ofHost.values()]
      .flatMap((own) => awaitedBy(own, tailUs) ?? [])
      .sort()
      .slice(0, CLIENTS_MAX),
    ...groups.slice(0, HOSTS_MAX).map(([text, hosts]) => `${listed(hosts)}: ${text}`),
  ];
}

/** Returns a sentence on a client's first call after its last success, and on the hosts that owe it a reply. */
function awaitedBy(own: readonly Step[], tailUs: number): string | null {
  const done = own.findLastIndex(({ operation }) => operation?.action === "client.ok");
  const first = own.slice(done + 1).find(({ operation }) => operation?.action === "client.invoke")?.operation;
  if (!first) return null;
  const { f, key, value } = first.data;
  const call = cut([f, key, value === null ? "" : JSON.stringify(value)].filter(Boolean).join(" "), FIELD_MAX);
  const what = `has had no successful call since it invoked ${call} at ${ms(first.timeUs)}`;
  const sentUs = own.findLast(({ sent }) => sent.length > 0)?.timeUs ?? Infinity;
  const recent = own.filter(({ timeUs }) => timeUs >= Math.min(sentUs, tailUs));
  const asked = recent.flatMap(({ sent }) => sent.map(({ to }) => to)).sort();
  const heard = new Set(recent.map(({ received }) => received?.from));
  const silent = asked.filter((host) => !heard.has(host));
  const whom = sentUs < tailUs ? `last sent to ${listed(asked)} at ${ms(sentUs)}` : `keeps sending to ${listed(asked)}`;
  const owed =
    silent.length === 0 ? "" : `, and gets no reply${silent.length < asked.length ? ` from ${listed(silent)}` : ""}`;
  return `${first.host} ${what}${asked.length === 0 ? "" : `; it ${whom}${owed}`}`;
}

/** Returns a text if the node with these steps is down, paused or quarantined at the end of the run, or else null. */
function absenceOf(own: readonly Step[]): string | null {
  const changes = own.flatMap(({ facts, timeUs }) => facts.map((fact) => ({ ...fact, timeUs })));
  const last = changes.findLast(({ label }) => /^host\.(kill|power-loss|pause|resume|boot)$/.test(label));
  if (last !== undefined && !/boot|resume/.test(last.label)) return `${last.head} at ${ms(last.timeUs)}, and stays so`;
  return changes.some(({ label }) => label === "nemesis.quarantine")
    ? "is quarantined: nothing that it sends arrives"
    : null;
}
