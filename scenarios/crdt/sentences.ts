/** The observations of CRDT replicas in explanations. An update is named by its actor and number: "n1#1/3". */
import { type Contents, describeContents, nameOf, namesOf, parseContents } from "../../checkers/crdt/contents.ts";
import type { Header, Step } from "../../checkers/crdt/protocol/step.ts";
import { showCompactly } from "../../checkers/differences.ts";
import type { PlainJson } from "../../checkers/history.ts";
import type { Sentence, Sentences } from "../../run/sentences.ts";
import type { Backend } from "../../systems/crdt-store/backend.ts";
import type { StoreCall } from "../../systems/crdt-store/kind.ts";
import { contentsOf, contentsOfCounts } from "./history.ts";
import type { CrdtRecords } from "./records.ts";
import { plainState, stateIn } from "./states.ts";

const VALUE_MAX = 110;

export function crdtSentences(): Sentences<CrdtRecords> & Sentences {
  const stores = new Map<string, Backend>();
  /** By host and key: the updates in memory and on disk, as last observed. */
  const known = new Map<string, { readonly seen: Contents; readonly durable: Contents }>();
  /** The key and the members that each update's call names. */
  const subjects = new Map<string, readonly string[]>();
  const aboutAll = (updates: readonly string[]): string[] => [
    ...updates.slice(0, 1),
    ...updates.flatMap((name) => subjects.get(name) ?? []),
    ...updates,
  ];
  /** The value of the object with this key, or of the only one. */
  const shownBy = (host: string, key: string): string => {
    const value = stores.get(host)?.show();
    return showCompactly(key === "" ? value : new Map(value as [string, unknown][]).get(key), VALUE_MAX);
  };
  return {
    "crdt-tap": (record, host) => {
      if ("step" in record) return stepSentence(record.step);
      stores.set(host, record.probe as Backend);
      return null;
    },
    "crdt-store": (record, host) => {
      if (record.kind === "acknowledged") {
        const name = nameOf({ actor: record.id.actor, counter: record.id.sequence });
        return { text: `acknowledges ${name} to its client`, about: [name] };
      }
      const held = describeContents(contentsOf(record.held));
      if (record.kind === "boot" || record.kind === "read") {
        const value = shownBy(host, "");
        if (record.kind === "read") return { text: `returns ${value} to a read, holding ${held}`, about: ["value"] };
        return {
          text: `starts with ${held}, and shows ${value}`,
          about: held === "no updates" ? ["start"] : [],
          // Objects by key get their values when they change.
          ...(stores.get(host)?.keyed === undefined && { values: { value, updates: held } }),
        };
      }
      const context =
        record.observed === null
          ? ""
          : `, on a read of ${describeContents(parseContents(record.observed as PlainJson))}`;
      const call = `${callText(record.call)} (holding ${held}${context})`;
      if (record.kind === "declined")
        return {
          text: `makes no update for ${call}${record.error === null ? "" : `: ${record.error}`}`,
          about: subjectsOf(record.call),
        };
      const name = nameOf({ actor: record.id.actor, counter: record.id.sequence });
      subjects.set(name, subjectsOf(record.call));
      const chosen = record.told === null ? "" : `, with ${showCompactly(record.told)}`;
      return { text: `makes ${name}: ${call}${chosen}`, about: aboutAll([name]) };
    },
    "crdt.replica": (record, host) => {
      const { key, cause, trimmed } = record;
      const [seen, durable] = [contentsOfCounts(key, record.seen), contentsOfCounts(key, record.durable)];
      const before = known.get(`${host} ${key}`);
      known.set(`${host} ${key}`, { seen, durable });
      if (cause === "start") return null;
      const news = cause === "durable" ? added(durable, before?.durable) : added(seen, before?.seen);
      const of = key === "" ? "" : ` of ${key}`;
      const updates = { [`updates${of}`]: `${describeContents(seen)} (durable: ${describeContents(durable)})` };
      if (cause === "durable")
        return news.size === 0
          ? null
          : { text: `has synced ${describeContents(news)}`, about: namesOf(news), values: updates };
      const value = shownBy(host, key);
      const what = news.size === 0 ? "a state without new updates" : describeContents(news);
      const deed =
        cause === "trim"
          ? `trims its history up to time ${trimmed}`
          : `${cause === "merge" ? "merges" : "applies its own"} ${what}`;
      const state = { [`state${of}`]: showCompactly(stateIn(record), Infinity).replace(/\\?"/g, "") };
      const values = { [`value${of}`]: value, ...state, ...updates };
      return { text: `${deed}, and shows ${value}`, about: [...aboutAll(namesOf(news)), `state${of}`], values };
    },
    "crdt.update": ({ key, actor, sequence, stage, copies }) => {
      const name = nameOf({ actor: key === "" ? actor : `${key}|${actor}`, counter: sequence });
      return stage === "copies" ? { text: `counts ${name} as synced at ${copies} of its peers`, about: [name] } : null;
    },
    "crdt.delta-gap": () => "finds a gap before a delta",
    "crdt.early-delta": () => "refuses a delta whose causes have not arrived",
    "crdt.held-back": () => "holds back an operation until its causes arrive",
    "crdt.hold-back-full": () => "drops an operation, because too many are held back",
    "crdt.stale-message": () => "ignores a message of an earlier boot",
  };
}

function callText({ f, key, value }: StoreCall): string {
  return `${f}${value === null ? "" : ` ${showCompactly(value)}`}${key === null ? "" : `${value === null ? "" : " at key"} ${key}`}`;
}

function subjectsOf({ key, value }: StoreCall): string[] {
  return [key, value].flat(2).filter((each) => typeof each === "string");
}

function added(now: Contents, before: Contents = new Map()): Contents {
  const ranges = [...now].map(([actor, [, last]]) => [actor, [(before.get(actor)?.[1] ?? 0) + 1, last!]] as const);
  return new Map(ranges.filter(([, [first, last]]) => first <= last));
}

/** A message or a round of replication, with what the replica sent because of it. */
function stepSentence(step: Step): Sentence | null {
  const sends = step.sent.map(({ to, message }) => `sends ${messageText(message)} to ${to}`);
  const peers = step.sent.map(({ to }) => to);
  if (step.kind === "round")
    return { text: `begins a round; ${sends.join("; ") || "sends nothing"}`, about: ["rounds", ...peers] };
  if (step.kind === "handled" && sends.length === 0) return null;
  const verb = step.kind === "handled" ? "has stored" : step.isSpoiled ? "has received an undecodable" : "has received";
  return {
    text: [`${verb} ${messageText(step.message)} from ${step.from}`, ...sends].join("; "),
    about: [step.from, ...peers],
  };
}

/** `have` counts the receiver's updates that the sender has synced. */
function messageText({ type, boot, of, ...fields }: Header & { readonly [field: string]: unknown }): string {
  const { have, bytes: _, digest: __, entries, records, ...rest } = fields;
  const list = (entries ?? records) as { readonly [field: string]: unknown }[] | undefined;
  const items = list?.map(({ actor, sequence, key }) => (actor === undefined ? key : `${actor}/${sequence}`));
  const shown = Object.entries({ ...rest, items, acknowledges: have })
    .filter(([, value]) => value !== undefined && value !== false)
    .map(([name, value]) => `${name} ${showCompactly(plainState(value), 48).replaceAll('"', "")}`);
  const parts = [...shown, ...(boot === 1 && of === 1 ? [] : [`boot ${boot} to boot ${of}`])];
  return `"${type}"${parts.length === 0 ? "" : ` (${parts.join(", ")})`}`;
}
