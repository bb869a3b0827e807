/**
 * Keeps a replica apart from other Raft groups. It holds the identity of the group that the replica's disk belongs to,
 * and filters messages by that identity. It also exchanges hello messages, in which hosts name their groups, to detect
 * a disk that is left over from an earlier group.
 */
import type { Host } from "../../../sim/host.ts";
import type { LimitedLog } from "../../kit/limited-log.ts";
import { isQuorum } from "../configuration.ts";
import { FROM_UPGRADE, type GroupId, isRelated, textOfGroup } from "../group-id.ts";
import type { NodeId } from "../message.ts";
import type { RaftNode } from "../node.ts";
import type { Founding } from "./founding.ts";
import type { Facts, Hello } from "./hello.ts";
import type { Machine } from "./machine.ts";
import type { Settings } from "./options.ts";
import type { Port } from "./port.ts";

export type Affiliate = {
  readonly node: RaftNode | null;
  readonly machine: Pick<Machine<unknown, unknown>, "id" | "roster" | "record">;
  readonly group: { readonly port: Port; nameOf(id: NodeId): string | undefined };
  readonly facts: Facts | null;
  readonly log: LimitedLog;
};

export class Affiliation {
  /**
   * The identity of the group that this replica's disk belongs to. It is null for a disk of release 0.10.0, for an
   * empty disk, and while a new group is still agreeing on its identity.
   */
  group: GroupId | null = null;
  /**
   * The running agreement on a new group's identity, or null if this replica's group is known. No Raft message is sent
   * or received until the agreement ends.
   */
  founding: Founding | null = null;
  /** True if the replica waits to be added, and its disk belongs to no group, so that any group may take it. */
  isFree = false;
  /**
   * The reason why this member refuses to participate, such as a disk from another group, or null. It is cleared as
   * soon as the cause disappears.
   */
  refusal: string | null = null;
  readonly #host: Host;
  readonly #settings: Settings;
  readonly #member: Affiliate;
  /**
   * The latest hello message from each host that belongs to another group. The map is cleared whenever this member
   * knows a leader.
   */
  readonly #strangers: Map<string, Hello> = new Map();
  /**
   * The time at which this member next asks its peers which group they belong to. It is null while a leader is known.
   */
  #helloDueUs: number | null = null;

  constructor(host: Host, settings: Settings, member: Affiliate) {
    this.#host = host;
    this.#settings = settings;
    this.#member = member;
  }

  /** True if the group was founded by release 0.10.0 or earlier. */
  get isUpgraded(): boolean {
    return (this.group?.origin ?? FROM_UPGRADE) === FROM_UPGRADE;
  }

  /** Returns true if a message with this identity may come from this replica's group. */
  admits(group: GroupId | null): boolean {
    return this.founding === null && (this.isFree || isRelated(this.group, group));
  }

  /** Returns true if the sender of the hello has a disk that belongs to another group. */
  isForeign({ group, ballot, isFree }: Hello): boolean {
    return ballot === null && !isFree && this.founding === null && !this.admits(group);
  }

  /**
   * Sends a hello message, which names this replica's group, to the host `name`. That host has or claims the member id
   * `id`.
   */
  sendHello({ name, id }: { readonly name: string; readonly id: NodeId }, isReply: boolean, poll: number = 0): void {
    const { node, machine, group, facts } = this.#member;
    group.port.sendNote(name, {
      kind: "hello",
      name: this.#host.name,
      id: machine.id,
      group: this.group,
      ballot: this.founding?.ballot ?? null,
      isFree: this.isFree,
      hasLeader: node !== null && node.leader !== 0,
      place: this.#placeOf(name, id),
      isReply,
      poll,
      facts,
    });
  }

