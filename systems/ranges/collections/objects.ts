/** The client of the object collection. */
import { refuseUnknown } from "../../../sim/unknown-options.ts";
import { arrayOfBytes, type Bytes } from "../../kit/byte-string.ts";
import { concatenate } from "../../kit/bytes.ts";
import { crc32 } from "../../kit/checksum.ts";
import { RangesError } from "../errors.ts";
import { KEY_BYTES_MAX } from "../keys.ts";
import type { Router } from "../service.ts";
import {
  bytesOfData,
  bytesOfName,
  type Data,
  expectKind,
  requireInteger,
  VALUE_BYTES_MAX,
  withoutEffect,
} from "./data.ts";
import {
  chunkKey,
  HEAD,
  HIDDEN_MAX,
  OBJECT_PROTOCOL,
  type ObjectRequest,
  type ObjectResponse,
  type Version,
} from "./object-rows.ts";

/**
 * An upload of one object in several writes. Nothing is visible before `commit`. Once a call fails, all later calls
 * fail too.
 */
export type Upload = {
  /** Appends data to the object that is being uploaded. */
  write(data: Data): Promise<void>;
  /** Waits for the earlier writes, then atomically replaces the object with the uploaded data. */
  commit(): Promise<void>;
};

/**
 * A client of the object collection. Operations on one name are linearizable, and never see part of an object. Every
 * call may reject with RangesError.
 */
export type ObjectCollection = {
  /** Returns the object's contents, or null if there is no such object. */
  get(name: string): Promise<Uint8Array | null>;
  put(name: string, data: Data): Promise<void>;
  /**
   * Starts an upload, which writes an object in several parts. The chunks of an upload that is never committed are
   * garbage-collected.
   */
  upload(name: string): Promise<Upload>;
  delete(name: string): Promise<void>;
};

export const OBJECT_BYTES_MAX = 268_435_456;
/**
 * Maximum attempts of one read. A read restarts if its version of the object is replaced and garbage-collected while it
 * runs.
 */
const READS_MAX = 8;

type Send = (key: Bytes, request: ObjectRequest) => Promise<ObjectResponse>;

/**
 * Returns a client of the object collection. `chunkBytes` is the maximum size of the chunks that it writes (default: 32
 * KiB).
 */
export function objectCollection(router: Router, options: { readonly chunkBytes?: number } = {}): ObjectCollection {
  refuseUnknown("objectCollection", options, { names: "chunkBytes" });
  const chunkBytes = requireInteger("chunkBytes", options.chunkBytes ?? 32_768, 1, VALUE_BYTES_MAX);
  const send: Send = async (key, request) => (await router.send(OBJECT_PROTOCOL, key, request)).response;
  const keyOf = (name: string): Bytes => HEAD + bytesOfName(name, KEY_BYTES_MAX - HEAD.length);
  return {
    get: async (name) => withoutEffect(read(send, keyOf(name))),
    put: async (name, data) => {
      const upload = await begin(send, keyOf(name), chunkBytes);
      await upload.write(data);
      await upload.commit();
    },
    upload: async (name) => begin(send, keyOf(name), chunkBytes),
    delete: async (name) => void (await send(keyOf(name), { kind: "commit", version: null })),
  };
}

async function begin(send: Send, key: Bytes, chunkBytes: number): Promise<Upload> {
  const response = await withoutEffect(send(key, { kind: "begin" }));
  if (response.kind === "refused")
    throw new RangesError("unavailable", `The object has ${HIDDEN_MAX} versions that are not yet collected.`);
  const { id, deadline } = expectKind(response, "begun");
  const version = { id, chunks: 0, size: 0, checksum: 0 };
  const requireDone = ({ kind }: ObjectResponse): void => {
    if (kind !== "done") throw new RangesError("unavailable", "The upload took too long, and was abandoned.");
  };
  const store = async (bytes: Bytes): Promise<void> => {
    version.size = requireInteger("The object's size", version.size + bytes.length, 0, OBJECT_BYTES_MAX);
    for (let at = 0; at < bytes.length; at += chunkBytes) {
      const chunk = bytes.slice(at, at + chunkBytes);
      version.checksum = crc32(arrayOfBytes(chunk), version.checksum);
      requireDone(await withoutEffect(send(chunkKey(id, version.chunks++), { kind: "store", bytes: chunk, deadline })));
    }
  };
  // Calls on the upload are chained: each waits for the previous call, and fails if that call failed.
  let last = Promise.resolve();
  let isEnded = false;
  const enqueue = (step: () => Promise<void>): Promise<void> => {
    if (isEnded) return Promise.reject(new RangesError("invalid", "The upload has ended."));
    last = last.then(step);
    return last;
  };
  return {
    write: (data) => enqueue(() => store(bytesOfData(data))),
    commit: () => {
      const committing = enqueue(async () => requireDone(await send(key, { kind: "commit", version })));
      isEnded = true;
      return committing;
    },
  };
}

async function read(send: Send, key: Bytes): Promise<Uint8Array | null> {
  let incomplete: Bytes | null = null;
  for (let i = 0; i < READS_MAX; i++) {
    const { version } = expectKind(await send(key, { kind: "find" }), "found");
    if (version === null) return null;
    if (version.id === incomplete) throw new Error("The object is damaged: its chunks do not match its head.");
    const bytes = await load(send, version);
    if (bytes !== null) return bytes;
    incomplete = version.id;
  }
  throw new RangesError("unavailable", `The object was replaced ${READS_MAX} times while it was read.`);
}

/**
 * Reads and joins the chunks of an object version. Returns null if a chunk is missing, or the size or checksum is
 * wrong.
 */
async function load(send: Send, { id, chunks, size, checksum }: Version): Promise<Uint8Array | null> {
  const parts: Uint8Array[] = [];
  for (let i = 0; i < chunks; i++) {
    const { bytes } = expectKind(await send(chunkKey(id, i), { kind: "load" }), "loaded");
    if (bytes === null) return null;
    parts.push(arrayOfBytes(bytes));
  }
  const whole = concatenate(parts);
  return whole.length === size && crc32(whole) === checksum ? whole : null;
}
