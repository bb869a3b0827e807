/** Divides the work on a large state into slices, between which other events run. Snapshots and backups share it. */
import { BACKLOG_BLOCKS_MAX } from "./snapshot-draft.ts";

/**
 * The size of a slice is this fraction of the bytes encoded so far, but between 1 and `BACKLOG_BLOCKS_MAX` blocks.
 * Slices grow because a busy node runs only one slice in each turn of its event loop, so small slices would make a
 * large snapshot very slow.
 */
const SLICE_SHARE = 1 / 16;

/**
 * Yields the pieces in parts of at most `blockBytes`, and null wherever the caller should pause. `nextPiece` returns
 * null after the last piece.
 */
export function* inSlices(nextPiece: () => Uint8Array | null, blockBytes: number): Generator<Uint8Array | null> {
  let work = 0;
  let sliceEnd = blockBytes;
  for (let piece = nextPiece(); piece !== null; piece = nextPiece()) {
    // An empty piece means that the encoder has worked without output, and counts as one block of work.
    for (let at = 0; at === 0 || at < piece.length; at += blockBytes) {
      const part = piece.length <= blockBytes ? piece : piece.subarray(at, at + blockBytes);
      yield part;
      work += part.length || blockBytes;
      if (work < sliceEnd) continue;
      sliceEnd = work + Math.max(blockBytes, Math.min(SLICE_SHARE * work, BACKLOG_BLOCKS_MAX * blockBytes));
      yield null;
    }
  }
}
