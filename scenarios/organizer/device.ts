/**
 * A simulated device of the organizer, and the client that triggers user actions on it. The device replies once the
 * action is saved.
 */
import type { Client, Outcome } from "../../run/scenario.ts";
import { DiskError, type Host } from "../../sim/host.ts";
import { removeTree } from "../../systems/kit/folders.ts";
import { jsonCodec } from "../../systems/kit/json-codec.ts";
import { compareText } from "../../systems/kit/text.ts";
import { openLsm } from "../../systems/lsm/lsm.ts";
import type { Change } from "../../systems/organizer/change.ts";
import { type ChangeLog, STORE_OPTIONS } from "../../systems/organizer/change-log.ts";
import { Notebook } from "../../systems/organizer/notebook.ts";
import { Sync, type SyncOptions } from "../../systems/organizer/sync.ts";
import { StorageError } from "../../systems/storage/store.ts";
import { FAULTY_ACTOR } from "./faulty-peer.ts";
import { type Action, notesOf, User } from "./user.ts";

export type DeviceOptions = SyncOptions & { readonly memtableBytes: number };

export type DeviceRecords = {
  /** The device's current set of changes. `isSettled` is true if all are saved and every link to a peer is in sync. */
  readonly "organizer-state": { readonly have: ReadonlyMap<string, number>; readonly isSettled: boolean };
  /** The connection to a configured peer has closed. The value is the reason. */
  readonly "organizer-dropped": string;
};

type Message = { readonly type: "act" | "saved"; readonly id: number; readonly action: Action | "look" };

const DIRECTORY = "/notes";
const USER_PORT = 7;
const TIMEOUT_US = 300_000;
const CODEC = jsonCodec<Message>();

export async function runDevice(host: Host, { memtableBytes, ...options }: DeviceOptions): Promise<void> {
  const notebook = await load(host, memtableBytes);
  if (notebook === null) return;
  const { log } = notebook;
  const sync = new Sync(host, log, options);
  const user = new User(host, notebook);
  const report = reporter(host, notebook, sync);
  let isActing = false;
  const onChange = (): void => {
    if (log.failure !== null) host.timers.after(host.random.below(50_000), () => host.exit("The disk failed."));
    host.always(!log.have.has(FAULTY_ACTOR), "invalid-changes-refused");
    if (!isActing) report();
  };
  for (const source of [log, sync]) source.listeners.add(onChange);
  report();
  const lastIds = new Map<string, number>();
  const socket = host.net.open<Message>({
    port: USER_PORT,
    codec: CODEC,
    onMessage: async (message, from) => {
      if (message.id <= (lastIds.get(from.host) ?? 0)) return;
      lastIds.set(from.host, message.id);
      try {
        isActing = true;
        if (message.action !== "look") user.act(message.action);
        isActing = false;
        report();
        const have = new Map(log.have);
        await log.saved();
        host.observe("organizer-saved", () => have);
        socket.send(from, { ...message, type: "saved" });
      } catch (error) {
        if (!(error instanceof StorageError)) throw error;
        isActing = false;
      }
    },
  });
}

/**
 * Opens the device's notebook. After a storage error it exits the process and returns null. A corrupt directory is
 * removed first, as its owner would do, so that the notes are restored from other devices.
 */
async function load(host: Host, memtableBytes: number): Promise<Notebook | null> {
  try {
    const store = await openLsm(host, DIRECTORY, { ...STORE_OPTIONS, memtableBytes });
    return await Notebook.load(host, store);
  } catch (error) {
    if (!(error instanceof StorageError)) throw error;
    if (error.code === "CORRUPTION") {
      host.mark("organizer.directory-removed");
      await removeTree(host, DIRECTORY).catch((cause: unknown) => cause instanceof DiskError || Promise.reject(cause));
    }
    host.exit(error.message);
    return null;
  }
}

/** Returns a function that publishes the device's current notes, save status and sync status as observations. */
function reporter(host: Host, { log, outline }: Notebook, sync: Sync): () => void {
  let shownCount = -1;
  let savedCount = -1;
  let have: ReadonlyMap<string, number> = new Map();
  const wasLinked = sync.peers.map(() => false);
  return () => {
    if (shownCount !== log.entries.length) {
      shownCount = log.entries.length;
      have = new Map(log.have);
      const notes = notesOf(outline);
      host.sometimes(
        notes.some(({ isFlagged }) => isFlagged),
        "organizer: a note is edited while another device deletes it",
      );
      host.sometimes(hasCancelledMove(log), "organizer: concurrent moves would form a cycle");
      host.observe("organizer-view", () => ({ have, notes }));
    }
    if (log.isSaved && savedCount !== shownCount) {
      savedCount = shownCount;
      host.observe("organizer-saved", () => have);
    }
    const links = [...sync.links];
    for (const { isSynced, connection } of links)
      if (isSynced) host.observe("organizer-synced", () => ({ peer: connection.remote.host, have }));
    sync.peers.forEach(({ link, problem }, i) => {
      if (wasLinked[i] && link === null) host.observe("organizer-dropped", () => problem);
      wasLinked[i] = link !== null;
    });
    const isSettled = log.isSaved && links.every(({ isSynced }) => isSynced) && !wasLinked.includes(false);
    host.observe("organizer-state", () => ({ have, isSettled }));
  };
}

/**
 * True if some note is not at the place that its latest move or deletion specified, which means that the move was
 * cancelled.
 */
function hasCancelledMove({ entries, outline }: ChangeLog): boolean {
  const latest = new Map<string, Change>();
  for (const { change } of entries) {
    for (const { kind, note } of change.edits) {
      const known = latest.get(note) ?? change;
      const isLatest = (change.time - known.time || compareText(change.actor, known.actor)) >= 0;
      if ((kind === "move" || kind === "delete") && isLatest) latest.set(note, change);
    }
  }
  return [...latest].some(([note, { edits }]) => !edits.includes(outline.placeOf(note)));
}

/** Returns a client that triggers user actions. An operation's `f` names the action, and its value names the device. */
export function userClient(host: Host): Client {
  let lastId = 0;
  let finish = (): void => {};
  const socket = host.net.open<Message>({
    port: 0,
    codec: CODEC,
    onMessage: ({ id }) => void (id === lastId && finish()),
  });
  return {
    invoke: ({ f, value }) =>
      new Promise<Outcome>((resolve) => {
        const timer = host.timers.after(TIMEOUT_US, () => resolve({ type: "info", error: "timeout" }));
        finish = () => {
          timer.cancel();
          resolve({ type: "ok" });
        };
        socket.send({ host: value as string, port: USER_PORT }, { type: "act", id: ++lastId, action: f as Action });
      }),
  };
}
