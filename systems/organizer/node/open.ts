/** Opens the notes in a directory of the real disk. */
import { openLsm } from "../../lsm/lsm.ts";
import { nativeCrc32, openStore } from "../../storage/node/directory.ts";
import type { Store } from "../../storage/store.ts";
import { FORMAT_VERSION } from "../change.ts";
import { STORE_OPTIONS } from "../change-log.ts";
import { eraseDeletedText } from "../erasure.ts";
import { Notebook } from "../notebook.ts";

export type OpenNotebook = {
  readonly notebook: Notebook;
  /** The store that holds the changes. Applications may use keys that do not begin with "change/" or "erasure". */
  readonly store: Store;
  /** Saves what is pending, erases deleted text from the files, and releases the directory. Rejects with StorageError. */
  close(): Promise<void>;
};

/** Opens or creates the directory, and locks it until `close`. Rejects with StorageError. */
export function open(directory: string): Promise<OpenNotebook> {
  return openStore(directory, { name: "organizer", version: FORMAT_VERSION }, async (opened) => {
    const store = await openLsm(opened.host, "/", STORE_OPTIONS, { checksum: nativeCrc32 });
    const notebook = await Notebook.load(opened.host, store);
    let closing: Promise<void> | null = null;
    const close = (): Promise<void> =>
      eraseDeletedText(notebook.log, store)
        .finally(() => store.close())
        .finally(() => opened.close());
    return { notebook, store, close: () => (closing ??= close()) };
  });
}
