/** The messages of the global membership, and their encoding. */
import type { Codec } from "../../../sim/host.ts";
import { U32 } from "../../kit/fixed-shapes.ts";
import { sealedCodec, withVersion } from "../../kit/sealed.ts";
import { choice, constant, FLAG, listOf, nullable, type Shape, struct, TEXT, UINT } from "../../kit/shape.ts";
import type { MemberRecord, RecordVersion } from "../membership.ts";
import { NODES, RECORD, VERSION } from "./record.ts";

/** A hash of all records that a node holds. Equal summaries mean equal versions of all records. */
export type Summary = { readonly count: number; readonly high: number; readonly low: number };

/** How long ago any node first received this version of a record, as far as the sender knows. */
export type RecordAge = RecordVersion & { readonly ageUs: number };

/** A message of global membership (gm), the layer that spreads every node's record to all nodes. */
export type GmMessage =
  | TableMessage
  | { readonly type: "ages"; readonly ages: readonly RecordAge[] }
  | { readonly type: "tags"; readonly message: TableMessage };

/** The messages that flood and sync one table of records. */
export type TableMessage =
  /** Membership records. `ttls[i]` is the number of hops that record i may still travel, including this one. */
  | { readonly type: "records"; readonly records: readonly MemberRecord[]; readonly ttls: readonly number[] }
  | { readonly type: "summary"; readonly summary: Summary; readonly isAnswer: boolean }
  /**
   * The versions of all the sender's records for the node names after `after`, up to and including `through` (null
   * means no upper limit).
   */
  | {
      readonly type: "digest";
      readonly after: string;
      readonly through: string | null;
      readonly versions: readonly RecordVersion[];
    }
  | { readonly type: "want"; readonly nodes: readonly string[] };

const RECORD_LIST = listOf(RECORD);

/** On the wire, each record follows its time to live, which takes one byte. */
const RECORDS: Shape<Extract<GmMessage, { type: "records" }>> = {
  size: ({ records }) => records.length + RECORD_LIST.size(records),
  write: (writer, { records, ttls }) => {
    writer.uint(records.length);
    records.forEach((record, i) => {
      writer.byte(ttls[i]!); // there is one ttl per record
      RECORD.write(writer, record);
    });
  },
  read: (reader) => {
    const records: MemberRecord[] = [];
    const ttls: number[] = [];
    for (let left = reader.count("the number of records", 5); left > 0; left--) {
      ttls.push(reader.byte("a time to live"));
      records.push(RECORD.read(reader));
    }
    return { type: "records", records, ttls };
  },
};

const SUMMARY = struct<Summary>({ count: UINT, high: U32, low: U32 });
const AGE = struct<RecordAge>({ node: TEXT, epoch: UINT, clock: UINT, ageUs: UINT });

const TABLE_SHAPES: { readonly [type: string]: Shape<TableMessage> } = {
  records: RECORDS,
  summary: struct({ type: constant("summary"), isAnswer: FLAG, summary: SUMMARY }),
  digest: struct({ type: constant("digest"), after: TEXT, through: nullable(TEXT), versions: listOf(VERSION) }),
  want: struct({ type: constant("want"), nodes: NODES }),
};
const TABLE_MESSAGE = choice<TableMessage>((message) => message.type, TABLE_SHAPES);

const MESSAGE = choice<GmMessage>((message) => message.type, {
  ...TABLE_SHAPES,
  ages: withVersion(1, struct({ type: constant("ages"), ages: listOf(AGE) })),
  tags: withVersion(1, struct({ type: constant("tags"), message: TABLE_MESSAGE })),
});

export const gmCodec: Codec<GmMessage> = sealedCodec(MESSAGE, (message) => `gm-${message.type}`);
