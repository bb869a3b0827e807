/** An open directory, as fs.opendir reads it: all of its names at the time when it was opened. */

/** What hears of the result of a call that completes later. */
type Waiting = { oncomplete(error: null, result?: unknown): void };

export class DirectoryHandle {
  #entries: readonly unknown[] | null;
  readonly #soon: (callback: () => void) => void;

  constructor(names: readonly unknown[], types: readonly number[], soon: (callback: () => void) => void) {
    this.#entries = names.length === 0 ? null : names.flatMap((name, i) => [name, types[i]]);
    this.#soon = soon;
  }

  /** Names and types in turn; null at the end. */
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
