/**
 * Logs the events that an operator needs to know: elections, outages, changes of the group and snapshots. It compares
 * the node's state after each input with what it has logged before. It needs no timer, because even an idle node has
 * an input in each election timeout.
 */
import type { Host } from "../../../sim/host.ts";
import type { LimitedLog } from "../../kit/limited-log.ts";
import { type Configuration, isJoint, isQuorum, membersOf } from "../configuration.ts";
import type { NodeId } from "../message.ts";
import type { RaftNode } from "../node.ts";
import { addressProblem } from "./addresses.ts";
import type { Observed } from "./health.ts";
import type { Settings } from "./options.ts";

/** Number of election timeouts without contact after which an outage is logged. A normal election takes less. */
const OUTAGE_TIMEOUTS = 2;
/** Time without a quorum after which the outage is logged again, with the remedy for lost disks. */
const LONG_OUTAGE_US = 60_000_000;
const restoreAdvice = ({ advice }: Settings): string =>
  "If the disks of half the voters are lost, the group cannot recover. Found a new one from a backup, with " +
  `${advice.folderBackup} and the option restore (docs/libraries/backups.md).`;

export class EventLog {
  readonly #host: Host;
  readonly #settings: Settings;
  readonly #member: Observed & { readonly log: LimitedLog };
  readonly #node: RaftNode;
  readonly #outageUs: number;
  /** The peers that have been logged as unresponsive, each with the time at which its silence began. */
  readonly #lostPeers: Map<NodeId, number> = new Map();
  /** The time from which a leader has expected responses from each follower. It is empty on other members. */
  #expectedUs: Map<NodeId, number> = new Map();
  /** The last time at which this member is known to have been in contact with a leader that had a quorum. */
  #availableUs: number;
  /** How often the current outage has been logged: once when it has begun, and again when it has become long. */
  #outageLines = 0;
  #nextCheckUs = 0;
  /** The last term whose leader has been logged. */
  #term = 0;
  #configuration: Configuration;
  #snapshotIndex: number;
  #wasInstalling = false;
  #isRemoved = false;

  constructor(host: Host, settings: Settings, member: Observed & { readonly log: LimitedLog }, node: RaftNode) {
    this.#host = host;
    this.#settings = settings;
    this.#member = member;
    this.#node = node;
    this.#outageUs = OUTAGE_TIMEOUTS * settings.raft.electionTimeoutUsMax;
    this.#availableUs = host.clock.monotonicUs();
    this.#configuration = node.appliedConfiguration;
    this.#snapshotIndex = node.snapshotIndex;
  }

  /** Logs what has changed. Call it after each input of the node. */
  update(): void {
    const node = this.#node;
    const { group, log, problem } = this.#member;
    if (group.isRemoved && !this.#isRemoved) log.write("group", "warn", "This member has been removed from its group.");
    this.#isRemoved = group.isRemoved;
    if (problem !== null) return;
    if (node.leader !== 0 && node.term !== this.#term) this.#logElection();
    if (node.appliedConfiguration !== this.#configuration) this.#logConfiguration();
    if (node.snapshotIndex !== this.#snapshotIndex) this.#logSnapshot();
    this.#wasInstalling = node.isInstalling;
    const nowUs = this.#host.clock.monotonicUs();
    if (nowUs < this.#nextCheckUs) return;
    const { heartbeatUs, electionTimeoutUsMax } = this.#settings.raft;
    const wasBlocked = nowUs - this.#nextCheckUs > electionTimeoutUsMax;
    this.#nextCheckUs = nowUs + heartbeatUs;
    // Skip the checks if this thread was blocked, for example by a large snapshot. The peers then seem silent until
    // their queued messages are processed.
    if (wasBlocked) return;
    this.#checkPeers(nowUs);
    this.#checkQuorum(nowUs);
  }

  #logElection(): void {
    const { term } = this.#node;
    const [leader] = this.#namesOf([this.#node.leader]);
    if (leader === undefined) return;
    this.#term = term;
    this.#expectedUs.clear();
    this.#member.log.write("election", "info", `${leader} was elected leader in term ${term}.`, () => ({
      leader,
      term,
    }));
  }

  #logConfiguration(): void {
    const { appliedConfiguration, applied: index } = this.#node;
    const before = this.#configuration;
    // A new member may apply a configuration before it knows the host names of all ids in it. Log the configuration
    // only once it does.
    const ids = membersOf(appliedConfiguration);
    if (this.#namesOf(ids).length < ids.length) return;
    this.#configuration = appliedConfiguration;
    // Do not log a joint configuration, because the final one follows. Compare by value, because a snapshot brings a
    // new object for the same configuration.
    if (isJoint(appliedConfiguration) || JSON.stringify(before) === JSON.stringify(appliedConfiguration)) return;
    const voters = this.#namesOf(appliedConfiguration.voters);
    const learners = this.#namesOf(appliedConfiguration.learners);
    const lists = `Voters: ${voters.join(", ")}.${learners.length === 0 ? "" : ` Learners: ${learners.join(", ")}.`}`;
    this.#member.log.write("group", "info", `The group has changed. ${lists}`, () => ({ voters, learners, index }));
  }

  #logSnapshot(): void {
    const { snapshotIndex: index, snapshotBytes: bytes } = this.#node;
    this.#snapshotIndex = index;
    const action = this.#wasInstalling && !this.#node.isInstalling ? "Installed the leader's" : "Took a";
    const message = `${action} snapshot of ${bytes} bytes at index ${index}.`;
    this.#member.log.write("snapshot", "info", message, () => ({ index, bytes }));
  }

