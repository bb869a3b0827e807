/**
 * A monitor that executes the committed log on the reference model (model.ts). After every entry, the store must be at
 * the same revision as the model. This reveals the changes of every revision, even if no client watched them. It also
 * checks that a session's command takes effect only once, and that alarms refuse exactly the right commands.
 */
import type { Monitor, Violation } from "../monitor.ts";
import { AlarmModel } from "./alarms.ts";
import { LeaseLog } from "./lease-log.ts";
import { type Change, deleted, execute } from "./model.ts";
import type { EtcdAppliedRecord, EtcdRecords } from "./record.ts";
import { type Fields, plain, textOf } from "./requests.ts";
import { RevisionLog } from "./revision-log.ts";

const METHODS: { readonly [kind: string]: string } = { put: "kv/put", delete_range: "kv/deleterange", txn: "kv/txn" };

export class EtcdLogMonitor implements Monitor<EtcdRecords> {
  readonly name: string = "etcd.follows-log";
  readonly listens: Monitor<EtcdRecords>["listens"] = {
    "etcd.applied": (record, { isQuarantined, timeUs }) => {
      // Ignore a quarantined replica, because its log may contain entries that the cluster never committed.
      if (!isQuarantined) this.applied(record, timeUs);
    },
  };
  readonly violations: Violation[] = [];
  /** The changes of each revision, as the model derives them from the Raft log. */
  readonly log: RevisionLog = new RevisionLog();
  readonly leases: LeaseLog = new LeaseLog();
  /**
   * The index of the last entry processed. No entry is missed, because the first member to apply an entry has applied
   * all earlier ones, or a snapshot of them.
   */
  #index = 0;
  #entries = 0;
  /** The session commands that were executed, as "lease/sequence". */
  readonly #done: Set<string> = new Set();
  /** Leases that were revoked, and not granted again. */
  readonly #ended: Set<string> = new Set();
  readonly #alarms = new AlarmModel();

  judged(): number {
    return this.#entries;
  }

  applied(record: EtcdAppliedRecord, timeUs: number = 0): void {
    const { host, index, kind, refused, revision, session } = record;
    // Stop after a violation: once the store and the model diverge, requests refer to revisions that the model lacks.
    if (index <= this.#index || this.violations.length > 0) return;
    this.#index = index;
    this.#entries += 1;
    this.leases.add(record, timeUs);
    const isRepeated = session !== undefined && this.#done.has(session);
    if (session !== undefined && refused === null) this.#done.add(session);
    const objection = isRepeated ? null : (this.#alarms.check(record) ?? this.#checkSession(record));
    if (objection !== null)
      this.violations.push({
        message: `Entry ${index} (${kind} at ${host}) ${objection}.`,
        host,
        evidence: { index },
      });
    const changes = refused === null && !isRepeated ? this.#changesOf(record) : [];
    if (changes.length > 0) this.log.add(this.log.last + 1, changes);
    if (revision === this.log.last || this.violations.length > 0) return;
    const message = `${host} is at revision ${revision} after entry ${index} (${kind}), but the log implies revision ${this.log.last}.`;
    this.violations.push({ message, host, evidence: { index } });
  }

  /**
   * Returns a violation message if the command was executed after its session's lease was revoked, or else null.
   * Without the session, the store can no longer detect a retry.
   */
  #checkSession({ kind, request, refused, session = "" }: EtcdAppliedRecord): string | null {
    if (refused !== null) return null;
    const [lease = ""] = session.split("/");
    if (this.#ended.has(lease)) return "was applied in a session that had ended";
    if (kind === "lease_revoke") this.#ended.add(textOf((request as Fields)["ID"]));
    if (kind === "lease_grant") this.#ended.delete(textOf((request as Fields)["ID"]));
    return null;
  }

  #changesOf({ kind, request }: EtcdAppliedRecord): readonly Change[] {
    const revision = this.log.last + 1;
    const view = this.log.viewAt(this.log.last);
    const asked = plain(request) as Fields;
    const method = METHODS[kind];
    if (method !== undefined) return execute(method, asked, view, revision).changes;
    if (kind !== "lease_revoke") return [];
    const leased = view.keys().filter((key) => view.get(key)?.lease === textOf(asked["ID"]));
    return leased.sort().map((key) => ({ type: "DELETE", kv: deleted(key, revision) }));
  }
}
