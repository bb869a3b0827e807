/**
 * The layout of a snapshot's data: the hash of all applied entries (4 bytes), the configuration at the snapshot's
 * index, and the state machine's bytes. The hash is included so that a node can continue it after installing the
 * snapshot.
 */
import { ByteReader, ByteWriter } from "../kit/bytes.ts";
import { Chunks } from "./chunks.ts";
import { CONFIGURATION, type Configuration } from "./configuration.ts";

/**
 * Maximum size of the metadata before the state in a snapshot. It fits the applied hash and a configuration of 500
 * members.
 */
export const HEAD_BYTES_MAX = 2_048;

export type Image = {
  readonly appliedHash: number;
  readonly configuration: Configuration;
  readonly state: readonly Uint8Array[];
};

export function encodeImage({ appliedHash, configuration, state }: Image): Chunks {
  const writer = new ByteWriter(4 + CONFIGURATION.size(configuration));
  writer.u32(appliedHash);
  CONFIGURATION.write(writer, configuration);
  return new Chunks([writer.finish(), ...state]);
}

/**
 * Splits a snapshot's data into the applied hash, the configuration and the state. Throws DecodeError if the data is
 * too short.
 */
export function decodeImage(data: Chunks): Image {
  const reader = new ByteReader(data.read(0, HEAD_BYTES_MAX));
  const appliedHash = reader.u32();
  const configuration = CONFIGURATION.read(reader);
  return { appliedHash, configuration, state: data.slice(4 + CONFIGURATION.size(configuration)).parts };
}
