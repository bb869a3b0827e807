/** Every revision of the gateway's records, rebuilt from the commands that etcd applies. */
import type { Fields, Records, Stored } from "./model.ts";
import type { GatewayRecords } from "./record.ts";

export type Version = {
  readonly revision: number;
  /** When the first member applied it. */
  readonly timeUs: number;
  readonly stored: Records;
  /** Without the malformed ones, which count as absent when an event is routed. */
  readonly records: Records;
  /** The records that it wrote or deleted. */
  readonly changed: readonly string[];
};

type Write = { readonly key: string; readonly value?: string } | null;
type Operation = { readonly request_put?: Write; readonly request_delete_range?: Write };

/** Leaves out the key `head`. */
const KEY = /^\/gateway\/(spaces\/([^/]+)|in\/([^/]+)\/([^/]+)\/([^/]+))$/;

export class Store {
  /** A new etcd is at revision 1. */
  readonly versions: Version[] = [{ revision: 1, timeUs: 0, stored: new Map(), records: new Map(), changed: [] }];

  get latest(): Version {
    return this.versions.at(-1)!;
  }

  /** Returns false if the command changed nothing, or was applied before. */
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

  /** The revision that was the latest at this time. */
  revisionAt(timeUs: number): number {
    return this.versions.findLast((version) => version.timeUs <= timeUs)?.revision ?? 1;
  }

  /** That revision and all later ones. */
  from(revision: number): Version[] {
    return this.versions.filter((version) => version.revision >= revision);
  }

  at(revision: number): Version | undefined {
    return this.versions.find((version) => version.revision === revision);
  }
}
