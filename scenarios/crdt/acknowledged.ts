/**
 * The liveness condition that, after healing, no update waits forever for its acknowledgement. Clients cannot detect
 * this, because they attribute a timeout to a fault.
 */
import type { Control } from "../../sim/control.ts";
import type { StoreRecord } from "../../systems/crdt-store/server.ts";
import type { Eventually } from "../../run/scenario.ts";

/**
 * Time allowed for all pending updates to be acknowledged, in addition to the time that the liveness phase may take.
 */
const ACKNOWLEDGED_US_MAX = 10_000_000;

type Waiting = { readonly host: string; readonly incarnation: number; readonly copies: number };

/**
 * Returns the liveness condition that every update is eventually acknowledged, unless its host has crashed or restarted
 * since.
 */
export function acknowledged(control: Control): Eventually {
  const waiting = new Map<string, Waiting>();
  control.world.onObservation("crdt-store", (host, incarnation, data) => {
    const record = data as StoreRecord;
    if (record.kind !== "update" && record.kind !== "acknowledged") return;
    const name = `${record.id.actor}/${record.id.sequence}`;
    if (record.kind === "update") waiting.set(name, { host, incarnation, copies: record.copies });
    else waiting.delete(name);
  });
  const pending = (): string | null => {
    for (const [name, { host, incarnation, copies }] of waiting) {
      if (control.stateOf(host) === "down" || control.host(host).incarnationNumber !== incarnation) continue;
      return `${host} has not acknowledged ${name}, which was to have ${copies} copies`;
    }
    return null;
  };
  return { name: "crdt-acknowledged", withinUs: ACKNOWLEDGED_US_MAX, pending };
}
