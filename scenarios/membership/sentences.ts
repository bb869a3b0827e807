/** Turns membership's observations into sentences for the explanation of a failure. */
import { showCompactly } from "../../checkers/differences.ts";
import { probesOf } from "../../checkers/membership/objects.ts";
import type { BoundaryRecord, Datagram, Layer, News, Wires } from "../../checkers/membership/protocol/boundary.ts";
import type { ProtocolRecords } from "../../checkers/membership/protocol/monitor.ts";
import { idOf, without } from "../../checkers/membership/protocol/values.ts";
import type { DetectorRecord, KvClock, ViewRecord } from "../../checkers/membership/record.ts";
import type { Sentence, Sentences } from "../../run/definition/sentences.ts";

const FIELD_MAX = 90;

const LAYER_NAMES: { readonly [layer in Layer]: string } = {
  overlay: "",
  ping: "",
  swim: "",
  gm: "gossip ",
  multicast: "multicast ",
  entropy: "anti-entropy ",
  service: "",
};

const LOSSES = { ping: "it did not answer a ping", disconnect: "it disconnected", suspect: "it is dead" } as const;

export function membershipSentences(): Sentences<ProtocolRecords> & Sentences {
  const views = new Map<string, ViewRecord>();
  /** The sequence number of the first ping sent since the last accepted response, keyed by `host peer`. */
  const unanswered = new Map<string, number>();
  return {
    "membership.boundary": (record, host) => {
      const sentence = boundarySentence(record);
      const { name, data } = record.event;
      if (sentence === null || (name !== "sent" && name !== "received")) return sentence;
      if (data.layer !== "ping" && data.layer !== "swim") return sentence;
      const { kind, sequence } = data.message as Wires["ping" | "swim"];
      const probes = probesOf(host, data.peer);
      const key = `${host} ${data.peer}`;
      const isFirst = name === "sent" && kind === "ping" && !unanswered.has(key);
      if (isFirst) unanswered.set(key, sequence);
      const values = isFirst ? { [probes]: `no answer accepted after its ping ${sequence}` } : {};
      return { ...sentence, about: [probes, ...sentence.about], values };
    },
    "membership.view": (view, host) => {
      const last = views.get(host);
      const before = last?.incarnation === view.incarnation ? last : { active: [], passive: [] };
      views.set(host, view);
      const added = without(view.active, before.active);
      const dropped = without(before.active, view.active);
      const met = without(view.passive, before.passive);
      const forgotten = without(before.passive, view.passive);
      const clauses = Object.entries({
        "adds neighbour": added,
        "drops neighbour": dropped,
        "adds candidate": met,
        "removes candidate": forgotten,
      })
        .filter(([, names]) => names.length > 0)
        .map(([deed, names]) => `${deed} ${names.join(", ")}`);
      return {
        text: `${clauses.join("; ") || "has its views"} (neighbours: ${list(view.active)})`,
        about: [...added, ...dropped, ...[...met, ...forgotten].map((peer) => `overlay ${peer}`)],
        values: { neighbours: list(view.active), candidates: list(view.passive) },
      };
    },
    "membership.view-file": ({ step, names }) => ({
      text: `view file: ${step} (${list(names)})`,
      about: ["view file"],
    }),
    "membership.recommended": (peer) => ({ text: `picks the unreachable ${peer} to contact`, about: [peer] }),
    "membership.incarnation-refused": (number) => `cannot store its incarnation ${number}`,
    "membership.down": ({ peer, reason }) => ({ text: `gives up ${peer}: ${LOSSES[reason]}`, about: [peer, "swim"] }),
    "membership.detector": (record, host) => {
      if (record.kind !== "answered") return detectorSentence(record);
      const { peer, sequence } = record;
      const probes = probesOf(host, peer);
      unanswered.delete(`${host} ${peer}`);
      return {
        text: `accepts an answer of ${peer} to probe ${sequence}`,
        about: [probes, `ping ${peer}`, `swim ${peer}`],
        values: { [probes]: `ping ${sequence} was answered` },
      };
    },
    "membership.record": ({ about: node, epoch, clock, activeView }, host) => {
      const version = `epoch ${epoch}, clock ${clock}`;
      const value = activeView === undefined ? `trimmed at ${version}` : `${version}, neighbours ${list(activeView)}`;
      const verb = activeView === undefined ? "trims" : node === host ? "updates" : "accepts";
      const object = `record of ${node}`;
      return { text: `${verb} the ${object} (${value})`, about: [object, "gm"], values: { [object]: value } };
    },
    "membership.reach": reachSentence,
    "membership.kv-taken": ({ key, clock }) => ({
      text: `now has key ${key} at ${clockText(clock)} in memory`,
      about: [key],
      values: { [`version of ${key}`]: clockText(clock) },
    }),
    "membership.kv": ({ key, clock, value }) => {
      const stored = `${clockText(clock)}${value === undefined ? "" : ` = ${fieldText(value())}`}`;
      return { text: `has key ${key} on disk at ${stored}`, about: [key], values: { [`disk copy of ${key}`]: stored } };
    },
    "membership.kv-known": ({ peer, boot, entries }) => ({
      text: `notes that ${peer} (boot ${boot}) has ${fieldText(entries)}`,
      about: [`entropy ${peer}`, "entropy", ...entries.map(({ key }) => key)],
    }),
    "membership.multicast": ({ kind, id, topic }) => ({
      text: `${kind === "sent" ? "multicasts" : "delivers"} ${id} (topic ${topic})`,
      about: [id],
    }),
    "membership.acknowledged": ({ node, key, clock }) => ({
      text: `is told by ${node} that key ${key} is now at ${clockText(clock)}`,
      about: [key, node],
    }),
    "gm.epoch-lost": () => "learns that it had used a higher epoch before",
    "gm.epoch-damaged": () => "finds its epoch file damaged",
    "swim.incarnation-damaged": () => "finds its incarnation file damaged",
    "kv.peer-booted": () => ({ text: "notices that a peer has restarted", about: ["entropy"] }),
  };
}

