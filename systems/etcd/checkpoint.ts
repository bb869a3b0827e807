/**
 * The format of a storage engine's checkpoint: its entries in key order, in chunks. It is the same for every engine.
 */
import { ByteReader, ByteWriter } from "../kit/bytes.ts";
import type { EngineEntry } from "../storage/engine.ts";
import { bytesOfArray } from "./bytes.ts";

/** Target size of a chunk. A chunk ends with the entry that takes it to this size or beyond. */
const CHUNK_BYTES = 65_536;

export function chunksOf(entries: Iterable<EngineEntry>, expectedBytes: number): readonly Uint8Array[] {
  const chunks: Uint8Array[] = [];
  let writer = new ByteWriter(Math.min(CHUNK_BYTES, expectedBytes));
  for (const entry of entries) {
    writeEntry(writer, entry);
    if (writer.length < CHUNK_BYTES) continue;
    chunks.push(writer.finish());
    writer = new ByteWriter();
  }
  return writer.length === 0 ? chunks : [...chunks, writer.finish()];
}

/** Encodes pages of entries as checkpoint chunks, and yields one chunk at a time. */
export async function* chunksOfPages(
  pages: AsyncIterable<readonly EngineEntry[]>,
  chunkBytes: number = CHUNK_BYTES,
): AsyncGenerator<Uint8Array> {
  let writer = new ByteWriter();
  for await (const page of pages) {
    for (const entry of page) {
      writeEntry(writer, entry);
      if (writer.length < chunkBytes) continue;
      yield writer.finish();
      writer = new ByteWriter(Math.ceil(1.25 * chunkBytes));
    }
  }
  if (writer.length > 0) yield writer.finish();
}

function writeEntry(writer: ByteWriter, { key, value }: EngineEntry): void {
  writer.uint(key.length);
  for (let i = 0; i < key.length; i++) writer.byte(key.charCodeAt(i));
  writer.blob(value);
}

/** Decodes the entries of a checkpoint chunk. Throws DecodeError if the bytes are not a valid chunk. */
export function entriesOf(chunk: Uint8Array): EngineEntry[] {
  const entries: EngineEntry[] = [];
  const reader = new ByteReader(chunk);
  while (reader.remaining > 0) entries.push({ key: bytesOfArray(reader.blob("a key")), value: reader.blob("a value") });
  return entries;
}
