/** Compression without threads: the work is done at once, and its result is an event of its own. */
import type { Boot } from "../boot.ts";
import type { Internal } from "../internals.ts";

type Callback = (this: object, ...args: unknown[]) => void;
/** One of Node's native compressors. */
type Native = {
  onerror: Callback | undefined;
  init(...args: unknown[]): unknown;
  writeSync(...args: unknown[]): void;
  close(): void;
};

const CLASSES = ["Zlib", "BrotliEncoder", "BrotliDecoder", "ZstdCompress", "ZstdDecompress"];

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

    override init(...args: unknown[]): unknown {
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
