/** What takes a client more than one request: watches and leases that outlive members and leaders, and backups. */
import type { Host } from "../../sim/host.ts";
import { arrayOfBytes } from "./bytes.ts";
import type { EtcdClient } from "./client.ts";
import type { Event, Id, Message } from "./messages.ts";

export type Following = {
  readonly create: Partial<Message<"WatchCreateRequest">> & { readonly start_revision: number };
  /** Whole revisions, in order, each once. */
  readonly onEvents: (events: readonly Event[]) => void;
  /** Between two looks at whether the member keeps up with the group. */
  readonly lookEveryUs: number;
  readonly isWanted: () => boolean;
};

/**
 * Watches for as long as it is wanted, and goes on at another member when one fails or falls behind. Resolves with the
 * response by which a member has canceled the watch (a compaction has overtaken it), otherwise with null. It needs a client of
 * its own, and throws RangeError without a revision to start at.
 */
export async function follow(
  host: Host,
  client: Pick<EtcdClient, "call" | "watch">,
  following: Following,
): Promise<Message<"WatchResponse"> | null> {
  const { create, onEvents, lookEveryUs, isWanted } = following;
  if (create.start_revision < 1) throw new RangeError("A watch can only be resumed if it has a start_revision.");
  let next = create.start_revision;
  let cancelation: Message<"WatchResponse"> | null = null;
  while (isWanted() && cancelation === null) {
    const parts: Event[] = [];
    const onResponse = (response: Message<"WatchResponse">): void => {
      if (response.canceled) cancelation = response;
      for (const event of response.events) parts.push(event);
      if (response.fragment || response.created || response.canceled) return;
      next = Math.max(next, 1 + (parts.at(-1)?.kv?.mod_revision ?? response.header?.revision ?? 0));
      if (parts.length > 0) onEvents(parts.splice(0));
    };
    const watch = await client.watch({ ...create, start_revision: next }, onResponse, () => undefined);
    let isKeepingUp = true;
    while (isKeepingUp && isWanted() && cancelation === null) {
      const before = { next, parts: parts.length };
      const newest = await client.call("kv/range", { key: "\0", count_only: true });
      watch?.requestProgress();
      await host.timers.sleep(lookEveryUs);
      const hasMoved = next > before.next || parts.length > before.parts;
      isKeepingUp = hasMoved || (newest.kind === "answered" && next > (newest.response.header?.revision ?? 0));
    }
    watch?.close();
  }
  return cancelation;
}

/**
 * Renews a lease three times in its time to live, at whoever leads, for as long as it is wanted. Resolves with false when the
 * lease has ended. It needs a client of its own.
 */
export async function keepAlive(
  host: Host,
  client: Pick<EtcdClient, "call">,
  ID: Id,
  isWanted: () => boolean,
): Promise<boolean> {
  while (isWanted()) {
    const outcome = await client.call("lease/keepalive", { ID });
    if (outcome.kind !== "answered") continue;
    if (outcome.response.TTL === 0) return false;
    await host.timers.sleep(Math.floor((outcome.response.TTL * 1_000_000) / 3));
  }
  return true;
}

export type Backup = { readonly revision: number; readonly blobs: readonly Uint8Array[] };

/** The whole store, for `backup` of a new cluster. Null: the stream broke, or has not ended in time. */
export async function fetchBackup(
  host: Host,
  client: Pick<EtcdClient, "stream">,
  timeoutUs: number,
): Promise<Backup | null> {
  const blobs: Uint8Array[] = [];
  let end: (backup: Backup | null) => void = () => undefined;
  const ended = new Promise<Backup | null>((resolve) => {
    end = resolve;
  });
  const onResponse = ({ header, blob, remaining_bytes }: Message<"SnapshotResponse">): void => {
    blobs.push(arrayOfBytes(blob));
    if (remaining_bytes === 0) end({ revision: header?.revision ?? 0, blobs });
  };
  const stream = await client.stream("maintenance/snapshot", {}, onResponse, () => end(null));
  if (stream === null) return null;
  const timer = host.timers.after(timeoutUs, () => end(null));
  const backup = await ended;
  timer.cancel();
  stream.close();
  return backup;
}