  /** Logs the followers that have stopped responding to this leader, and the peers that respond again. */
  #checkPeers(nowUs: number): void {
    const { id: self, isLeader, configuration } = this.#node;
    const { group, log } = this.#member;
    const peers = membersOf(configuration).filter((id) => id !== self && group.nameOf(id) !== undefined);
    for (const [id, sinceUs] of this.#lostPeers) {
      const isBack = (group.port.lastContactUs(id) ?? 0) > sinceUs;
      if (isBack && peers.includes(id))
        log.write("peer", "info", `${group.nameOf(id)} responds again after ${seconds(nowUs - sinceUs)}.`);
      if (isBack || !peers.includes(id)) this.#lostPeers.delete(id);
    }
    this.#expectedUs = new Map(isLeader ? peers.map((id) => [id, this.#expectedUs.get(id) ?? nowUs]) : []);
    for (const [id, expectedUs] of this.#expectedUs) {
      const sinceUs = Math.max(expectedUs, group.port.lastContactUs(id) ?? 0);
      if (nowUs - sinceUs < this.#outageUs || this.#lostPeers.has(id)) continue;
      this.#lostPeers.set(id, sinceUs);
      const message = `${group.nameOf(id)} has not responded for ${seconds(nowUs - sinceUs)}.`;
      log.write("peer", "warn", `${message}${this.#addressProblems([id])}`);
    }
  }

  /** Logs the start and the end of a period in which this member knows no leader that has a quorum. */
  #checkQuorum(nowUs: number): void {
    const { id: self, leader, isLeader, configuration } = this.#node;
    const { group, log } = this.#member;
    const { electionTimeoutUsMax } = this.#settings.raft;
    const isInContact = (id: NodeId): boolean =>
      id === self || nowUs - (group.port.lastContactUs(id) ?? -Infinity) < electionTimeoutUsMax;
    const duration = seconds(nowUs - this.#availableUs);
    if (isLeader ? isQuorum(configuration, isInContact) : isInContact(leader)) {
      if (this.#outageLines > 0) log.write("quorum", "info", `The group has a quorum again after ${duration}.`);
      this.#outageLines = 0;
      this.#availableUs = nowUs;
    } else if (nowUs - this.#availableUs >= ([this.#outageUs, LONG_OUTAGE_US][this.#outageLines] ?? Infinity)) {
      const silent = membersOf(configuration).filter((id) => !isInContact(id));
      const names = this.#namesOf(silent).join(", ");
      const contact = names === "" ? "" : ` No contact with ${names}.`;
      const message = `This member has had no leader with a quorum for ${duration}.${contact}`;
      if (++this.#outageLines === 1) log.write("quorum", "warn", `${message}${this.#addressProblems(silent)}`);
      else log.write("quorum", "error", `${message} ${restoreAdvice(this.#settings)}`);
    }
  }

  /** Returns sentences to append to a message, about those of the members for which this host has no address. */
  #addressProblems(ids: readonly NodeId[]): string {
    const problems = this.#namesOf(ids).flatMap((name) => addressProblem(this.#host, this.#settings, name) ?? []);
    return ["", ...problems].join(" ");
  }

  /** Returns the names of the members with these ids, as far as this member knows them. */
  #namesOf(ids: readonly NodeId[]): string[] {
    return ids.flatMap((id) => this.#member.group.nameOf(id) ?? []);
  }
}

function seconds(durationUs: number): string {
  return `${(durationUs / 1_000_000).toFixed(1)} s`;
}
