/** Describes where each host stands at the end of a run that failed because something never happened. */
import { STATE } from "../../../sim/channel.ts";
import { partsOf } from "../../reruns/fields.ts";
import type { Recording } from "../../reruns/recording.ts";
import { changesText } from "../lines/state-lines.ts";
import { cut, listed, ms } from "../lines/words.ts";
import { detailText } from "../state/facts.ts";
import { groupedBy, inferSchemas } from "../state/schemas.ts";
import { type Step, stepsOf } from "../state/steps.ts";
import { tailUsOf } from "./loop.ts";

const HOSTS_MAX = 4;
const CLIENTS_MAX = 2;
const FIELDS_MAX = 8;
const FIELD_MAX = 100;
const CALL_MAX = 50;
const TYPES_MAX = 3;

/**
 * Returns sentences on what clients wait for and from whom, and on the final state of each of `nodes`. Nodes in the
 * same state share a sentence, as do clients that wait for the same hosts. The run counts up to the record `until`.
 * Without `hasState`, the sentence on a node says only whether it is down, and what it still sends.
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
  const stateOf = (node: string): string[] => {
    const exposed = recording.reports.findLast(({ at, host, kind }) => at <= until && host === node && kind === STATE);
    if (exposed === undefined) return reader.stateOf(node).map(detailText);
    const leaves = Object.entries(exposed.fields!).map(([leaf, after]) => ({ leaf, before: undefined, after }));
    return [...groupedBy(leaves, ({ leaf }) => partsOf(leaf)[0]!).values()].map((own) => changesText(own));
  };
  const standingOf = (node: string): string => {
    const own = ofHost.get(node) ?? [];
    // The steps show the changes of a large value, so only its name is listed here.
    const fields = (hasState ? stateOf(node) : []).map((text) =>
      text.length <= FIELD_MAX ? text : `${text.split(" ")[0]} …`,
    );
    return absenceOf(own) ?? [listed(fields, FIELDS_MAX), sendingOf(own, tailUs)].filter(Boolean).join("; ");
  };
  const groups = [...groupedBy(nodes, standingOf)].filter(([text]) => text !== "");
  const waits = [...ofHost.keys()].sort().flatMap((host) => waitOf(ofHost.get(host)!, tailUs) ?? []);
  const clients = [...groupedBy(waits, ({ whom }) => whom).values()].map(([first, ...others]) => {
    const likewise = others.length === 0 ? "" : ` (similarly ${listed(others.map(({ host }) => host))})`;
    return `${first!.host} has had no successful operation since it invoked ${first!.call}${first!.whom}${likewise}`;
  });
  return [
    ...clients.slice(0, CLIENTS_MAX),
    ...groups.slice(0, HOSTS_MAX).map(([text, hosts]) => `${listed(hosts)}: ${text}`),
  ];
}

/** Returns a remark on a node that has stopped sending some or all of its types of message, or else "". */
function sendingOf(own: readonly Step[], tailUs: number): string {
  const sent = own.flatMap(({ sent, timeUs }) => sent.map(({ type }) => ({ type, timeUs })));
  const lasting = new Set(sent.flatMap(({ type, timeUs }) => (timeUs >= tailUs ? type : [])));
  const last = sent.findLast(({ type }) => !lasting.has(type) && (lasting.size === 0 || !/^rpc |-reply$/.test(type)));
  if (last === undefined || lasting.has("data") || lasting.size > TYPES_MAX) return "";
  if (lasting.size === 0) return `has sent nothing since ${ms(last.timeUs)}`;
  return `last sent ${last.type} at ${ms(last.timeUs)}, and keeps sending only ${listed([...lasting])}`;
}

/** Describes a client's first call after its last success, and the hosts that owe the client a reply. */
function waitOf(own: readonly Step[], tailUs: number): { host: string; call: string; whom: string } | null {
  const done = own.findLastIndex(({ operation }) => operation?.action === "client.ok");
  const first = own.slice(done + 1).find(({ operation }) => operation?.action === "client.invoke")?.operation;
  if (!first) return null;
  const { f, key, value } = first.data;
  const call = cut([f, key, value === null ? "" : JSON.stringify(value)].filter(Boolean).join(" "), CALL_MAX);
  const sentUs = own.findLast(({ sent }) => sent.length > 0)?.timeUs ?? Infinity;
  const recent = own.filter(({ timeUs }) => timeUs >= Math.min(sentUs, tailUs));
  const asked = recent.flatMap(({ sent }) => sent.map(({ to }) => to)).sort();
  const heard = new Set(recent.map(({ received }) => received?.from));
  const silent = asked.filter((host) => !heard.has(host));
  const sends =
    sentUs < tailUs ? `last sent to ${listed(asked)} at ${ms(sentUs)}` : `keeps sending to ${listed(asked)}`;
  const owed =
    silent.length === 0 ? "" : `, and gets no reply${silent.length < asked.length ? ` from ${listed(silent)}` : ""}`;
  const whom = asked.length === 0 ? "" : `; it ${sends}${owed}`;
  return { host: first.host, call: `${call} at ${ms(first.timeUs)}`, whom };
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
