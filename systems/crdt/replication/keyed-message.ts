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
    /** Whole objects; the receiver acknowledges what it then holds durably of each. */
    | { readonly type: "objects"; readonly records: readonly ObjectRecord[] }
    | { readonly type: "want"; readonly keys: readonly string[] }
    | { readonly type: "have"; readonly acks: readonly KeyAck[] }
  );

/** Digests of some nodes of the sender's tree, for comparison. */
export type Nodes = { readonly type: "nodes"; readonly level: number; readonly nodes: readonly NodeDigest[] };

/**
 * The sender's objects of a bucket, by key: all between the first and the last one named, and beyond where it says so.
 */
export type Bucket = {
  readonly type: "bucket";
  readonly index: number;
  readonly isFirst: boolean;
  readonly isLast: boolean;
  readonly entries: readonly KeyDigest[];
};

/** How many updates of the receiver's boot `of`, on this object, the sender holds durably. */
export type KeyAck = { readonly key: string; readonly count: number };

const DIGEST_BYTES = 8;
/** The size of a digest and its index in a message. */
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

/** `isFirst` and `isLast` share one byte. */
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
