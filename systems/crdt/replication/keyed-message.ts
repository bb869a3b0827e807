/** The messages between replicas of many keyed objects, and their encoding. */
import type { Codec } from "../../../sim/host.ts";
import type { ByteReader } from "../../kit/bytes.ts";
import { U8 } from "../../kit/fixed-shapes.ts";
import { checked, choice, constant, converted, listOf, type Shape, struct, TEXT, UINT } from "../../kit/shape.ts";
import { hexByteAt, toHex } from "../types/sha256.ts";
import { FANOUT, type KeyDigest, LEVELS } from "./merkle-tree.ts";
import { BOOTS, type Boots, framedCodec } from "./message.ts";
import { recordsOf, type StoreRecord } from "./record.ts";

export type ObjectRecord = StoreRecord & { readonly kind: "state" };
export type NodeDigest = { readonly index: number; readonly digest: string };

export type KeyedMessage = Boots &
  (
    | Nodes
    | Bucket
    /**
     * Carries the whole states of some objects. The receiver replies with "have", which says how many of the sender's
     * updates to each are durable there.
     */
    | { readonly type: "objects"; readonly records: readonly ObjectRecord[] }
    | { readonly type: "want"; readonly keys: readonly string[] }
    | { readonly type: "have"; readonly acks: readonly KeyAck[] }
  );

/**
 * A message with the digests of some nodes on one level of the sender's Merkle tree, which the receiver compares with
 * its own.
 */
export type Nodes = { readonly type: "nodes"; readonly level: number; readonly nodes: readonly NodeDigest[] };

/**
 * A message with the keys and digests of the sender's objects in one Merkle bucket, sorted by key. It may list only a
 * contiguous part of the bucket. `isFirst` and `isLast` say whether that part includes the bucket's start and end.
 */
export type Bucket = {
  readonly type: "bucket";
  readonly index: number;
  readonly isFirst: boolean;
  readonly isLast: boolean;
  readonly entries: readonly KeyDigest[];
};

/**
 * An acknowledgement for one object: `count` is the number of updates by the receiver's boot (the message's `of`) that
 * the sender holds durably.
 */
export type KeyAck = { readonly key: string; readonly count: number };

const DIGEST_BYTES = 8;
/** The size in bytes of one Merkle node in a message: its digest and its index. */
export const NODE_BYTES: number = DIGEST_BYTES + 2;

const DIGEST: Shape<string> = {
  size: () => DIGEST_BYTES,
  write: (writer, digest) => {
    for (let i = 0; i < DIGEST_BYTES; i++) writer.byte(hexByteAt(digest, i));
  },
  read: (reader) => toHex(reader.raw(DIGEST_BYTES, "a digest")),
};

const FLAGS = checked(U8, (flags, reader) => {
  if (flags > 3) reader.fail(`the flags of a bucket are ${flags}.`);
});

/** The encoding of a "bucket" message. `isFirst` and `isLast` are packed into one byte of flags. */
const BUCKET = converted(
  struct({ ...BOOTS, index: UINT, flags: FLAGS, entries: listOf(struct<KeyDigest>({ key: TEXT, digest: DIGEST })) }),
  (bucket: Boots & Bucket) => ({ ...bucket, flags: (bucket.isFirst ? 1 : 0) + (bucket.isLast ? 2 : 0) }),
  ({ flags, ...rest }) => ({ ...rest, type: "bucket" as const, isFirst: flags % 2 === 1, isLast: flags >= 2 }),
);

const NODES = listOf(struct<NodeDigest>({ index: UINT, digest: DIGEST }));

const MESSAGE = choice<KeyedMessage>((message) => message.type, {
  nodes: struct({ type: constant("nodes"), ...BOOTS, level: U8, nodes: NODES }),
  bucket: BUCKET,
  objects: struct({ type: constant("objects"), ...BOOTS, records: recordsOf<ObjectRecord>("state") }),
  want: struct({ type: constant("want"), ...BOOTS, keys: listOf(TEXT) }),
  have: struct({ type: constant("have"), ...BOOTS, acks: listOf(struct<KeyAck>({ key: TEXT, count: UINT })) }),
});

export const keyedCodec: Codec<KeyedMessage> = framedCodec(MESSAGE, (message, reader) => {
  if (message.type === "nodes") checkNodes(message, reader);
});

function checkNodes({ level, nodes }: Nodes, reader: ByteReader): void {
  if (level > LEVELS) reader.fail(`there is no level ${level}.`);
  let count = 1;
  for (let i = 0; i < level; i++) count *= FANOUT;
  for (const { index } of nodes) if (index >= count) reader.fail(`there is no node ${index} at level ${level}.`);
}
