/**
 * A monitor that checks that every administrative change was requested by a client: a compaction, an alarm, a lease
 * revocation, the addition, promotion or removal of a member, and a leadership transfer.
 */
import type { Moment, Monitor, Violation } from "../monitor.ts";
import type { RaftConfigurationRecord, RaftRecords, RaftStateRecord } from "../raft/record.ts";
import { METHOD_OF } from "./commands-monitor.ts";
import type { EtcdLimits } from "./group.ts";
import type { EtcdAppliedRecord, EtcdRecords } from "./record.ts";
import { type Fields, fieldsIn, isEqual, plain } from "./requests.ts";

const ADMINISTRATIVE = /^kv.compaction|^lease.revoke|^maintenance.(alarm|transfer)|^cluster.member.(?!list)/;
/** Maximum number of bytes that a log entry adds to the store, beyond the size of its request. */
const ENTRY_BYTES_MAX = 100_000;

export class EtcdRequestedMonitor implements Monitor<EtcdRecords & RaftRecords> {
  readonly name: string = "etcd.requested";
  readonly listens: Monitor<EtcdRecords & RaftRecords>["listens"] = {
    "etcd.asked": ({ method, request, bytes }) => {
      this.#bytes += bytes;
      if (ADMINISTRATIVE.test(method)) this.#asked.push({ method, request: fieldsIn(plain(request)) });
    },
    "etcd.applied": (record, moment) => this.#applied(record, moment),
    "raft.state": (record, moment) => this.#stepped(record, moment),
    "raft.handed-over": (_, moment) =>
      this.#require(
        moment,
        "hands over the leadership",
        this.#has(/transfer|remove/, () => true),
      ),
  };
  readonly violations: Violation[] = [];
  readonly #limits: EtcdLimits;
  readonly #asked: { readonly method: string; readonly request: Fields }[] = [];
  readonly #configurations: Map<string, RaftConfigurationRecord | undefined> = new Map();
  /** For each member that was added on request, whether it was added as a learner. */
  readonly #added: Map<number, boolean> = new Map();
  #bytes = 0;
  #index = 0;
  #judged = 0;

  constructor(limits: EtcdLimits) {
    this.#limits = limits;
  }

  judged(): number {
    return this.#judged;
  }

  #applied({ index, kind, request: given, expiredIn }: EtcdAppliedRecord, moment: Moment): void {
    if (index <= this.#index || moment.isQuarantined) return;
    this.#index = index;
    const method = METHOD_OF[kind] ?? "";
    if (kind !== "member" && (!ADMINISTRATIVE.test(method) || expiredIn !== undefined)) return;
    const request = fieldsIn(plain(given));
    const what = `applies the ${kind} ${JSON.stringify(request)}`;
    if (kind === "member") {
      const id = Number(request["ID"]);
      const isLearner = request["isLearner"] === true;
      const isSame = (asked: Fields): boolean =>
        isEqual(asked["peerURLs"], request["peerURLs"]) && asked["isLearner"] === request["isLearner"];
      // A record with peer URLs adds a member. A record without them is written when a member starts, and must not
      // change whether that member is a learner.
      const isNew = "peerURLs" in request;
      this.#require(
        moment,
        what,
        isNew ? this.#has(/member.add/, isSame) : (this.#added.get(id) ?? false) === isLearner,
      );
      if (isNew) this.#added.set(id, isLearner);
      return;
    }
    // A member may raise NOSPACE unrequested if the store may be full. alarms.ts checks CORRUPT alarms.
    const mayBeFull = this.#bytes + index * ENTRY_BYTES_MAX > this.#limits.quotaBytes;
    const isOwn = request["action"] === "ACTIVATE" && request["alarm"] === "NOSPACE" && mayBeFull;
    this.#require(
      moment,
      what,
      isOwn || this.#asked.some((asked) => asked.method === method && isEqual(asked.request, request)),
    );
  }

  #stepped({ host, role, configuration: after, change }: RaftStateRecord, moment: Moment): void {
    if (change === null) return;
    const before = this.#configurations.get(host);
    this.#configurations.set(host, after);
    if (role !== "leader" || before === undefined || after === undefined || before === after) return;
    const [old, members] = [before, after].map(({ voters, learners }) => [...voters, ...learners]) as [
      number[],
      number[],
    ];
    const names = (id: number) => (asked: Fields) => asked["ID"] === String(id);
    for (const id of members) if (!old.includes(id)) this.#require(moment, `adds member ${id}`, this.#added.has(id));
    for (const id of old)
      if (!members.includes(id)) this.#require(moment, `removes member ${id}`, this.#has(/remove/, names(id)));
    for (const id of after.voters)
      if (!before.voters.includes(id))
        this.#require(
          moment,
          `promotes member ${id}`,
          this.#added.get(id) === false || this.#has(/promote/, names(id)),
        );
  }

  #has(methods: RegExp, fits: (request: Fields) => boolean): boolean {
    return this.#asked.some(({ method, request }) => methods.test(method) && fits(request));
  }

  #require({ host, isQuarantined }: Moment, what: string, isAsked: boolean): void {
    this.#judged += 1;
    if (!isAsked && !isQuarantined) this.violations.push({ message: `${host} ${what}, which nobody asked for.`, host });
  }
}