  #placeOf(name: string, id: NodeId): Hello["place"] {
    const { node, machine, group } = this.#member;
    const seat = machine.roster.seats.find((each) => each.id === id);
    if (node === null || this.founding !== null || (seat !== undefined && seat.name !== name)) return "none";
    const sighting = machine.record.founders[id - 1] ?? (this.isUpgraded && seat !== undefined ? "fixed" : undefined);
    if (group.port.hasEverHeard(id) || (sighting ?? "unseen") !== "unseen") return "used";
    if (sighting === "unseen" || (seat !== undefined && machine.roster.version === 0)) return "free";
    return machine.roster.version > 0 ? "used" : "none";
  }

  onHello(hello: Hello): void {
    const { founding } = this;
    // Reply, unless both hosts are still agreeing on a new group's identity. Such hosts send each other their Paxos
    // ballots periodically anyway.
    if (!hello.isReply && (founding === null || hello.ballot === null)) this.sendHello(hello, true, hello.poll);
    const isForeign = this.isForeign(hello);
    const warning = isForeign
      ? `has the disk of another group (${nameOf(hello.group)}, not ${nameOf(this.group)}).`
      : (founding?.warningAbout(hello) ?? null);
    if (warning !== null) {
      // All hosts outside the group share one topic of the rate-limited log, because the number of topics must be
      // bounded.
      const seat = this.#member.machine.roster.seats.find(({ name }) => name === hello.name);
      this.#member.log.writeIfNew(`hello ${seat?.id}`, "warn", `${hello.name} ${warning}`);
    }
    if (isForeign) this.#strangers.set(hello.name, hello);
    else this.#strangers.delete(hello.name);
    this.#review();
  }

  /** Called after each input of the Raft node. A member that has long had no leader asks its peers for their group. */
  follow(node: RaftNode): void {
    if (node.leader !== 0) {
      if (this.#strangers.size > 0) this.#strangers.clear();
      this.#helloDueUs = null;
      this.refusal = null;
      return;
    }
    const nowUs = this.#host.clock.monotonicUs();
    const { electionTimeoutUsMin } = this.#settings.raft;
    this.#helloDueUs ??= nowUs + electionTimeoutUsMin;
    if (nowUs < this.#helloDueUs) return;
    this.#helloDueUs = nowUs + electionTimeoutUsMin;
    if (this.founding !== null) this.#review();
    else for (const seat of this.#member.machine.roster.seats) this.sendHello(seat, false);
  }

  /** Sets the group that this replica belongs to, and forgets the hosts of other groups that it has heard from. */
  join(group: GroupId | null): void {
    this.group = group;
    this.isFree = false;
    this.refusal = null;
    this.#strangers.clear();
  }

  #review(): void {
    const reason = this.founding === null ? this.#foreignDisk() : this.founding.conflict();
    if (reason === null) this.refusal = null;
    else if (this.refusal === null) {
      this.refusal = `This member stays out of the cluster. ${reason}`;
      if (this.founding === null) this.#host.mark("raft.foreign-disk-refused");
      this.#member.log.writeIfNew("refusal", "error", this.refusal);
    }
  }

  /**
   * Returns the reason to refuse this replica's disk as left over from another group, or null. The disk is refused if
   * so many peers belong to another group, which has a leader, that the disk's own group has no quorum. A member that
   * can still work is therefore never refused. For a damaged disk, the quorum is unknown, so that disk is refused if
   * the other group has a leader and knows this member's id.
   */
  #foreignDisk(): string | null {
    const { node, group } = this.#member;
    const strangers = [...this.#strangers.values()];
    const led = strangers.find(({ hasLeader, place }) => hasLeader && (node !== null || place !== "none"));
    const mayBeOwn = (id: NodeId): boolean => !this.#strangers.has(group.nameOf(id) ?? "");
    if (led === undefined || (node !== null && (node.leader !== 0 || isQuorum(node.configuration, mayBeOwn))))
      return null;
    return `Its disk belongs to another group (${nameOf(this.group)}) than ${led.name} (${nameOf(led.group)}). ${this.#settings.advice.foreignGroup}`;
  }
}

function nameOf(group: GroupId | null): string {
  return textOfGroup(group) ?? "a group of release 0.10.0 or earlier";
}
