/** The messages between replicas in operations mode, and their encoding. */
import type { Codec } from "../../../sim/host.ts";
import { FLAG, unionByType } from "../../kit/shape.ts";
import type { Clock } from "../causal/clock.ts";
import { CLOCK } from "../causal/clock-shape.ts";
import {
  BOOTS,
  type Boots,
  checkPart,
  framedCodec,
  PART,
  type Part,
  REPORT,
  type Report,
  WANT,
  type Want,
} from "./message.ts";
import { type OperationRecord, recordsOf } from "./record.ts";

export type OpMessage = Boots &
  (
    | Operations
    /** What the sender holds durably. `isGap`: what it was sent last does not follow that; begin again from here. */
    | { readonly type: "have"; readonly durable: Clock; readonly isGap: boolean }
    | Want
    | Part
    | Report
  );

/** Operations in an order in which they can be delivered, of the sender and of others. */
export type Operations = { readonly type: "operations"; readonly entries: readonly OperationRecord[] };

const MESSAGE = unionByType<OpMessage>({
  operations: { ...BOOTS, entries: recordsOf<OperationRecord>("operation") },
  have: { ...BOOTS, durable: CLOCK, isGap: FLAG },
  want: { ...BOOTS, ...WANT },
  part: { ...BOOTS, ...PART },
  report: { ...BOOTS, ...REPORT },
});

export const opCodec: Codec<OpMessage> = framedCodec(MESSAGE, (message, reader) => {
  if (message.type === "part") checkPart(message, reader);
});
