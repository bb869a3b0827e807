/** Client helpers for long-running tasks: watches and lease renewals that survive failures of members, and backups. */
import type { Host } from "../../sim/host.ts";
import { arrayOfBytes } from "./bytes.ts";
import type { EtcdClient } from "./client.ts";
import type { Event, Id, Message } from "./messages.ts";

export type Following = {
  readonly create: Partial<Message<"WatchCreateRequest">> & { readonly start_revision: number };
  /** Called with the events of whole revisions, in order and without duplicates. */
  readonly onEvents: (events: readonly Event[]) => void;
  /** Interval between checks that the watched member keeps up with the cluster. */
  readonly lookEveryUs: number;
  readonly isWanted: () => boolean;
};

/**
 * Watches while `isWanted` returns true, and resumes at another member if the current one fails or lags. Resolves with
 * the member's response if it cancels the watch, as after a compaction, and otherwise with null. Needs a client that
 * nothing else uses. Throws RangeError if `start_revision` is below 1.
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
 * Renews a lease at the current leader, three times per time to live, while `isWanted` returns true. Resolves with
 * false if the lease has ended, and otherwise with true. Needs a client that nothing else uses.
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

/**
 * Downloads a backup of the whole store, which can be passed as `backup` to a new cluster. Resolves with null if the
 * stream fails or does not finish within `timeoutUs`.
 */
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
