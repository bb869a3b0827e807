/**
 * Removes from MongoDB's replies what differs between executions: cluster times, UUIDs, sizes on disk and cursor ids.
 */
import { at, binary, type Document, document, documentsIn, isRaw, long, type Value } from "../bson.ts";
import { byName } from "./data.ts";

/** The fields removed from every reply. Drivers do not need them with a one-member replica set. */
const DROPPED = ["$clusterTime", "operationTime", "opTime", "electionId", "topologyVersion", "collectionUUID"];
const SIZES = ["totalSize", "totalSizeMb"];
const KILLED = ["cursorsKilled", "cursorsNotFound", "cursorsAlive", "cursorsUnknown"];
const UUID = /\b[\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12}\b/g;
const NO_UUID = "00000000-0000-0000-0000-000000000000";
/**
 * The size of each boot's range of cursor ids. No run uses this many, so an id from an earlier boot is never valid
 * again.
 */
const CURSORS_PER_BOOT = 1_000_000_000n;

/** Translates the cursor ids of one boot. Clients see consecutive numbers instead of the server's random ids. */
export class Cursors {
  readonly #real: Map<bigint, bigint> = new Map();
  readonly #shown: Map<bigint, bigint> = new Map();
  #last: bigint;

  constructor(incarnation: number) {
    this.#last = BigInt(incarnation) * CURSORS_PER_BOOT;
  }

  /** Replaces the client's cursor ids in a `getMore` or `killCursors` command with the server's ids. */
  toServer(command: Document): void {
    const real = (id: Value): Value => mapped(id, this.#real);
    const cursors = command.get("cursors");
    if (command.has("getMore")) command.set("getMore", real(command.get("getMore")!));
    if (Array.isArray(cursors)) command.set("cursors", cursors.map(real));
  }

  toClient(reply: Document): void {
    const shown = (id: Value): Value => mapped(id, this.#shown);
    const cursor = reply.get("cursor");
    const id = idOf(at(cursor, "id"));
    if (id !== 0n && !this.#shown.has(id)) {
      this.#shown.set(id, ++this.#last);
      this.#real.set(this.#last, id);
    }
    if (id !== 0n) (cursor as Document).set("id", shown(long(id)));
    for (const name of KILLED) if (reply.has(name)) reply.set(name, (reply.get(name) as Value[]).map(shown));
    const text = reply.get("errmsg");
    if (typeof text === "string")
      reply.set(
        "errmsg",
        text.replace(/\b\d{10,19}\b/g, (digits) => String(this.#shown.get(BigInt(digits)) ?? digits)),
      );
  }
}

/** Removes or replaces the nondeterministic fields of `reply`, in place. `name` is the command that it responds to. */
export function scrub(name: string, reply: Document): void {
  for (const field of DROPPED) reply.delete(field);
  for (const each of [reply, ...documentsIn(reply.get("writeErrors"))]) {
    const text = each.get("errmsg");
    // Replace UUIDs only before "dup key:", because the rest of that message quotes the program's own values.
    if (typeof text === "string")
      each.set(
        "errmsg",
        text.replace(/^.*?(?=dup key:|$)/s, (own) => own.replace(UUID, NO_UUID)),
      );
  }
  if (name === "listDatabases") {
    for (const field of SIZES) if (reply.has(field)) reply.set(field, 0);
    for (const each of documentsIn(reply.get("databases"))) if (each.has("sizeOnDisk")) each.set("sizeOnDisk", 0);
  }
  const listed = name === "listCollections" ? at(reply, "cursor", "firstBatch") : undefined;
  for (const each of Array.isArray(listed) ? (listed as Document[]).sort(byName) : []) {
    const info = each.get("info");
    if (info instanceof Map && info.has("uuid")) info.set("uuid", binary(Buffer.alloc(16), 4));
  }
}

export function failure(code: number, codeName: string, errmsg: string): Document {
  return document({ ok: 0, errmsg, code, codeName });
}

function idOf(value: Value | undefined): bigint {
  return isRaw(value) && value.bytes.length === 8 ? value.bytes.readBigInt64LE() : 0n;
}

function mapped(id: Value, ids: ReadonlyMap<bigint, bigint>): Value {
  return ids.has(idOf(id)) ? long(ids.get(idOf(id))!) : id;
}
