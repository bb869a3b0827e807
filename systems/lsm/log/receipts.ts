/**
 * A receipt is an empty file that proves that a log with the same number was created. Its changes must therefore be in
 * that log, or in the tables of a manifest whose `logNumber` is higher. A receipt is created only once that log or
 * manifest has a durable directory entry.
 *
 * Each log has a receipt, and the receipt of the last obsolete log is kept. So recovery detects a deleted log, and a
 * manifest that was replaced by an older one. A directory without receipts, such as a checkpoint, is valid, and gets
 * them when it is first opened.
 */
import { type Context, closeQuietly, corruption, MANIFEST, type NumberedFile, numberedPath } from "../files.ts";

export async function createReceipt({ host, directory }: Context, number: number): Promise<void> {
  await closeQuietly(await host.disk.open(numberedPath(directory, number, "receipt"), { create: true }));
}

/** Throws CORRUPTION if a receipt names a log that the manifest still needs, but that is missing from `logs`. */
export function checkReceipts(
  directory: string,
  receipts: readonly NumberedFile[],
  logs: readonly NumberedFile[],
  logNumber: number,
): void {
  const lost = receipts.find(({ number }) => number >= logNumber && !logs.some((log) => log.number === number));
  if (lost === undefined) return;
  const path = numberedPath(directory, lost.number, "log");
  throw corruption(directory, `the log ${path} is missing, or ${MANIFEST} was replaced by an older one`);
}
