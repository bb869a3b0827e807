/**
 * Disables the check for future timestamps in a document's last-writer-wins registers. A document applies updates in
 * causal order, so one refused timestamp would block later updates to all of its fields.
 */
import { type CrdtType, TYPE_TAG } from "../crdt.ts";
import type { LwwRegisterType } from "../types/lww-register.ts";
import { crdtRecord, isRecord } from "../types/record.ts";
import type { Violation } from "../violation.ts";
import { isContainer, withInner } from "./container.ts";

/** Caches the results of `withAnyClock`, so that all documents of a type share one schema. */
const VARIANTS = new WeakMap<CrdtType<unknown, unknown>, CrdtType<unknown, unknown>>();

/**
 * Returns a variant of `type` whose `lwwRegister`s, at any depth, accept timestamps from the future and can overwrite
 * them.
 */
export function withAnyClock(type: CrdtType<unknown, unknown>): CrdtType<unknown, unknown> {
  if (!VARIANTS.has(type)) VARIANTS.set(type, variantOf(type));
  return VARIANTS.get(type)!;
}

function variantOf(type: CrdtType<unknown, unknown>): CrdtType<unknown, unknown> {
  if (isContainer(type)) return withInner(type, withAnyClock(type.inner));
  if (isRecord(type)) {
    const fields = Object.entries(type.fields).map(([name, inner]) => [name, withAnyClock(inner)] as const);
    return fields.every(([name, inner]) => inner === type.fields[name]) ? type : crdtRecord(Object.fromEntries(fields));
  }
  if (type.signature[0] !== TYPE_TAG.lwwRegister) return type;
  const strict = type as LwwRegisterType<unknown>;
  const excuse = (found: Violation | null): Violation | null => (found?.code === "clock-abuse" ? null : found);
  const lenient: LwwRegisterType<unknown> = {
    ...strict,
    validateOp: (state, op) => excuse(strict.validateOp(state, op)),
    validateMerge: (state, other) => excuse(strict.validateMerge(state, other)),
    write: ({ current }, actor, value) => {
      const op = strict.write(strict.create(), actor, value);
      return current === null || op.timeUs > current.timeUs ? op : { ...op, timeUs: current.timeUs + 1 };
    },
  };
  return lenient;
}
