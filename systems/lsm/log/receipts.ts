/**
 * A receipt is an empty file that says that the changes under its number exist: in the log with that number, or in the
 * tables of a manifest whose `logNumber` is higher. It is created only once one of them has a durable name.
 *
 * Each log has one, and the latest that a manifest has made obsolete is kept. So recovery notices a log that was
 * deleted, and a manifest that was replaced by an older one. A directory without receipts, such as
 * a checkpoint, is valid, and gets them when it is first opened.
 */
import { type Context, closeQuietly, corruption, MANIFEST, type NumberedFile, numberedPath } from "../files.ts";

export async function createReceipt({ host, directory }: Context, number: number): Promise<void> {
  await closeQuietly(await host.disk.open(numberedPath(directory, number, "receipt"), { create: true }));
}

/** `logs` are those from the manifest's `logNumber` on. Throws CORRUPTION. */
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
