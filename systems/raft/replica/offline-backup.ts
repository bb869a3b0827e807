/** Takes a backup from the folder of a stopped replica. It needs no quorum, and changes no file. */
import type { Host } from "../../../sim/host.ts";
import { demand, releaseFolder, withFolders } from "../../kit/demands.ts";
import { FROM_UPGRADE, textOfGroup } from "../group-id.ts";
import { UntrustedDiskError } from "../recovery.ts";
import { decodeImage } from "../snapshot-image.ts";
import { loadData } from "../snapshot-reader.ts";
import { readOwner, verifyStorage } from "../storage.ts";
import { encodeBackup, type ReplicaBackup } from "./backup.ts";
import { Calls, ReplicaError } from "./calls.ts";
import { readGroup } from "./founders.ts";
import { Machine } from "./machine.ts";
import { readOutcomes } from "./outcome-file.ts";
import {
  type MachineDefinition,
  type MachineOptions,
  type ReplicaOptions,
  type Settings,
  type WithVersion,
  settingsOf,
} from "./options.ts";

/** The options of `backUpFolder`: those of `startReplica` that define the state machine, and the folder. */
export type BackupOptions<State, Command, Result> = Pick<
  ReplicaOptions<State, Command, Result>,
  "initial" | "apply" | "stateCodec" | "folder"
>;

/** Returns a backup of a stopped member whose state machine declares a version. */
export function backUpFolder<State, Command, Result>(
  host: Host,
  options: WithVersion<BackupOptions<State, Command, Result>, State, Command, Result>,
): Promise<ReplicaBackup>;
/**
 * Returns a backup of the state in a stopped member's folder, for a group that has lost its quorum. It applies the
 * whole log, including entries that the member did not know to be committed, because a leader may have acknowledged
 * them. Rejects with RangeError for invalid options or a folder that is in use, with the ReplicaError "refused" if the
 * folder is damaged, holds no state or has a command that throws only in this replay, and with DiskError if the disk
 * fails.
 *
 * Open the host with `isClusterFirst: false` and without `incarnation`. `openHost` then refuses a mistyped directory
 * instead of creating it.
 */
export function backUpFolder<State, Command, Result>(
  host: Host,
  options: BackupOptions<State, Command, Result>,
): Promise<ReplicaBackup>;
export async function backUpFolder<State, Command, Result>(
  host: Host,
  options: MachineOptions<State, Command, Result>,
): Promise<ReplicaBackup> {
  demand(Object(options) === options, "options", "an object", options);
  // Accept the member's own options too. Those that concern the network have no effect on a backup.
  const { join, restore, ...own } = options as typeof options & { join?: unknown; restore?: unknown };
  const settings = settingsOf(host, { ...own, members: [host.name], canChange: false, port: 1 });
  return await backUpWith(host, settings, options);
}

/** Takes the backup for `backUpFolder`, with validated options. */
export async function backUpWith<State, Command>(
  host: Host,
  settings: Settings,
  options: MachineDefinition<State, Command>,
): Promise<ReplicaBackup> {
  const backup = await withFolders(host, [settings.folder], () =>
    replay(host, settings, options).catch((error: unknown) => {
      if (!(error instanceof UntrustedDiskError)) throw error;
      throw new ReplicaError("refused", `The folder ${settings.folder} cannot be backed up. ${error.message}`);
    }),
  );
  releaseFolder(host, settings.folder);
  return backup;
}

async function replay<State, Command>(
  host: Host,
  settings: Settings,
  options: MachineDefinition<State, Command>,
): Promise<ReplicaBackup> {
  const { folder } = settings;
  const id = await readOwner(host, folder);
  if (id === null) throw new UntrustedDiskError("It holds no member of a group.");
  const { snapshot, entries } = await verifyStorage(host, folder, id);
  const machine = new Machine(
    options,
    new Calls(host, settings, { node: null, problem: "It is stopped.", isReady: false, isLegacy: false }),
  );
  machine.earlierOutcomes = await readOutcomes(host, folder);
  machine.onHalt = (problem) => {
    if (machine.hasFailedReplay) throw new UntrustedDiskError(problem);
    const { current, declared } = machine.versions;
    const cause = current > declared ? `options.version is ${declared}` : "options.upgrade threw";
    throw new UntrustedDiskError(`It needs the code of version ${current}, but ${cause}.`);
  };
  if (snapshot !== null) machine.restore(decodeImage(await loadData(host, folder, snapshot)).state);
  for (const entry of entries) if (entry.data.length > 0 && entry.isConfiguration !== true) machine.apply(entry);
  machine.checkReplay(host);
  machine.adoptEarlierSessions();
  const group = (await readGroup(host, folder)) ?? null;
  const last = entries.at(-1) ?? snapshot;
  if (last === null || (group !== null && group.origin !== FROM_UPGRADE && !machine.isCurrent))
    throw new UntrustedDiskError("Its member has not received the group's state yet.");
  return { bytes: encodeBackup(machine.backup()), group: textOfGroup(group), term: last.term, index: last.index };
}
