/**
 * etcd's Cluster service: lists, adds, updates, promotes and removes members.
 *
 * Every new member starts as a learner. If it was added as a voter, it is promoted once it has caught up. So adding a
 * member never endangers the quorum.
 */
import type { ChangeRefusal } from "../raft/changes.ts";
import { isVoter, membersOf } from "../raft/configuration.ts";
import type { NodeId } from "../raft/message.ts";
import type { Work } from "./engine.ts";
import { type ErrorName, EtcdError } from "./errors.ts";
import type { Group } from "./handler.ts";
import { findMember, requireUnclaimed } from "./members.ts";
import { type Id, make, type Message } from "./messages.ts";

type Members = Message<"MemberListResponse">;

/** Maximum number of learners at a time, as in etcd. */
const LEARNERS_MAX = 1;

/**
 * The error that a client gets for each reason why Raft refuses a membership change. Clients retry after the first
 * three.
 */
export const CHANGE_ERRORS: { readonly [refusal in ChangeRefusal]: ErrorName } = {
  "not-leader": "not-the-leader",
  "under-way": "too-many-requests",
  "young-term": "leader-changed",
  "no-such-member": "member-not-found",
  "member-already": "urls-exist",
  "learner-lags": "learner-lags",
  "no-quorum": "no-quorum",
};

/** Maps members to their URLs, for the membership API. open/roster.ts implements it on stored member records. */
export type Roster = {
  /** Throws EtcdError if the peer URLs are not valid for a member. */
  check(peerURLs: readonly string[]): void;
  /** Returns the current member that has one of these URLs, if any. */
  ownerOf(peerURLs: readonly string[]): NodeId | undefined;
  /** Returns the current member whose id a joining host with an empty disk is requesting, if any. */
  wantedBy(request: Message<"MemberStartRequest">): NodeId | undefined;
  newRecord(peerURLs: readonly string[]): Work<Partial<Message<"MemberRecord">> & { readonly ID: Id }>;
  /** Changes a member's peer URLs. The caller has checked that no other member uses them. */
  move(id: NodeId, peerURLs: readonly string[]): Promise<void>;
  describe(id: NodeId): Work<Partial<Message<"Member">>>;
};

/** Implements the requests that list or change the membership. Each method rejects with EtcdError if it is refused. */
export class Cluster {
  readonly #group: Group;
  readonly #roster: Roster;
  #isBusy = false;

  constructor(group: Group, roster: Roster) {
    this.#group = group;
    this.#roster = roster;
  }

  /** Lists the members. The result is linearizable. */
  async list(): Promise<Members> {
    await this.#group.confirm();
    return await this.#group.read(this.#members());
  }

  add({ peerURLs, isLearner }: Message<"MemberAddRequest">): Promise<Message<"MemberAddResponse">> {
    return this.#exclusively(async () => {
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
    return this.#exclusively(async () => {
      const id = Number(ID);
      this.#roster.check(peerURLs);
      await this.#group.confirmLead();
      if (!membersOf(this.#group.configuration()).includes(id)) throw new EtcdError("member-not-found");
      if (peerURLs.some((url) => (this.#roster.ownerOf([url]) ?? id) !== id)) throw new EtcdError("urls-exist");
      await this.#roster.move(id, peerURLs);
      return await this.#group.read(this.#members());
    });
  }

  /**
   * Runs a membership change, or refuses it if another is in progress. Two concurrent changes could take the same id or
   * URL, and the refused one would overwrite the other's record.
   */
  async #exclusively<T>(change: () => Promise<T>): Promise<T> {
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

  /**
   * Lets a joining host claim the member id that was added for it. Refuses if another boot has already claimed that id.
   */
  async start(request: Message<"MemberStartRequest">): Promise<Message<"MemberStartResponse">> {
    const { boot } = request;
    await this.#group.confirm();
    const id = this.#roster.wantedBy(request);
    if (id === undefined) throw new EtcdError("member-not-found");
    const record = (await this.#group.read(findMember(String(id))))!; // every member has a record
    requireUnclaimed(record, boot);
    const member = make("MemberRecord", { ID: record.ID, isLearner: record.isLearner, boot });
    return await this.#group.submit("member", make("Command", { member }));
  }

  /** Transfers leadership to the member `id`, and resolves once that member is the leader. */
  async moveLeader(id: Id): Promise<Message<"MoveLeaderResponse">> {
    await this.#group.confirmLead();
    if (!isVoter(this.#group.configuration(), Number(id))) throw new EtcdError("bad-transferee");
    if (id !== this.#group.status().memberId) await this.#group.moveLeader(Number(id));
    return { header: null };
  }

  /** Promotes any learner that was added as a voter and has caught up. The leader calls this periodically. */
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
