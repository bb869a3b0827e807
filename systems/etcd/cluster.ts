/**
 * etcd's Cluster service: lists, adds, updates, promotes and removes members.
 *
 * Every member begins as a learner; one that was added as a voter is promoted once it has caught up. So an addition never
 * costs the quorum.
 */
import { hostOf, newIdAt } from "../raft/identities.ts";
import type { ChangeRefusal } from "../raft/changes.ts";
import { isVoter, membersOf } from "../raft/configuration.ts";
import type { NodeId } from "../raft/message.ts";
import type { Work } from "./engine.ts";
import { type ErrorName, EtcdError } from "./errors.ts";
import type { Group } from "./handler.ts";
import { findMember, requireUnclaimed } from "./members.ts";
import { type Id, make, type Message } from "./messages.ts";

/** A host. `id` is its place in the list of all, from 1, and the id of its member if it founds the group. */
export type EtcdMember = {
  readonly id: NodeId;
  readonly host: string;
  readonly raftPort: number;
  readonly clientPort: number;
};

type Members = Message<"MemberListResponse">;

/** As in etcd. */
const LEARNERS_MAX = 1;

/** What a client hears when Raft refuses a change. It tries again after the first three. */
export const CHANGE_ERRORS: { readonly [refusal in ChangeRefusal]: ErrorName } = {
  "not-leader": "not-the-leader",
  "under-way": "too-many-requests",
  "young-term": "leader-changed",
  "no-such-member": "member-not-found",
  "member-already": "urls-exist",
  "learner-lags": "learner-lags",
  "no-quorum": "no-quorum",
};

export function peerUrlOf({ host, raftPort }: EtcdMember): string {
  return `http://${host}:${raftPort}`;
}

/** What depends on how members are located: by a list of hosts, or by their records (open/roster.ts). */
export type Roster = {
  /** Throws EtcdError for URLs that no member can have. */
  check(peerURLs: readonly string[]): void;
  /** The present member that has one of these URLs. */
  ownerOf(peerURLs: readonly string[]): NodeId | undefined;
  /** The present member that a host with an empty disk asks for. */
  wantedBy(request: Message<"MemberStartRequest">): NodeId | undefined;
  newRecord(peerURLs: readonly string[]): Work<Partial<Message<"MemberRecord">> & { readonly ID: Id }>;
  /** Gives a member URLs that no other has. */
  move(id: NodeId, peerURLs: readonly string[]): Promise<void>;
  describe(id: NodeId): Work<Partial<Message<"Member">>>;
};

/** All methods reject with EtcdError. */
export class Cluster {
  readonly #group: Group;
  readonly #roster: Roster;
  #isBusy = false;

  constructor(group: Group, roster: Roster) {
    this.#group = group;
    this.#roster = roster;
  }

  /** Linearizable. */
  async list(): Promise<Members> {
    await this.#group.confirm();
    return await this.#group.read(this.#members());
  }

  add({ peerURLs, isLearner }: Message<"MemberAddRequest">): Promise<Message<"MemberAddResponse">> {
    return this.#alone(async () => {
      this.#roster.check(peerURLs);
      await this.#group.confirmLead();
      this.#requireRoom(peerURLs);
      const record = await this.#group.read(this.#roster.newRecord(peerURLs));
      const { ID } = record;
      await this.#group.propose("member", make("Command", { member: make("MemberRecord", { ...record, isLearner }) }));
      this.#requireRoom(peerURLs);
      await this.#group.changeMembers({ add: [Number(ID)] });
      const member = make("Member", { ID, peerURLs, isLearner: true });
      return { ...(await this.#group.read(this.#members())), member };
    });
  }

