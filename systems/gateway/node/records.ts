/** How records are stored in etcd. Keys are given without the gateway's prefix. */
import { crc32 } from "../../kit/checksum.ts";
import { type Entry, idOf, KINDS_IN_SPACE, type Kind, SCHEMAS } from "./schemas.ts";

/** Identifies a configuration record. In the record of a space itself, `space` is that space's name. */
export type Place = { readonly space: string; readonly kind: Kind; readonly id: string };

export type Stored = {
  readonly key: string;
  /** The etcd revision of the record's last change. */
  readonly revision: number;
  /** The space, kind and id that the key encodes, or null if the key does not follow the gateway's layout. */
  readonly place: Place | null;
  /** The decoded record, or null if it is malformed. */
  readonly entry: Entry | null;
};

/** Every change also writes this key, so its revision shows whether the configuration has changed. */
export const HEAD = "head";
export const RECORD_BYTES_MAX = 4_096;
const VERSION = 1;

export function keyOf({ space, kind, id }: Place): string {
  return `${folderOf(space, kind)}${id}`;
}

/** Returns the key prefix of the records of one kind in a space. */
export function folderOf(space: string, kind: Kind): string {
  return kind === "spaces" ? "spaces/" : `${contentsOf(space)}${kind}/`;
}

/** Returns the key prefix of all records in a space. */
export function contentsOf(space: string): string {
  return `in/${space}/`;
}

/** Encodes a record as "<version> <CRC-32 of the key and the JSON> <JSON>". */
export function encode(key: string, value: object): Buffer {
  const json = Buffer.from(JSON.stringify(value));
  return Buffer.concat([Buffer.from(headerOf(key, json)), json]);
}

export function decode(key: string, bytes: Buffer, revision: number): Stored {
  const place = placeOf(key);
  return { key, revision, place, entry: place === null ? null : entryOf(key, place, bytes) };
}

function headerOf(key: string, json: Buffer): string {
  return `${VERSION} ${crc32(json, crc32(Buffer.from(key)))
    .toString(16)
    .padStart(8, "0")} `;
}

function placeOf(key: string): Place | null {
  const [first, space, kind, id, ...rest] = key.split("/");
  if (space === undefined || rest.length > 0) return null;
  if (first === "spaces" && kind === undefined) return { space, kind: first, id: space };
  const known = KINDS_IN_SPACE.find((name) => name === kind);
  return first === "in" && known !== undefined && id !== undefined ? { space, kind: known, id } : null;
}

function entryOf(key: string, { kind, id }: Place, bytes: Buffer): Entry | null {
  const start = `${VERSION} 12345678 `.length;
  const json = bytes.subarray(start);
  if (bytes.length > RECORD_BYTES_MAX || bytes.toString("latin1", 0, start) !== headerOf(key, json)) return null;
  try {
    const entry = { kind, value: SCHEMAS[kind].parse(JSON.parse(json.toString())) } as Entry;
    return idOf(entry) === id ? entry : null;
  } catch {
    return null;
  }
}
