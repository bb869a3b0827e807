/**
 * Wraps a CRDT service so that its state is periodically encoded and decoded, as in an application that keeps the state
 * in a database. A replica normally only merges decoded states, which would hide a decoder that rebuilds counters or
 * indexes wrongly.
 */
import { type CrdtType, decodeState, encodeState } from "../crdt/index.ts";
import type { Service } from "./kind.ts";

/**
 * A state with the number of changes made to it. The count is per state, so that a monitor's merges of other states do
 * not affect when the replica's state is decoded.
 */
type Holder<S> = { state: S; changeCount: number };

/** Returns a service that replaces a state by the result of encoding and decoding it, after every `period` changes. */
export function decodingService<S, O>(service: Service<S, O>, period: number): Service<Holder<S>, O> {
  const { read, ...rest } = service;
  return {
    ...rest,
    type: decodingType(service.type, period),
    prepare: ({ state }, actor, call, context) => service.prepare(state, actor, call, context),
    show: ({ state }) => service.show(state),
    ...(read === undefined ? {} : { read: ({ state }) => read(state) }),
  };
}

function decodingType<S, O>(type: CrdtType<S, O>, period: number): CrdtType<Holder<S>, O> {
  const { trimming, inherit, ...rest } = type;
  const hold = (state: S): Holder<S> => ({ state, changeCount: 0 });
  const change = (holder: Holder<S>, act: (state: S) => void): void => {
    act(holder.state);
    holder.changeCount += 1;
    if (holder.changeCount % period === 0) holder.state = decodeState(type, encodeState(type, holder.state));
  };
  const held: CrdtType<Holder<S>, O> = {
    ...rest,
    create: () => hold(type.create()),
    validateMerge: ({ state }, other) => type.validateMerge(state, other.state),
    merge: (holder, other) => change(holder, (state) => type.merge(state, other.state)),
    validateOp: ({ state }, op) => type.validateOp(state, op),
    apply: (holder, op) => change(holder, (state) => type.apply(state, op)),
    deltaOf: ({ state }, op) => hold(type.deltaOf(state, op)),
    writeState: (writer, { state }) => type.writeState(writer, state),
    readState: (reader) => hold(type.readState(reader)),
    ...(inherit && { inherit: ({ state }, heir, hasEnded) => inherit(state, heir, hasEnded) }),
  };
  if (trimming === undefined) return held;
  return {
    ...held,
    trimming: {
      timeOf: ({ state }) => trimming.timeOf(state),
      trimmedAt: ({ state }) => trimming.trimmedAt(state),
      trim: (holder, time) => change(holder, (state) => trimming.trim(state, time)),
    },
  };
}
