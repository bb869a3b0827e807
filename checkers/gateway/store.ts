/** Every revision of the gateway's records, rebuilt from the commands that etcd applies. */
import type { Fields, Records, Stored } from "./model.ts";
import type { GatewayRecords } from "./record.ts";

export type Version = {
  readonly revision: number;
  /** The time at which the first etcd member applied this revision. */
  readonly timeUs: number;
  readonly stored: Records;
  /** The stored records without the malformed ones, which the gateway treats as absent when it routes an event. */
  readonly records: Records;
  /** The keys of the records that this revision wrote or deleted. */
  readonly changed: readonly string[];
};

type Write = { readonly key: string; readonly value?: string } | null;
type Operation = { readonly request_put?: Write; readonly request_delete_range?: Write };

/** Matches the etcd key of a configuration record. It does not match the gateway's `head` key. */
const KEY = /^\/gateway\/(spaces\/([^/]+)|in\/([^/]+)\/([^/]+)\/([^/]+))$/;

export class Store {
  /** All revisions, oldest first. An empty etcd store starts at revision 1. */
  readonly versions: Version[] = [{ revision: 1, timeUs: 0, stored: new Map(), records: new Map(), changed: [] }];

  get latest(): Version {
    return this.versions.at(-1)!;
  }

  /**
   * Adds the revision that an etcd command created. Returns false if the command changed nothing, or was already added.
   */
  apply({ kind, request, answer, revision }: GatewayRecords["etcd.applied"], timeUs: number): boolean {
    if (revision <= this.latest.revision) return false;
    const branch = (answer as { readonly succeeded?: boolean }).succeeded === true ? "success" : "failure";
    const operations: readonly Operation[] =
      kind === "txn" ? (request as Record<typeof branch, Operation[]>)[branch] : [{ [`request_${kind}`]: request }];
    const stored = new Map<string, Stored>(this.latest.stored);
    const changed: string[] = [];
    for (const { request_put: put, request_delete_range: deletion } of operations) {
      const [, key, name, space = name, kind = "spaces", id = name] = KEY.exec((put ?? deletion)?.key ?? "") ?? [];
      if (key === undefined) continue;
      changed.push(key);
      if (put?.value === undefined) stored.delete(key);
      else {
        const fields = JSON.parse(put.value.slice(put.value.indexOf("{"))) as Fields;
        stored.set(key, { space: space!, kind, id: id!, fields, revision, isMalformed: !put.value.startsWith("1 ") });
      }
    }
    const records = new Map([...stored].filter(([, { isMalformed }]) => isMalformed !== true));
    this.versions.push({ revision, timeUs, stored, records, changed });
    return true;
  }

  /** Returns the store's latest revision at the given time. */
  revisionAt(timeUs: number): number {
    return this.versions.findLast((version) => version.timeUs <= timeUs)?.revision ?? 1;
  }

  /** Returns the version at `revision` and all later versions. */
  from(revision: number): Version[] {
    return this.versions.filter((version) => version.revision >= revision);
  }

  at(revision: number): Version | undefined {
    return this.versions.find((version) => version.revision === revision);
  }
}
