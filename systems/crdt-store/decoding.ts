/**
 * A service whose states continue from their decoded encoding, as in an application that keeps them in a database.
 * A replica only merges what it decodes, which hides a decoder that rebuilds wrong counters or indexes.
 */
import { type CrdtType, decodeState, encodeState } from "../crdt/index.ts";
import type { Service } from "./kind.ts";

/** Each state counts its own changes, so that a monitor that joins states does not affect the replica. */
type Holder<S> = { state: S; changeCount: number };

/** After every `period` changes, a state is replaced by its decoded encoding. */
export function decodingService<S, O>(service: Service<S, O>, period: number): Service<Holder<S>, O> {
  const { read } = service;
  return {
    type: decodingType(service.type, period),
    prepare: ({ state }, actor, call, context) => service.prepare(state, actor, call, context),
    show: ({ state }) => service.show(state),
    ...(read === undefined ? {} : { read: ({ state }) => read(state) }),
  };
}

function decodingType<S, O>(type: CrdtType<S, O>, period: number): CrdtType<Holder<S>, O> {
  const { trimming, ...rest } = type;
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
