/**
 * The tags of all members. They form a second table of records, with its own flooding and synchronization. A record
 * holds the tags as JSON in place of the list of neighbours.
 *
 * Tags belong to one epoch of their member. They are kept exactly as long as a member record of that epoch, so they end
 * with a restart and expire with the name. In a cluster without tags, nothing here sets a timer or sends a message.
 */
import type { Host } from "../../../sim/host.ts";
import { demand } from "../../kit/demands.ts";
import { compareText, utf8Length } from "../../kit/text.ts";
import type { MemberRecord, RecordChange, Routes, Tags } from "../membership.ts";
import type { Overlay } from "../overlay/overlay.ts";
import { Flood } from "./flood.ts";
import type { Gm } from "./gm.ts";
import type { TableMessage } from "./message.ts";
import type { GmOptions } from "./options.ts";
import { compareVersions, makeRecord } from "./record.ts";
import { Sync } from "./sync.ts";
import { RecordTable } from "./table.ts";

export type TagParts = { readonly host: Host; readonly overlay: Overlay; readonly gm: Gm; readonly routes: Routes };

const TAGS_BYTES_MAX = 1_024;
/** Maximum number of tag records per message: this many records of the largest size fit into a datagram. */
const RECORDS_PER_MESSAGE_MAX = 25;
const NO_TAGS: Tags = Object.freeze({});

/**
 * Returns a frozen copy of the tags, sorted by name. Throws RangeError unless they are an object of strings with at
 * most 1,024 bytes as JSON.
 */
export function checkedTags(what: string, tags: Tags): Tags {
  demand(Object.prototype.toString.call(tags) === "[object Object]", what, "an object of strings", tags);
  const entries = Object.entries(tags).sort(([a], [b]) => compareText(a, b));
  for (const [name, value] of entries)
    demand(typeof value === "string", `${what}.${name.slice(0, 80)}`, "a string", value);
  // Unlike an assignment, `Object.fromEntries` makes "__proto__" an ordinary property.
  const copy = Object.freeze(Object.fromEntries(entries));
  const bytes = utf8Length(JSON.stringify(copy));
  demand(bytes <= TAGS_BYTES_MAX, what, `at most ${TAGS_BYTES_MAX} bytes as JSON (keep more in the map)`, bytes);
  return entries.length === 0 ? NO_TAGS : copy;
}

export class TagTable {
  readonly #parts: TagParts;
  readonly #options: GmOptions;
  // The tag records. Invariant: each has the same epoch as its node's member record.
  readonly #table: RecordTable;
  readonly #decoded: Map<string, Tags> = new Map();
  /** Tag records that arrived before the member record of their epoch, by node. */
  readonly #early: Map<string, MemberRecord> = new Map();
  readonly #flood: Flood;
  /** The synchronization of tag records. Null until this node sets tags or receives a message about tags. */
  #sync: Sync | null = null;
  #own: Tags = NO_TAGS;
  #clock = 0;
  onChange: () => void = () => {};

