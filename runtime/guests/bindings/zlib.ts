/**
 * Simulates Node's zlib binding without threads. Each write is compressed immediately, and completes in a later event.
 */
import type { Boot } from "../boot.ts";
import type { Internal } from "../internals.ts";

type Callback = (this: object, ...args: unknown[]) => void;
/** The interface of Node's native compression and decompression classes, such as Zlib and BrotliEncoder. */
type Native = {
  onerror: Callback | undefined;
  init(...args: unknown[]): unknown;
  writeSync(...args: unknown[]): void;
  reset(): void;
  close(): void;
};

const CLASSES = ["Zlib", "BrotliEncoder", "BrotliDecoder", "ZstdCompress", "ZstdDecompress"];
const GZIP_MODE = 3;
/** The byte of a gzip header that names the operating system, and its value for Unix. */
const SYSTEM_OFFSET = 9;
const UNIX = 3;

export function makeZlib(boot: Boot): Internal {
  const real = boot.internals.internalBinding("zlib");
  const own: Internal = { ...real };
  for (const name of CLASSES)
    if (name in real) own[name] = withoutThread(real[name] as new (...args: unknown[]) => Native, boot);
  return own;
}

function withoutThread(Real: new (...args: unknown[]) => Native, boot: Boot): new (...args: unknown[]) => Native {
  return class extends Real {
    #done: Callback | undefined;
    #isClosed = false;
    readonly #isGzip: boolean;

    constructor(...args: unknown[]) {
      super(...args);
      this.#isGzip = args[0] === GZIP_MODE;
    }

    override init(...args: unknown[]): unknown {
      if (this.#isGzip) writeUnixHeaders(this, args.find((arg) => arg instanceof Uint32Array)!);
      this.#done = args.find((arg) => typeof arg === "function") as Callback | undefined;
      return super.init(...args);
    }

    write(...args: unknown[]): void {
      const { onerror } = this;
      let failure: unknown[] | null = null;
      this.onerror = (...details) => {
        failure = details;
      };
      try {
        this.writeSync(...args);
      } finally {
        this.onerror = onerror;
      }
      boot.soon(() => {
        if (this.#isClosed) return;
        if (failure === null) this.#done?.call(this);
        else onerror?.apply(this, failure);
      });
    }

    override close(): void {
      this.#isClosed = true;
      super.close();
    }
  };
}

/**
 * Makes a gzip compressor write Unix as the operating system in its header, so that output is the same on all
 * platforms. After each write, `state[0]` holds the number of free bytes left in the output buffer.
 */
function writeUnixHeaders(gzip: Native, state: Uint32Array): void {
  const { writeSync, reset } = gzip;
  let written = 0;
  gzip.reset = () => {
    written = 0;
    reset.call(gzip);
  };
  gzip.writeSync = (...args) => {
    writeSync.apply(gzip, args);
    const [output, offset, free] = args.slice(4) as [Uint8Array, number, number];
    const at = SYSTEM_OFFSET - written;
    written += free - state[0]!;
    if (at >= 0 && written > SYSTEM_OFFSET) output[offset + at] = UNIX;
  };
}
