/**
 * What Raft keeps of a DurableMachine's state: a marker, which is a snapshot whose data end before the state. Its encoding
 * is the machine's position, and the snapshot file. The position is written first, so it is never behind that file.
 */
import { concatenate } from "../kit/bytes.ts";
import { Chunks } from "./chunks.ts";
import type { DurableMachine } from "./durable-machine.ts";
import type { Snapshot } from "./message.ts";
import { decodeSnapshot, encodeSnapshot } from "./snapshot-file.ts";
import { encodeImage, type Image } from "./snapshot-image.ts";
import type { StateMachine } from "./state-machine.ts";

export function isDurable(machine: StateMachine | DurableMachine): machine is DurableMachine {
  return "save" in machine;
}

export function markerOf(at: Omit<Snapshot, "data" | "checksum">, head: Omit<Image, "state">): Snapshot {
  const data = encodeImage({ ...head, state: [] });
  return { ...at, data, checksum: data.checksum(), isMarker: true };
}

export function positionOf(marker: Snapshot): Uint8Array {
  return concatenate(encodeSnapshot(marker).parts);
}

/** Throws DecodeError for other bytes. */
export function markerAt(position: Uint8Array | null): Snapshot | null {
  return position === null ? null : decodeSnapshot(new Chunks([position]));
}

/** Replaces the machine's state. */
export async function importState(
  machine: DurableMachine,
  marker: Snapshot,
  state: Iterable<Uint8Array> | AsyncIterable<Uint8Array>,
): Promise<void> {
  const incoming = machine.receive();
  for await (const part of state) await incoming.write(part);
  await incoming.install(positionOf(marker));
}