  constructor(parts: TagParts, options: GmOptions) {
    const { host, overlay, gm } = parts;
    this.#parts = parts;
    const recordsPerMessageMax = Math.min(options.recordsPerMessageMax, RECORDS_PER_MESSAGE_MAX);
    this.#options = { ...options, recordsPerMessageMax };
    this.#table = new RecordTable({ sizeMax: options.nodesMax });
    this.#flood = new Flood(host, this.#options, () => overlay.activeView(), this.#send);
    gm.onTags = (message, from) => this.#receive(message, from);
    gm.onChange((change) => this.#follow(change));
    overlay.onChange(({ kind, peer }) => {
      if (kind === "up") this.#sync?.linkUp(peer);
    });
  }

  of(node: string): Tags {
    return this.#decoded.get(node) ?? NO_TAGS;
  }

  set(tags: Tags): void {
    const checked = checkedTags("tags", tags);
    if (JSON.stringify(checked) === JSON.stringify(this.#own)) return;
    this.#own = checked;
    this.#publish();
  }

  #publish(): void {
    const { host, gm } = this.#parts;
    // Start the clock at a random value. A node that lost its disk may reuse an epoch, and synchronization would not
    // notice different tags with an equal version.
    this.#clock = (this.#clock || host.random.uint32()) + 1;
    const version = { node: gm.self, epoch: gm.record(gm.self)!.epoch, clock: this.#clock }; // own record exists
    this.#startSync();
    this.#accept(makeRecord(version, [JSON.stringify(this.#own)]), this.#options.ttl, null);
    this.#flood.flush();
  }

  #startSync(): Sync {
    const { host, gm, routes } = this.#parts;
    const neighbours = (): string[] => routes.reachableNodes().filter((node) => node !== gm.self);
    this.#sync ??= new Sync({ host, options: this.#options, table: this.#table, neighbours, send: this.#send });
    return this.#sync;
  }

  #follow({ before, after }: RecordChange): void {
    if (before?.epoch === after?.epoch) return;
    const { node } = after ?? before!; // a change has `before` or `after`
    this.#table.remove(node);
    this.#decoded.delete(node);
    const early = this.#early.get(node);
    this.#early.delete(node);
    if (node === this.#parts.gm.self && this.#own !== NO_TAGS) this.#publish();
    else if (early !== undefined && after !== null) this.#accept(early, this.#options.ttl, null);
    this.#flood.flush();
  }

  #receive(message: TableMessage, from: string): void {
    const sync = this.#startSync();
    if (message.type !== "records") {
      sync.receive(message, from);
      return;
    }
    for (const [i, record] of message.records.entries()) {
      if (record.node === this.#parts.gm.self) this.#receiveOwnRecord(record);
      else this.#accept(record, message.ttls[i]! - 1, from); // there is one ttl per record
    }
    this.#flood.flush();
  }

  /**
   * Handles a received tag record about this node. If it is newer and comes from an earlier boot with the same epoch,
   * the node republishes its tags above that version.
   */
  #receiveOwnRecord(record: MemberRecord): void {
    const { node, epoch, clock } = record;
    if (epoch !== this.#parts.gm.record(node)?.epoch || clock <= (this.#table.get(node)?.clock ?? 0)) return;
    this.#clock = clock;
    this.#publish();
  }

  #accept(record: MemberRecord, ttl: number, from: string | null): void {
    const { host, gm } = this.#parts;
    const epoch = gm.record(record.node)?.epoch ?? -1;
    if (record.epoch > epoch) this.#keepEarly(record);
    const tags = record.epoch === epoch ? tagsIn(record) : null;
    if (tags === null) return;
    const { kind } = this.#table.accept(record, host.clock.monotonicUs());
    if (kind === "same" && from !== null) this.#flood.receivedAgain(record, ttl, from);
    if (kind !== "new") return;
    this.#flood.add(record, ttl, from);
    if (JSON.stringify(tags) === JSON.stringify(this.of(record.node))) return;
    this.#decoded.set(record.node, tags);
    this.onChange();
  }

  #keepEarly(record: MemberRecord): void {
    const known = this.#early.get(record.node);
    if (known !== undefined && compareVersions(record, known) <= 0) return;
    // Bound the buffer, because a member record may never arrive. Synchronization resends any tag record that is
    // dropped here.
    if (this.#early.size >= this.#options.nodesMax) this.#early.clear();
    this.#early.set(record.node, record);
  }

  readonly #send = (peer: string, message: TableMessage): void => {
    this.#parts.gm.send(peer, { type: "tags", message });
  };
}

/** Decodes the tags in a tag record. Returns null if they are not valid. */
function tagsIn({ activeView: [text = ""] }: MemberRecord): Tags | null {
  try {
    return checkedTags("tags", JSON.parse(text));
  } catch {
    return null;
  }
}
