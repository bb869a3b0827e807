/** Formats the range store's observations as sentences for the explanation of a failure. */
import type { RaftRecords } from "../../checkers/raft/record.ts";
import type { DescriptorRecord, RangeStepRecord, SpanRecord } from "../../checkers/ranges/record.ts";
import { type RangeRecords, showSpan } from "../../checkers/ranges/records.ts";
import type { Sentence, Sentences } from "../../run/definition/sentences.ts";
import { EPOCH_US } from "../../sim/control.ts";
import type { Nested } from "../../systems/kit/nested-host.ts";
import { PREFIXES } from "../../systems/ranges/keys.ts";

type Records = RangeRecords & { readonly "nested/raft.state": Nested<RaftRecords["raft.state"]> };

/** Formats a hybrid-clock timestamp as "@" and the milliseconds since the start of the run. */
export function at(timestamp: number): string {
  return `@${(Math.max(0, timestamp - EPOCH_US) / 1000).toFixed(3)}`;
}

/** Formats a span of keys. A span that contains a single key is shown as that key. */
export function spanText(span: SpanRecord): string {
  return span.end === `${span.start}\0` ? JSON.stringify(span.start) : showSpan(span);
}

/**
 * Returns a predicate that is true the first time a host applies a given log entry, and false when the host replays the
 * entry after a restart.
 */
export function firstApplications(): (host: string, range: number, index: number) => boolean {
  const seen = new Set<string>();
  return (...place) => seen.size < seen.add(place.join(" ")).size;
}

/**
 * Returns the formatters for the range store's observations. Pass `hasRows` false to omit reads, writes and lease
 * extensions, for a service that describes its own requests.
 */
export function rangeSentences(hasRows = true): Sentences<Records> {
  const isNewStep = firstApplications();
  const isNewWrite = firstApplications();
  const terms = new Map<string, number>();
  const of = (range: number, text: string, ...more: string[]): Sentence => ({
    text,
    about: [`range ${range}`, ...more],
  });
  const rows: Sentences<Records> = {
    "ranges.read": ({ range, lease, spans, timestamp }) => {
      const keys = spans.map(({ start, end }) => spanText({ start: start.slice(1), end: end?.slice(1) || null }));
      const text = `reads ${keys.join(", ") || "no key"} ${at(timestamp)} in range ${range} under lease ${lease}`;
      return of(range, text, ...keys);
    },
    "ranges.write": ({ range, lease, index, timestamp, ...write }, host) => {
      if (!isNewWrite(host, range, index)) return null;
      const keys = write.keys.filter((key) => key.charCodeAt(0) !== PREFIXES.metadata).map(keyText);
      const request = write.request === null ? [] : [`request ${write.request}`];
      const what = `${keys.join(", ") || "metadata"} ${at(timestamp)}${request.map((id) => ` for ${id}`).join("")}`;
      return of(range, `writes ${what} as entry ${index} of range ${range} under lease ${lease}`, ...keys, ...request);
    },
  };
  return {
    ...(hasRows ? rows : {}),
    "ranges.step": (step, host) => {
      const { descriptor, index } = step;
      if (!isNewStep(host, descriptor.id, index) || (step.kind === "extend" && !hasRows)) return null;
      const other = "right" in step ? step.right : "left" in step ? step.left : null;
      const more = other === null ? [] : [`range ${typeof other === "number" ? other : other.id}`];
      return of(descriptor.id, stepText(step), ...more);
    },
    "ranges.tenure": ({ range, lease, isOpen, floor, ...span }) =>
      isOpen
        ? of(range, `starts serving range ${range} ${showSpan(span)} under lease ${lease}, with floor ${at(floor)}`)
        : of(range, `stops serving range ${range} under lease ${lease}`),
    "ranges.replica": ({ kind, member, descriptor: { id } }) =>
      of(id, `records its replica of range ${id} (member ${member}) as ${kind}`),
    "ranges.request": ({ kind, key, node }) => ({
      text: `asks for a ${kind} at ${keyText(key)}${node === undefined ? "" : ` (${node})`}`,
      about: [JSON.stringify(key)],
    }),
    "nested/raft.state": ({ label, data: { role, term } }) => {
      if (role !== "leader" || term <= (terms.get(label) ?? 1)) return null;
      terms.set(label, term);
      return of(Number(label.slice(1)), `becomes the Raft leader of range ${label.slice(1)} in term ${term}`);
    },
  };
}

/** Formats a key as a quoted string, without its service prefix byte. */
function keyText(key: string): string {
  return JSON.stringify(key.slice(1));
}

function stepText(step: RangeStepRecord): string {
  const { descriptor, lease } = step;
  const range = `range ${descriptor.id}`;
  const bounded = (each: DescriptorRecord): string => `range ${each.id} ${showSpan(each)}`;
  const nodeOf = (member: number): string =>
    descriptor.members.find(({ id }) => id === member)?.node ?? `member ${member}`;
  switch (step.kind) {
    case "acquire":
      return `grants lease ${lease.sequence} of ${range} to ${nodeOf(lease.member)}, from ${at(lease.start)} until ${at(lease.expiration)}`;
    case "extend":
      return `extends lease ${lease.sequence} of ${range} until ${at(lease.expiration)}`;
    case "release":
      return `ends the lease of ${range} early, ${at(lease.start)}`;
    case "split":
      return `splits ${bounded(step.right)} off ${bounded(descriptor)}, with floor ${at(step.floor)}`;
    case "founded":
      return `notes in ${range} that the group of range ${step.right} runs`;
    case "freeze":
      return `freezes ${range} for a merge into range ${step.left} at generation ${step.leftGeneration}`;
    case "merge":
      return `merges range ${step.right.id} into ${bounded(descriptor)}, with floor ${at(step.floor)}`;
    case "thaw":
      return `thaws ${range}`;
    default: {
      const change = [step.add && `add ${nodeOf(step.add)}`, step.remove && `remove ${nodeOf(step.remove)}`].filter(
        Boolean,
      );
      return `${step.kind === "begin-change" ? "begins" : "ends"} a change of members of ${range}: ${change.join(", ") || "none"}`;
    }
  }
}
