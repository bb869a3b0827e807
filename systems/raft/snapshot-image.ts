/**
 * What a snapshot holds: the hash of everything applied (4 bytes), so that it continues after an install; who belonged
 * to the group at its index; then the state.
 */
import { ByteReader, ByteWriter } from "../kit/bytes.ts";
import { Chunks } from "./chunks.ts";
import { CONFIGURATION, type Configuration } from "./configuration.ts";

/** Room for the hash and a group of 500 members. */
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

/** Throws DecodeError when there are too few bytes. */
export function decodeImage(data: Chunks): Image {
  const reader = new ByteReader(data.read(0, HEAD_BYTES_MAX));
  const appliedHash = reader.u32();
  const configuration = CONFIGURATION.read(reader);
  return { appliedHash, configuration, state: data.slice(4 + CONFIGURATION.size(configuration)).parts };
}
