/**
 * etcd's Cluster service: lists, adds, promotes and removes members.
 *
 * The hosts that may have a member are known from the start, and an id says on which of them its member runs
 * (systems/raft/identities.ts). Every member begins as a learner; one that was added as a voter is promoted once it has caught up.
 * So an addition never costs the quorum.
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

/** All methods reject with EtcdError. */
export class Cluster {
  readonly #group: Group;
  readonly #hosts: readonly EtcdMember[];
  #isAdding = false;

  constructor(group: Group, hosts: readonly EtcdMember[]) {
    this.#group = group;
    this.#hosts = hosts;
  }

  /** Linearizable. */
  async list(): Promise<Members> {
    await this.#group.confirm();
    return await this.#group.read(this.#members());
  }

  /** One at a time: two would be given the same id, and the one that is refused would overwrite the other's record. */
  async add(request: Message<"MemberAddRequest">): Promise<Message<"MemberAddResponse">> {
    if (this.#isAdding) throw new EtcdError("too-many-requests");
    this.#isAdding = true;
    try {
      return await this.#add(request);
    } finally {
      this.#isAdding = false;
    }
  }

  async #add({ peerURLs, isLearner }: Message<"MemberAddRequest">): Promise<Message<"MemberAddResponse">> {
    const host = this.#hosts.find((each) => peerURLs.length === 1 && peerUrlOf(each) === peerURLs[0]);
    if (host === undefined) throw new EtcdError("bad-urls");
    await this.#group.confirmLead();
    this.#requireRoom(host);
    const ID = await this.#group.read(this.#unusedId(host));
    await this.#group.propose("member", make("Command", { member: { ID, isLearner, boot: 0 } }));
    this.#requireRoom(host);
    await this.#group.changeMembers({ add: [Number(ID)] });
    return { ...(await this.#group.read(this.#members())), member: make("Member", { ID, peerURLs, isLearner: true }) };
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
  async start({ name, boot }: Message<"MemberStartRequest">): Promise<Message<"MemberStartResponse">> {
    await this.#group.confirm();
    const id = this.#memberOn(name);
    if (id === undefined) throw new EtcdError("member-not-found");
    const record = await this.#group.read(findMember(String(id)));
    // A founder has no record, and has started.
    if (record === null) throw new EtcdError("member-exists");
    requireUnclaimed(record, boot);
    return await this.#group.submit("member", make("Command", { member: { ...record, boot } }));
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

  #requireRoom({ host }: EtcdMember): void {
    if (this.#memberOn(host) !== undefined) throw new EtcdError("urls-exist");
    if (this.#group.configuration().learners.length >= LEARNERS_MAX) throw new EtcdError("too-many-learners");
  }

  #memberOn(name: string): NodeId | undefined {
    return membersOf(this.#group.configuration()).find((id) => hostOf(this.#hosts, id)?.host === name);
  }

  /** One that never started has promised nothing, and may be used again. */
  *#unusedId({ id: place }: EtcdMember): Work<Id> {
    for (let generation = 2; ; generation++) {
      const id = String(newIdAt(place, this.#hosts.length, generation));
      if (((yield* findMember(id))?.boot ?? 0) === 0) return id;
    }
  }

  *#members(): Work<Members> {
    const configuration = this.#group.configuration();
    const members: Message<"Member">[] = [];
    for (const id of membersOf(configuration)) {
      const host = hostOf(this.#hosts, id)!; // no member has the id 0
      const hasStarted = (yield* findMember(String(id)))?.boot !== 0;
      const published = hasStarted ? { name: host.host, clientURLs: [`http://${host.host}:${host.clientPort}`] } : {};
      const isLearner = !isVoter(configuration, id);
      members.push(make("Member", { ID: String(id), peerURLs: [peerUrlOf(host)], isLearner, ...published }));
    }
    return { header: null, members };
  }
}
