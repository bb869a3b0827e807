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

export class EventLog {
  readonly #host: Host;
  readonly #settings: Settings;
  readonly #member: Observed & { readonly log: LimitedLog };
  readonly #node: RaftNode;
  readonly #outageUs: number;
  /** The peers whose loss has been logged, each with the time of its last contact before that. */
  readonly #lostPeers: Map<NodeId, number> = new Map();
  /** The time from which a leader has expected responses from each follower. It is empty on other members. */
  #expectedUs: Map<NodeId, number> = new Map();
  /** The last time at which this member is known to have been in contact with a leader that had a quorum. */
  #availableUs: number;
  #isInOutage = false;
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
    this.#nextCheckUs = nowUs + this.#settings.raft.heartbeatUs;
    this.#checkPeers(nowUs);
    this.#checkQuorum(nowUs);
  }

  #logElection(): void {
    const { term } = this.#node;
    const leader = this.#nameOf(this.#node.leader);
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
    this.#configuration = appliedConfiguration;
    // A snapshot brings a new object for the same configuration. A joint configuration is followed by the final one.
    if (isJoint(appliedConfiguration) || JSON.stringify(before) === JSON.stringify(appliedConfiguration)) return;
    const voters = appliedConfiguration.voters.map((id) => this.#nameOf(id));
    const learners = appliedConfiguration.learners.map((id) => this.#nameOf(id));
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

  /** Logs the followers that a leader has lost, and the lost peers that have returned. */
  #checkPeers(nowUs: number): void {
    const { id: self, isLeader, configuration } = this.#node;
    const { group, log } = this.#member;
    const peers = membersOf(configuration).filter((id) => id !== self);
    for (const [id, sinceUs] of this.#lostPeers) {
      const isBack = (group.port.lastContactUs(id) ?? 0) > sinceUs;
      if (isBack) log.write("peer", "info", `${this.#nameOf(id)} responds again after ${seconds(nowUs - sinceUs)}.`);
      if (isBack || !peers.includes(id)) this.#lostPeers.delete(id);
    }
    this.#expectedUs = new Map(isLeader ? peers.map((id) => [id, this.#expectedUs.get(id) ?? nowUs]) : []);
    for (const [id, expectedUs] of this.#expectedUs) {
      const sinceUs = Math.max(expectedUs, group.port.lastContactUs(id) ?? 0);
      if (nowUs - sinceUs < this.#outageUs || this.#lostPeers.has(id)) continue;
      this.#lostPeers.set(id, sinceUs);
      const message = `${this.#nameOf(id)} has not responded for ${seconds(nowUs - sinceUs)}.`;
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
      if (this.#isInOutage) log.write("quorum", "info", `The group has a quorum again after ${duration}.`);
      this.#isInOutage = false;
      this.#availableUs = nowUs;
    } else if (!this.#isInOutage && nowUs - this.#availableUs >= this.#outageUs) {
      this.#isInOutage = true;
      const silent = membersOf(configuration).filter((id) => !isInContact(id));
      const names = silent.length === 0 ? "" : ` No contact with ${silent.map((id) => this.#nameOf(id)).join(", ")}.`;
      const message = `This member has had no leader with a quorum for ${duration}.`;
      log.write("quorum", "warn", `${message}${names}${this.#addressProblems(silent)}`);
    }
  }

  /** Returns sentences to append to a message, about those of the members for which this host has no address. */
  #addressProblems(ids: readonly NodeId[]): string {
    const names = ids.flatMap((id) => this.#member.group.nameOf(id) ?? []);
    return ["", ...names.flatMap((name) => addressProblem(this.#host, this.#settings, name) ?? [])].join(" ");
  }

  #nameOf(id: NodeId): string {
    return this.#member.group.nameOf(id) ?? `member ${id}`;
  }
}

function seconds(durationUs: number): string {
  return `${(durationUs / 1_000_000).toFixed(1)} s`;
}
