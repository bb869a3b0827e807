/** Publishes an "etcd.image" observation for each snapshot that is taken or restored (checkers/etcd/record.ts). */
import type { Host } from "../../sim/host.ts";
import { Chunks } from "../raft/chunks.ts";
import type { StateMachine } from "../raft/state-machine.ts";
import { compareBytes } from "./bytes.ts";
import type { Store } from "./store.ts";

/**
 * Wraps a state machine so that its snapshots are observed. Raft applies nothing while a snapshot is taken or restored,
 * so the store's state at that moment is the snapshot's.
 */
export function observingImages(host: Host, machine: StateMachine, store: Store): StateMachine {
  const observed = (image: readonly Uint8Array[], isRestored = false): readonly Uint8Array[] => {
    host.observe("etcd.image", () => ({ checksum: new Chunks(image).checksum(), state: summaryOf(store), isRestored }));
    return image;
  };
  return {
    apply: (entry) => machine.apply(entry),
    snapshot: () => {
      const image = machine.snapshot();
      return image instanceof Promise ? image.then(observed) : observed(image);
    },
    restore: async (image) => {
      await machine.restore(image);
      observed(image, true);
    },
  };
}

/** Describes the state that the store keeps in memory, outside its engine, and must rebuild from a snapshot. */
export function summaryOf({ mvcc, lessor, alarms }: Store): string {
  const leases = lessor
    .list()
    .toSorted(compareBytes)
    .map((id) => {
      const { ttl, remaining, nonce, keys } = lessor.find(id)!; // the id came from `list()`
      return `lease ${id}/${nonce} of ${ttl} s (checkpoint ${remaining}) with keys [${[...keys].sort(compareBytes)}]`;
    });
  return [
    `revision ${mvcc.revision}`,
    `compacted at ${mvcc.compacted}`,
    `${alarms.raised.length} alarms`,
    ...leases,
  ].join(", ");
}