  update({ ID, peerURLs }: Message<"MemberUpdateRequest">): Promise<Members> {
    return this.#alone(async () => {
      const id = Number(ID);
      this.#roster.check(peerURLs);
      await this.#group.confirmLead();
      if (!membersOf(this.#group.configuration()).includes(id)) throw new EtcdError("member-not-found");
      if (peerURLs.some((url) => (this.#roster.ownerOf([url]) ?? id) !== id)) throw new EtcdError("urls-exist");
      await this.#roster.move(id, peerURLs);
      return await this.#group.read(this.#members());
    });
  }

  /** Two at a time could take the same id or URL, and the one that is refused would overwrite the other's record. */
  async #alone<T>(change: () => Promise<T>): Promise<T> {
    if (this.#isBusy) throw new EtcdError("too-many-requests");
    this.#isBusy = true;
    try {
      return await change();
    } finally {
      this.#isBusy = false;
    }
  }

  async remove(id: Id): Promise<Members> {
    await this.#group.confirmLead();
    await this.#group.changeMembers({ remove: [Number(id)] });
    return await this.#group.read(this.#members());
  }

  async promote(id: Id): Promise<Members> {
    await this.#group.confirmLead();
    if (isVoter(this.#group.configuration(), Number(id))) throw new EtcdError("not-a-learner");
    await this.#group.changeMembers({ promote: [Number(id)] });
    return await this.#group.read(this.#members());
  }

  /** Gives a host the id that was added for it, unless an earlier boot has had it. */
  async start(request: Message<"MemberStartRequest">): Promise<Message<"MemberStartResponse">> {
    const { boot } = request;
    await this.#group.confirm();
    const id = this.#roster.wantedBy(request);
    if (id === undefined) throw new EtcdError("member-not-found");
    const record = await this.#group.read(findMember(String(id)));
    // A founder has no record, and has started.
    if (record === null) throw new EtcdError("member-exists");
    requireUnclaimed(record, boot);
    const member = make("MemberRecord", { ID: record.ID, isLearner: record.isLearner, boot });
    return await this.#group.submit("member", make("Command", { member }));
  }

  /** Resolves once that member leads. */
  async moveLeader(id: Id): Promise<Message<"MoveLeaderResponse">> {
    await this.#group.confirmLead();
    if (!isVoter(this.#group.configuration(), Number(id))) throw new EtcdError("bad-transferee");
    if (id !== this.#group.status().memberId) await this.#group.moveLeader(Number(id));
    return { header: null };
  }

  /** Promotes a learner that was added as a voter, if it has caught up. For the leader to call now and then. */
  async promoteDue(): Promise<void> {
    for (const id of this.#group.configuration().learners) {
      const record = await this.#group.read(findMember(String(id)));
      if (record?.isLearner === false) await this.#group.changeMembers({ promote: [id] });
    }
  }

  #requireRoom(peerURLs: readonly string[]): void {
    if (this.#roster.ownerOf(peerURLs) !== undefined) throw new EtcdError("urls-exist");
    if (this.#group.configuration().learners.length >= LEARNERS_MAX) throw new EtcdError("too-many-learners");
  }

  *#members(): Work<Members> {
    const configuration = this.#group.configuration();
    const members: Message<"Member">[] = [];
    for (const id of membersOf(configuration)) {
      const isLearner = !isVoter(configuration, id);
      members.push(make("Member", { ID: String(id), isLearner, ...(yield* this.#roster.describe(id)) }));
    }
    return { header: null, members };
  }
}

/** The hosts that may have a member are known from the start, and an id says on which its member runs. */
export function listedHosts(group: Group, hosts: readonly EtcdMember[]): Roster {
  const hostAt = (peerURLs: readonly string[]): EtcdMember => {
    const host = hosts.find((each) => peerURLs.length === 1 && peerUrlOf(each) === peerURLs[0]);
    if (host === undefined) throw new EtcdError("bad-urls");
    return host;
  };
  const memberOn = (name: string): NodeId | undefined =>
    membersOf(group.configuration()).find((id) => hostOf(hosts, id)?.host === name);
  return {
    check: hostAt,
    ownerOf: (peerURLs) => memberOn(hostAt(peerURLs).host),
    wantedBy: ({ name }) => memberOn(name),
    // The id of one that never started may be used again: it has promised nothing.
    *newRecord(peerURLs) {
      for (let generation = 2; ; generation++) {
        const ID = String(newIdAt(hostAt(peerURLs).id, hosts.length, generation));
        if (((yield* findMember(ID))?.boot ?? 0) === 0) return { ID };
      }
    },
    move: async (id, peerURLs) => {
      if (hostAt(peerURLs) !== hostOf(hosts, id)) throw new EtcdError("bad-urls");
    },
    *describe(id) {
      const host = hostOf(hosts, id)!; // no member has the id 0
      const hasStarted = (yield* findMember(String(id)))?.boot !== 0;
      const published = hasStarted ? { name: host.host, clientURLs: [`http://${host.host}:${host.clientPort}`] } : {};
      return { peerURLs: [peerUrlOf(host)], ...published };
    },
  };
}
