/**
 * Decides whether other nodes have a copy of this node's map. If they do, the node may start with damaged or lost
 * files, and fetches what it lacks.
 *
 * The first node of a cluster may have no contact but itself, and a lost disk takes its list of neighbours with it. So
 * the node also records that it has peers in `disk.markers`, which survive the loss of the disk.
 */
import type { Host } from "../../sim/host.ts";
import type { DiskHost } from "../kit/files.ts";
import { type Protection, verifyJournal } from "../kit/journal-damage.ts";
import { hasLeft } from "./gm/record.ts";
import type { GlobalMembership } from "./membership.ts";
import type { MembershipOptions } from "./options.ts";
import { loadViews } from "./overlay/storage.ts";

/**
 * Returns the options that decide whether the map may be opened with damaged files. It may if other nodes have a copy,
 * or with `skipsDamage`. `known` are the nodes in this node's stored overlay views.
 */
export function protectionOf(
  { name, disk }: Pick<Host, "name" | "disk">,
  options: MembershipOptions,
  known: readonly string[],
): Protection {
  const knowsOthers = [...options.overlay.contacts, ...options.probe.contacts, ...known].some((node) => node !== name);
  const hasPeers = knowsOthers || disk.markers?.has(markerOf(options)) === true;
  return { hasPeers, skipsDamage: options.skipsDamage === true };
}

/** Records in `disk.markers` whether the cluster has another member that has not left, and keeps that current. */
export function followMembers({ disk }: Pick<Host, "disk">, options: MembershipOptions, gm: GlobalMembership): void {
  let isSet: boolean | null = null;
  const update = (): void => {
    const hasOthers = gm.records().some((record) => record.node !== gm.self && !hasLeft(record));
    if (hasOthers !== isSet) disk.markers?.[hasOthers ? "add" : "delete"](markerOf(options));
    isSet = hasOthers;
  };
  if (gm.size > 1) update();
  gm.onChange(({ after }) => {
    if (after?.node !== gm.self && (isSet !== true || after === null || hasLeft(after))) update();
  });
}

/** Checks the map's files without changing them. Rejects with DataLossError if `startMembership` would. */
export async function verifyMap(
  host: DiskHost & Pick<Host, "name" | "observe">,
  options: MembershipOptions,
): Promise<void> {
  const protection = protectionOf(host, options, await loadViews(host, options.overlay.folder));
  if (!protection.hasPeers) await verifyJournal(host, options.kv.folder, protection);
}

function markerOf({ kv }: MembershipOptions): string {
  return `peers of ${kv.folder}`;
}
