// Keeps a document in IndexedDB, as a log of changes to which all tabs append. It works for any record.

/** After this many changes, a tab replaces the log by one save. */
const CHANGES_MAX = 500;
/** The origin of changes that were read from the log. */
const STORAGE = Symbol("storage");

/**
 * Loads the stored changes into the document, and stores all further ones. It rejects, and leaves the stored data
 * alone, if that cannot be read. `onError` is called if a later write fails, for example on a full disk.
 */
export async function persist(document, name, onError) {
  const opening = indexedDB.open(name);
  opening.onupgradeneeded = () => opening.result.createObjectStore("log", { autoIncrement: true });
  const database = await resultOf(opening);
  let changeCount = 0;

  function openLog() {
    const transaction = database.transaction("log", "readwrite");
    transaction.onabort = () => {
      // The log now lacks a change, so the next write must be a whole save.
      changeCount = CHANGES_MAX;
      onError(transaction.error);
    };
    return transaction.objectStore("log");
  }

  // One transaction reads and replaces the log, so no other tab can append in between.
  async function compact() {
    changeCount = 0;
    const log = openLog();
    const entries = await resultOf(log.getAll());
    for (const changes of entries) document.receive(changes, { origin: STORAGE });
    const save = document.save();
    log.clear();
    log.add(save);
  }

  await compact();
  document.subscribe(({ changes, origin }) => {
    if (origin === STORAGE) return;
    const log = openLog();
    log.add(changes);
    // Commit at once, because the user may be about to close the tab.
    log.transaction.commit();
    if (++changeCount > CHANGES_MAX) compact().catch(onError);
  });
}

function resultOf(request) {
  return new Promise((resolve, reject) => {
    request.onsuccess = () => resolve(request.result);
    request.onerror = () => reject(request.error);
  });
}
