/**
 * Makes the streams of a Blob deterministic. Node 24 and later feed them from callbacks of the real event loop, for
 * which the simulator does not wait. In a run, an ordinary stream serves the bytes from memory instead.
 */
import { type Replace, simulate } from "./kit.ts";

/** Maximum size of a chunk of a Blob's stream, the same as in Node. */
const CHUNK_BYTES_MAX = 65_536;

export function guardBlobs(replace: Replace): void {
  replace(
    Blob.prototype,
    "stream",
    simulate((_owner, self, args, real) => (self instanceof Blob ? streamOf(self) : real.apply(self, args))),
  );
  // `Blob.prototype.textStream` exists since Node 24.
  replace(
    Blob.prototype,
    "textStream",
    simulate((_owner, self, args, real) =>
      self instanceof Blob ? streamOf(self).pipeThrough(new TextDecoderStream()) : real.apply(self, args),
    ),
  );
}

function streamOf(blob: Blob): ReadableStream {
  let bytes: Uint8Array | null = null;
  let offset = 0;
  return new ReadableStream({
    type: "bytes",
    pull: async (controller) => {
      bytes ??= new Uint8Array(await blob.arrayBuffer());
      if (offset < bytes.length) {
        controller.enqueue(bytes.slice(offset, offset + CHUNK_BYTES_MAX));
        offset += CHUNK_BYTES_MAX;
        return;
      }
      controller.close();
      controller.byobRequest?.respond(0);
    },
  });
}
