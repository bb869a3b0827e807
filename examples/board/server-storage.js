// Keeps each document in one file, which is replaced atomically after changes. It needs no record.
import fs from "node:fs";
import path from "node:path";
import { CrdtDocument } from "seedbed/crdt";

/** A name becomes a file name, so it has no dot and no slash. Capitals would collide on some file systems. */
const NAME = /^[a-z0-9-]{1,64}$/;

/** Creates the data folder, and syncs the renames that a killed server may have left unsynced. */
export async function prepareFolder(folder) {
  if (!fs.existsSync(folder)) fs.mkdirSync(folder);
  await syncFolder(path.dirname(path.resolve(folder)));
  await syncFolder(folder);
}

/**
 * Loads a document, and writes it after every change. `synced()` resolves once all changes so far would survive a power
 * loss. It throws if the name is invalid or the file is damaged, and never overwrites such a file.
 */
export function openDocument(folder, name) {
  if (!NAME.test(name)) throw new Error("A name must have 1 to 64 lowercase letters, digits and hyphens.");
  const file = path.join(folder, `${name}.crdt`);
  const isNew = fs.statSync(file, { throwIfNoEntry: false }) === undefined;
  const document = isNew ? CrdtDocument.open() : CrdtDocument.open(fs.readFileSync(file));
  let lastWrite = Promise.resolve();
  let isWriteQueued = false;

  // Writes run one at a time, and all changes that arrive during one write share the next. A write that fails is an
  // unhandled rejection, which ends the server. Its clients send the unsaved changes again after the restart.
  document.subscribe(() => {
    if (isWriteQueued) return;
    isWriteQueued = true;
    lastWrite = lastWrite.then(() => {
      isWriteQueued = false;
      return replaceFile(file, document.save());
    });
  });
  return { document, synced: () => lastWrite };
}

async function replaceFile(file, bytes) {
  const handle = await fs.promises.open(`${file}.new`, "w");
  await handle.writeFile(bytes);
  await handle.sync();
  await handle.close();
  await fs.promises.rename(`${file}.new`, file);
  await syncFolder(path.dirname(file));
}

async function syncFolder(folder) {
  // Windows cannot sync a folder.
  if (process.platform === "win32") return;
  const handle = await fs.promises.open(folder, "r");
  await handle.sync();
  await handle.close();
}
