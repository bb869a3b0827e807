/** Formats the calls of clients, and the messages between replicas, as text for explanations. */
import { type Contents, describeContents, uniteInto } from "../../checkers/crdt/contents.ts";
import type { Call, DeclinedRecord } from "../../checkers/crdt/record.ts";
import type { PlainJson } from "../../checkers/history.ts";
import { actorName } from "../../systems/crdt/replication/observation.ts";
import { toHex } from "../../systems/crdt/types/sha256.ts";
import { contentsOf } from "./history.ts";
import type { Message } from "./tap.ts";

const LISTED_MAX = 4;
/** How many hex digits of a hash are printed. This is enough to see whether two digests are equal. */
const HASH_DIGITS = 6;

/**
 * The fields of a list call, merged with the details that its replica chose: the neighbours of an insert, or the
 * deleted elements (`gone`).
 */
type ListFields = Partial<Record<"left" | "right" | "count" | "place", number | null>> &
  Partial<Record<"elements" | "gone", readonly number[]>>;

type Details = Partial<Record<"hash" | "to" | "from" | "f" | "key", string>> & { readonly children?: string[] };

/**
 * Describes a call in words, as in "insert 6 7 between 9 and 0". `told` has the details that the replica chose for the
 * update, or is null if there are none.
 */
export function callText({ f, key, value }: Call, told: PlainJson): string {
  const [first, second] = [value].flat();
  const stamp = Array.isArray(told) ? ` at time ${told[0]}` : "";
  const { hash, children, to, from, ...edit } = Object(told) as Details;
  if (edit.f !== undefined) return `${edit.f} the entry ${edit.key}`;
  if (f === "inherit") return `take over the rights of ${from}, ${value} in all`;
  if (f === "reclaim") return "increment, provided that no earlier boot has rights";
  if (typeof value === "object" && value !== null && !Array.isArray(value))
    return listText(f, { ...value, ...Object(told) });
  if (hash !== undefined) return `write ${first} as node ${hash}, replacing ${children!.join(" and ") || "no node"}`;
  if (f === "move") return `move ${key} under ${first} with the label ${second}${stamp}`;
  if (f === "put") return `set ${key ?? "the register"} to ${first}${stamp}`;
  if (f === "transfer") return `transfer the right to decrement ${value}${to === undefined ? "" : ` to ${to}`}`;
  if (f === "increment" || f === "decrement") return `${f} ${key ?? "the counter"} by ${value}`;
  if (f === "drop") return `delete the key ${first} of ${key}`;
  if (f === "delete" || f === "touch") return `${f} the key ${key}`;
  if (value === null) return `${f} ${key ?? "the flag"}${stamp}`;
  return `${f} ${second ?? first} ${f === "add" ? "to" : "from"} ${key}${second === undefined ? "" : `.${first}`}`;
}

function listText(f: string, { elements, left, right, gone, count, place }: ListFields): string {
  if (f === "delete")
    return `delete ${(gone ?? elements)?.join(" ") ?? `${count} elements at ${place! / 10}% of the list`}`;
  const where = left === undefined ? "" : ` between ${left ?? "the start"} and ${right ?? "the end"}`;
  return `insert ${elements!.join(" ")}${where}`;
}

export function seenText({ saw, observed }: Pick<DeclinedRecord, "saw" | "observed">): string {
  const read = observed === undefined ? "" : `, for a client that had read ${describeContents(observed)}`;
  return `having seen ${describeContents(saw)}${read}`;
}

/**
 * Returns the set of updates in each delta, operation or object of a message. Returns an empty list for other messages,
 * including a piece of a state transfer.
 */
export function updatesIn(message: Message, sender: string): readonly Contents[] {
  if (message.type === "delta") return [new Map([[actorName(sender, message.boot), [message.from, message.through]]])];
  if (message.type === "objects") return message.records.map(({ key, seen }) => contentsOf(seen, key));
  if (message.type !== "operations") return [];
  return message.entries.map(({ actor, sequence }) => new Map([[actor, [sequence, sequence]]]));
}

/**
 * Describes a message, as in `"delta" (n1#1/2, acknowledging n2#1/1)`. The text starts with the message's type, because
 * violations refer to messages by type.
 */
export function messageText(message: Message, sender: string, receiver: string): string {
  const { type, boot, of } = message;
  const receiving = actorName(receiver, of);
  const have = "have" in message && message.have > 0 ? [`acknowledging ${upTo(receiving, message.have)}`] : [];
  const boots = boot === 1 && of === 1 ? [] : [`boot ${boot} to ${of === 0 ? "an unknown boot" : `boot ${of}`}`];
  const parts = [...detailsOf(message, sender, receiving), ...have, ...boots];
  return `"${type}"${parts.length === 0 ? "" : ` (${parts.join(", ")})`}`;
}

function detailsOf(message: Message, sender: string, receiving: string): readonly string[] {
  if ("keys" in message) return [`asking for the objects ${message.keys.join(" ")}`];
  if ("acks" in message)
    return message.acks.map(({ key, count }) => `acknowledging ${upTo(`${key}|${receiving}`, count)}`);
  switch (message.type) {
    case "have":
      return [`synced ${describeContents(contentsOf(message.durable))}`, ...(message.isGap ? ["reporting a gap"] : [])];
    case "want":
      return message.transfer > 0
        ? [`asking for transfer ${message.transfer} from byte ${message.offset}`]
        : [`asking for the whole state, holding ${describeContents(contentsOf(message.seen))}`];
    case "part": {
      const { offset, bytes, total, transfer } = message;
      return [`bytes ${offset}-${offset + bytes.length} of a whole state of ${total}, transfer ${transfer}`];
    }
    case "report": {
      const boots = message.boots.entries.map(({ actor, counter }) => actorName(actor, counter)).join(" ");
      const seen = describeContents(contentsOf(message.seen));
      return [`holding ${seen}, no more updates up to time ${message.time}, known boots ${boots}`];
    }
    case "digest":
      return [`hash ${toHex(message.bytes).slice(0, HASH_DIGITS)}`];
    case "nodes":
      return message.level === 0
        ? message.nodes.map(({ digest }) => `root hash ${digest.slice(0, HASH_DIGITS)}`)
        : [`${message.nodes.length} hashes at level ${message.level} of the Merkle tree`];
    case "bucket": {
      const keys = [message.isFirst ? [] : "…", message.entries.map(({ key }) => key), message.isLast ? [] : "…"];
      return [`hashes of the objects [${keys.flat().join(" ")}]`];
    }
    default: {
      const carried = updatesIn(message, sender);
      const all = new Map<string, readonly number[]>();
      for (const each of carried) uniteInto(all, each);
      // List up to `LISTED_MAX` items in their order in the message. Summarize more as one set of updates.
      return (carried.length > LISTED_MAX ? [all] : carried).map(describeContents);
    }
  }
}

function upTo(actor: string, count: number): string {
  return count === 0 ? `nothing of ${actor}` : describeContents(new Map([[actor, [1, count]]]));
}
