/** Checks that a writer's own operation can be encoded, decoded and applied, before it is applied locally or sent. */
import { ByteReader, ByteWriter } from "../kit/bytes.ts";
import { discardPromise } from "../kit/demands.ts";
import { refuse } from "./arguments.ts";
import type { CrdtType } from "./crdt.ts";
import { CrdtError, violation } from "./violation.ts";

/**
 * Returns the operation as a peer would decode it. Throws CrdtError if it cannot be encoded and decoded, or contradicts
 * the state. With `isCausal`, also throws if it depends on updates that the state lacks. `Reader` is the class with
 * which peers decode.
 */
export function validateAndDecode<S, O>(
  type: CrdtType<S, O>,
  state: S,
  op: O,
  isCausal: boolean,
  Reader: typeof ByteReader = ByteReader,
): O {
  if (discardPromise(op)) refuse(op, "an operation: prepare must return one synchronously");
  let decoded: O;
  try {
    // Use `writeOp` instead of `encodeOp`, whose header has the type's whole signature and can be much longer than a
    // small operation.
    const writer = new ByteWriter();
    type.writeOp(writer, op);
    const reader = new Reader(writer.finish());
    decoded = type.readOp(reader);
    reader.end();
  } catch (error) {
    if (op === undefined) refuse(op, "an operation: prepare must return one, or null");
    if (error instanceof CrdtError) throw error;
    throw new CrdtError(violation("out-of-range", `this cannot be stored as an operation of ${type.name}: ${error}`));
  }
  const found = type.validateOp(state, op);
  const isEarly = found?.code === "missing-dots" || found?.code === "unknown-member";
  if (found !== null && (isCausal || !isEarly)) throw new CrdtError(found);
  return decoded;
}
