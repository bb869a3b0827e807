/**
 * A replicated store of documents by key. Each document is a CRDT map of sets, registers, flags and counters, the same
 * type that systems/membership uses.
 */
import type { Host } from "../../sim/host.ts";
import { type CrdtType, copyState, encodeState } from "../crdt/crdt.ts";
import { KeyedReplica } from "../crdt/index.ts";
import { applyUpdates, type KvState, kvMap, plainValue } from "../membership/kv/value.ts";
import type { KvUpdate, KvValue } from "../membership/membership.ts";

export type Documents = {
  /** Returns the sorted keys of all documents that have at least one field. */
  keys(): readonly string[];
  /** Returns a document's value, or null if the document does not exist or has no fields. */
  get(key: string): KvValue | null;
  /**
   * Applies the updates as one change, and resolves once it is durable here and on `copies` peers. Resolves to false,
   * and changes nothing, if the document would grow beyond DOCUMENT_BYTES_MAX.
   */
  update(key: string, updates: readonly KvUpdate[], copies: number): Promise<boolean>;
  /**
   * Returns the replication status. `digest` is equal on replicas with the same updates, `pending` counts the documents
   * that a peer has yet to confirm, and `refused` counts invalid updates from peers.
   */
  status(): { readonly digest: string; readonly pending: number; readonly refused: number };
};

export const DOCUMENT_BYTES_MAX: number = 1 << 20;

/**
 * The CRDT type of a document. Its operation is the whole document after a change, so that several updates share one
 * journal record.
 */
const DOCUMENT: CrdtType<KvState, KvState> = {
  name: kvMap.name,
  signature: kvMap.signature,
  create: kvMap.create,
  validateMerge: kvMap.validateMerge,
  merge: kvMap.merge,
  validateOp: kvMap.validateMerge,
  apply: kvMap.merge,
  deltaOf: (_state, next) => next,
  writeState: kvMap.writeState,
  readState: kvMap.readState,
  writeOp: kvMap.writeState,
  readOp: kvMap.readState,
};

export async function startDocuments(
  host: Host,
  peers: readonly string[],
  port: number,
  skipsDamage = false,
): Promise<Documents> {
  const limits = { roundUs: 50_000, roundBytesMax: 60_000, journalBytesMax: 4 << 20 };
  const replica = await KeyedReplica.start(host, { type: DOCUMENT, peers, port, skipsDamage, ...limits });
  const hasFields = (key: string): boolean => {
    const state = replica.get(key);
    return state !== undefined && kvMap.keys(state.store).length > 0;
  };
  return {
    keys: () => replica.keys().filter(hasFields),
    get: (key) => (hasFields(key) ? plainValue(replica.get(key)!) : null),
    update: async (key, updates, copies) => {
      const prepare = (state: KvState, actor: string): KvState | null => {
        const next = copyState(kvMap, state);
        applyUpdates(next, actor, updates);
        // Concurrent updates can merge into a document above the size limit, so a change that shrinks the document is
        // always allowed.
        const bytes = encodeState(kvMap, next).length;
        return bytes <= DOCUMENT_BYTES_MAX || bytes < encodeState(kvMap, state).length ? next : null;
      };
      return (await replica.update(key, prepare, copies)) !== null;
    },
    status: () => ({ digest: replica.digest, pending: replica.pendingCount, refused: replica.refusedCount }),
  };
}

/** Returns the updates that remove every field of a document. */
export function dropsOf({ sets, registers, flags, counters }: KvValue): KvUpdate[] {
  const fields = [
    ["set", sets],
    ["register", registers],
    ["flag", flags],
    ["counter", counters],
  ] as const;
  return fields.flatMap(([of, values]) => [...values.keys()].map((field): KvUpdate => ({ kind: "drop", field, of })));
}
