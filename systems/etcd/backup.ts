/**
 * Serialises the whole store. An image consists of the chunks of the engine's checkpoint, each in a frame, so that it
 * can be split at any offset in transit. Raft snapshots contain an image. A backup, which the Snapshot stream sends, is
 * an image followed by its CRC-32.
 */
import { ByteReader, ByteWriter } from "../kit/bytes.ts";
import { CHECKSUM_BYTES, crc32 } from "../kit/checksum.ts";
import { DecodeError } from "../kit/decode-error.ts";
import { StreamFrames, streamFrame } from "../kit/frame.ts";
import { Chunks } from "../raft/chunks.ts";
import type { EngineEntry } from "../storage/engine.ts";
import { chunksOfPages } from "./checkpoint.ts";
import { callEngine, eagerEngineOf, type Work } from "./engine.ts";
import type { Store } from "./store.ts";

export function* takeImage(): Work<readonly Uint8Array[]> {
  return (yield* callEngine("checkpoint")).map(streamFrame);
}

/** Replaces the entire contents of the store and its engine with the image. */
export function* restoreImage(store: Store, image: readonly Uint8Array[]): Work<void> {
  // Frames need no size limit here: a chunk must fit a record of any length, and a checksum protects the image.
  const frames = new StreamFrames(Number.POSITIVE_INFINITY);
  yield* callEngine(
    "restore",
    image.flatMap((part) => frames.push(part)),
  );
  yield* store.restore();
}

export function* takeBackup(store: Store): Work<{ readonly revision: number; readonly backup: Chunks }> {
  const image = yield* takeImage();
  const seal = new ByteWriter(CHECKSUM_BYTES);
  seal.u32(new Chunks(image).checksum());
  return { revision: store.mvcc.revision, backup: new Chunks([...image, seal.finish()]) };
}

/** Yields the image (the serialised form) of the entries, one frame at a time. */
export async function* imageOf(
  pages: AsyncIterable<readonly EngineEntry[]>,
  frameBytes?: number,
): AsyncGenerator<Uint8Array> {
  for await (const chunk of chunksOfPages(pages, frameBytes)) yield streamFrame(chunk);
}

/** A point-in-time backup of the store. For an on-disk store, each call of `read` reads the data again. */
export type OpenBackup = {
  readonly revision: number;
  read(): Iterable<Uint8Array> | AsyncIterable<Uint8Array>;
  close(): void;
};

export function* openBackup(store: Store): Work<OpenBackup> {
  const view = (yield* eagerEngineOf())?.view();
  if (view === undefined) {
    const { revision, backup } = yield* takeBackup(store);
    return { revision, read: () => backup.parts, close: () => undefined };
  }
  return { revision: store.mvcc.revision, read: () => sealed(imageOf(view.pages())), close: view.close };
}

async function* sealed(image: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
  let checksum = 0;
  for await (const part of image) {
    checksum = crc32(part, checksum);
    yield part;
  }
  const seal = new ByteWriter(CHECKSUM_BYTES);
  seal.u32(checksum);
  yield seal.finish();
}

/**
 * Verifies a backup's checksum and returns the image without it. Throws DecodeError if the backup is damaged or
 * incomplete.
 */
export function imageOfBackup(blobs: readonly Uint8Array[]): readonly Uint8Array[] {
  const backup = new Chunks(blobs);
  const image = backup.slice(0, backup.length - CHECKSUM_BYTES);
  const seal = new ByteReader(backup.read(image.length, backup.length)).u32("the checksum of the backup");
  if (seal !== image.checksum()) throw new DecodeError(image.length, "the backup does not match its checksum.");
  return image.parts;
}
