/** The directory handle behind fs.opendir. It lists the entries that existed when the directory was opened. */

/** Node's request object for an asynchronous call. Its `oncomplete` receives the result. */
type Waiting = { oncomplete(error: null, result?: unknown): void };

export class DirectoryHandle {
  #entries: readonly unknown[] | null;
  readonly #soon: (callback: () => void) => void;

  constructor(names: readonly unknown[], types: readonly number[], soon: (callback: () => void) => void) {
    this.#entries = names.length === 0 ? null : names.flatMap((name, i) => [name, types[i]]);
    this.#soon = soon;
  }

  /**
   * Reads all entries as one flat array of alternating names and types. Later calls yield null, for the end of the
   * directory.
   */
  read(_encoding: string, _bufferSize: number, request?: Waiting): unknown {
    const entries = this.#entries;
    this.#entries = null;
    if (request === undefined) return entries;
    this.#soon(() => request.oncomplete(null, entries));
    return undefined;
  }

  close(request?: Waiting): void {
    if (request !== undefined) this.#soon(() => request.oncomplete(null));
  }
}