export function reachSentence({ reachable }: { readonly reachable: readonly string[] }): Sentence {
  const nodes = list(reachable);
  return { text: `now reaches ${nodes}`, about: ["reachable nodes"], values: { "reachable nodes": nodes } };
}

function detectorSentence(record: Exclude<DetectorRecord, { kind: "answered" }>): Sentence {
  const { peer } = record;
  const status = `${record.kind === "own" ? "alive" : record.condition} in incarnation ${record.version}`;
  const verb = { own: "announces", heard: "accepts the news", concluded: "concludes" }[record.kind];
  return {
    text: `${verb} that ${peer} is ${status}`,
    about: [peer, "swim"],
    values: { [`status of ${peer}`]: status },
  };
}

function boundarySentence({ event }: BoundaryRecord): Sentence | null {
  switch (event.name) {
    case "received":
      return datagramSentence("gets", "from", event.data);
    case "sent":
      return datagramSentence("sends", "to", event.data);
    case "reachChanged":
      return { text: `notifies its program of the change ${fieldText(event.data)}`, about: ["reachable nodes"] };
    case "routed":
      return { text: `answers a query for the route from ${event.data.root} to ${event.data.node}`, about: ["routes"] };
    case "subscribed":
    case "unsubscribed":
    case "notified": {
      const { id, ...rest } = event.data;
      return { text: `has ${event.name} subscriber ${id} ${fieldText(rest)}`, about: [`subscriber ${id}`] };
    }
    default:
      return null;
  }
}

function datagramSentence(verb: string, direction: string, { layer, peer, message }: Datagram): Sentence {
  const {
    kind,
    type = kind,
    news,
    packet,
    names,
    payload: _,
    sentUs: __,
    ...rest
  } = message as { readonly [field: string]: unknown };
  const ids = [packet ?? [], names ?? []].flat().map((name) => idOf(name as Parameters<typeof idOf>[0]));
  const statuses = (news as News[] | undefined)?.map((each) => `${each.node} ${each.condition} in ${each.incarnation}`);
  const fields = Object.entries<unknown>({ ids, ...rest, news: statuses })
    .filter(([, value]) => value !== undefined && value !== false && value !== null && String(value) !== "")
    .map(([name, value]) => `${name} ${fieldText(value)}`);
  const subjects = [rest, ...([rest["keys"] ?? [], rest["records"] ?? []].flat() as (typeof rest)[])].flatMap(
    ({ key, node, target }) => [
      ...(key === undefined ? [] : [String(key)]),
      ...((node ?? target) === undefined ? [] : [layer === "gm" ? `record of ${node}` : `${layer} ${node ?? target}`]),
    ],
  );
  return {
    text: `${verb} ${LAYER_NAMES[layer]}${type} ${direction} ${peer}${fields.length === 0 ? "" : ` (${fields.join(", ")})`}`,
    about: [`${layer} ${peer}`, layer, ...ids, ...subjects],
  };
}

function fieldText(value: unknown): string {
  return showCompactly(value, Infinity)
    .replaceAll('"', "")
    .replace(/\w+: \{\},? ?/g, "")
    .replace(new RegExp(`^(.{${FIELD_MAX}}).+`), "$1…");
}

function clockText(clock: KvClock): string {
  return showCompactly(clock);
}

function list(names: readonly string[]): string {
  return names.join(" ") || "none";
}
