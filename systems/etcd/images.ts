/** Observations: "etcd.image" for each snapshot that is taken or restored (checkers/etcd/record.ts). */
import type { Host } from "../../sim/host.ts";
import { Chunks } from "../raft/chunks.ts";
import type { StateMachine } from "../raft/state-machine.ts";
import { compareBytes } from "./bytes.ts";
import type { Store } from "./store.ts";

/**
 * The same state machine. Raft applies nothing until a snapshot is taken or restored, so the store is that of the
 * image.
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

/** What the store keeps beside its engine, and has to make again of an image. */
export function summaryOf({ mvcc, lessor, alarms }: Store): string {
  const leases = lessor
    .list()
    .toSorted(compareBytes)
    .map((id) => {
      const { ttl, remaining, nonce, keys } = lessor.find(id)!; // it is listed
      return `lease ${id}/${nonce} of ${ttl} s (checkpoint ${remaining}) with keys [${[...keys].sort(compareBytes)}]`;
    });
  return [
    `revision ${mvcc.revision}`,
    `compacted at ${mvcc.compacted}`,
    `${alarms.raised.length} alarms`,
    ...leases,
  ].join(", ");
}
