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
    /**
     * Acknowledges the version vector that the sender holds durably. If `isGap` is true, the sender got operations that
     * skipped some of an actor's, and asks for a resend from `durable`.
     */
    | { readonly type: "have"; readonly durable: Clock; readonly isGap: boolean }
    | Want
    | Part
    | Report
  );

/** A batch of operations in causal order. It may include operations that the sender relays for other actors. */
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
