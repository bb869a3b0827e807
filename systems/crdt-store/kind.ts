/** Defines a kind of CRDT store: its CRDT type, how clients' calls become updates, and what a read returns. */
import type { Actor, CrdtType, ReadContext } from "../crdt/index.ts";
import type { Host, PlainData } from "../../sim/host.ts";
import { keyedBackend, singleBackend } from "./backend.ts";
import { decodingService } from "./decoding.ts";
import { serveStore, type StoreOptions } from "./server.ts";
import { highCounterService } from "./high-counters.ts";

/**
 * The causal context of a client's read. The client attaches it to a later call, which then affects only what that read
 * saw.
 */
export type StoreContext = {
  /** The number of each actor's updates that the store held at the read. */
  readonly held: PlainData;
  /** The CRDT's own clock at the read, with a counter for each actor. A keyed store has one such clock per key. */
  readonly clock: PlainData;
};

/**
 * A client's call on a store. `f` is the name of the CRDT operation, such as add, remove, increment, insert or move.
 */
export type StoreCall = {
  readonly f: string;
  readonly key: string | null;
  readonly value: PlainData;
  /**
   * The context of the read on which the call is based. If absent, the call applies to the store's state when it
   * arrives.
   */
  readonly context?: StoreContext;
};

export type PreparedOperation<O> = {
  readonly op: O;
  /** Details of the update to return to the client, such as its timestamp or the neighbours of an insert. */
  readonly told?: PlainData;
};

/** An update that no client has requested, in the form of a client's call and the store's details. */
export type OwnUpdate = { readonly f: string; readonly value: PlainData; readonly told: PlainData };

export type Service<S, O> = {
  readonly type: CrdtType<S, O>;
  /**
   * Returns the operation for a call, or null if the call is a no-op. Throws CrdtError to refuse the call. `context`
   * comes from an earlier `read` on any replica. If it is null, the call applies to the current state.
   */
  prepare(state: S, actor: Actor, call: StoreCall, context: ReadContext<unknown> | null): PreparedOperation<O> | null;
  /**
   * Returns the causal context of a read. Absent if the type does not use contexts, in which case a call that carries
   * one is refused.
   */
  read?(state: S): ReadContext<unknown>;
  /** Returns the value that a read of the state returns. Equal states give equal values. */
  show(state: S): PlainData;
  /** Describes an operation that the replica has made by itself. A type with `inherit` needs this. */
  describeOwn?(op: O): OwnUpdate;
};

/** A kind of CRDT store. `start` runs a store of this kind on a host. */
export type StoreKind = {
  readonly isKeyed: boolean;
  readonly serviceOf: Make<unknown, unknown>;
  start(host: Host, options: StoreOptions): Promise<void>;
};

/** Creates a service. `wallUs` reads its host's clock, and `clockStart` is the first value of logical clocks. */
type Make<S, O> = (wallUs: () => number, clockStart: number) => Service<S, O>;

/**
 * Defines a kind of store that holds a single object. `make` is called at each boot, because a CRDT type may need its
 * host's clock.
 */
export function storeKind<S, O>(make: Make<S, O>): StoreKind {
  return kindOf(make, false);
}

/** Defines a kind of store that holds one object per key. */
export function keyedKind<S, O>(make: Make<S, O>): StoreKind {
  return kindOf(make, true);
}

function kindOf<S, O>(make: Make<S, O>, isKeyed: boolean): StoreKind {
  const open = isKeyed ? keyedBackend : singleBackend;
  return {
    isKeyed,
    serviceOf: make as Make<unknown, unknown>,
    start: async (host, options) => {
      const { decodePeriod, clockStart = 0 } = options;
      const service = highCounterService(
        make(() => host.clock.wallUs(), clockStart),
        clockStart,
      );
      const backend =
        decodePeriod === undefined
          ? open(host, service, options)
          : open(host, decodingService(service, decodePeriod), options);
      serveStore(host, await backend, options);
    },
  };
}
