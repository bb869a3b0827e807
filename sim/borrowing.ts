/**
 * Marks a connection's `onData` callback as not keeping its bytes after it returns, so that a real socket need not copy
 * them out of its read buffer. The mark is on the function, so that a wrapper, which may keep the bytes, does not
 * inherit it.
 */
import type { ConnectionHandlers } from "./host.ts";

type OnData = ConnectionHandlers["onData"] & { borrowsBytes?: true };

export function borrowing(onData: OnData): OnData {
  onData.borrowsBytes = true;
  return onData;
}

export function isBorrowing(onData: OnData): boolean {
  return onData.borrowsBytes === true;
}
