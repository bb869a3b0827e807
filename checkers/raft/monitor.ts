/**
 * Checks Raft's safety properties on the internal state of every node after each step, and reports which property was
 * violated, where and why.
 *
 * It checks the properties in figure 3 of the Raft paper, and the rules that they depend on:
 * - Votes and acknowledged entries are durable before they count.
 * - A log is truncated only where an entry of another term replaces an existing entry.
 * - A log remembers the last entry that was compacted.
 * - Terms, commit indexes and applied indexes never decrease.
 *
 * Records must arrive in execution order. The work is constant for each entry that is appended, committed or applied,
 * and linear in the log's length only at boot. Quorums follow the configuration that is in effect on each member
 * (configurations.ts).
 *
 * This monitor does not see the results that clients get. The linearizability checker verifies those.
 */
import { bootNames } from "../boot-names.ts";
import type { Difference } from "../differences.ts";
import type { Listeners, Monitor, Violation } from "../monitor.ts";
import {
  describeQuorum,
  isQuorumOf,
  isSameConfiguration,
  isStepFrom,
  type PlacedConfiguration,
  placedAt,
} from "./configurations.ts";
import type {
  RaftAckRecord,
  RaftConfigurationRecord,
  RaftDurableLog,
  RaftEntryRecord,
  RaftLogChange,
  RaftRecords,
  RaftStateRecord,
} from "./record.ts";

export type RaftProperty =
  | "raft.election-safety"
  | "raft.election-quorum"
  | "raft.vote-safety"
  | "raft.log-matching"
  | "raft.log-base"
  | "raft.leader-append-only"
  | "raft.needless-cut"
  | "raft.acknowledged-durable"
  | "raft.leader-completeness"
  | "raft.state-machine-safety"
  | "raft.commit-quorum"
  | "raft.commit-own-term"
  | "raft.monotone-term"
  | "raft.monotone-commit"
  | "raft.monotone-applied"
  | "raft.durable-state"
  | "raft.configuration"
  | "raft.one-change-at-a-time";

export type RaftViolation = Violation & {
  readonly property: RaftProperty;
  readonly host: string;
  readonly incarnation: number;
  readonly evidence: { readonly [name: string]: string | number };
};

export type RaftMonitorOptions = {
  /** The ids of the initial voters. A number n stands for the ids 1 to n. */
  readonly voters: number | readonly number[];
  /**
   * Reads the log that is durable on a host's disk. If this is set, the monitor also checks that acknowledged entries
   * are durable.
   */
  readonly readDisk?: (host: string) => RaftDurableLog;
  /**
   * Returns true if a host with a damaged disk may restart without state that it had reported as durable. By default,
   * every such host may. Return false if a host that loses its disk must rejoin under a new member id.
   */
  readonly isForgiven?: (host: string) => boolean;
};

/** Maximum number of violations to record. Later violations in the same run add no information. */
const VIOLATIONS_MAX = 50;

/** The keys of a violation's `evidence` whose values are log indexes. */
const INDEXES = ["index", "from", "commit", "applied", "durableIndex"] as const;

/** The parts of a node's state that each property concerns. A property that is not listed concerns only the log. */
const STATE_OF: { readonly [property in RaftProperty]?: readonly string[] } = {
  "raft.election-safety": ["role"],
  "raft.election-quorum": ["role", "configuration"],
  "raft.vote-safety": ["role"],
  "raft.monotone-term": ["role"],
  "raft.leader-completeness": ["log", "role"],
  "raft.commit-quorum": ["log", "configuration"],
  "raft.durable-state": ["log", "role", "snapshot"],
  "raft.configuration": ["configuration", "snapshot"],
  "raft.one-change-at-a-time": ["configuration", "log"],
};

const OF_ONE_NODE: ReadonlySet<RaftProperty> = new Set([
  "raft.vote-safety",
  "raft.log-base",
  "raft.leader-append-only",
  "raft.needless-cut",
  "raft.acknowledged-durable",
  "raft.monotone-term",
  "raft.monotone-commit",
  "raft.monotone-applied",
  "raft.durable-state",
  "raft.configuration",
  "raft.one-change-at-a-time",
]);

/**
 * A log entry, shared by the monitor's copies of all logs. Entries with the same index and term are the same object,
 * unless log matching is violated.
 */
type KnownEntry = {
  readonly index: number;
  readonly term: number;
  readonly hash: number;
  readonly prevTerm: number;
  readonly host: string;
  readonly incarnation: number;
  readonly configuration: RaftConfigurationRecord | null;
};

/**
 * The monitor's copy of one node's latest state. The copy of the log is kept across restarts, as the node's disk is.
 */
type Mirror = {
  record: RaftStateRecord;
  baseIndex: number;
  baseTerm: number;
  /** entries[i] is at index baseIndex + 1 + i. */
  entries: KnownEntry[];
  // The configurations in the node's log, starting with the one in effect at the log's base. Invariant: never empty,
  // and sorted by index.
  configurations: PlacedConfiguration[];
};

type AppliedEntry = { readonly hash: number; readonly host: string; readonly incarnation: number };

export class RaftMonitor implements Monitor<RaftRecords> {
  readonly name = "raft";
  readonly listens: Listeners<RaftRecords>;
  readonly violations: RaftViolation[] = [];
  /** The initial configuration, followed by each committed configuration in log order. */
  readonly #committedConfigurations: PlacedConfiguration[];
  readonly #mirrors: Map<number, Mirror> = new Map();
  /** The hosts with damaged disks. Such a disk no longer shows what the host had written to it. */
  readonly #damaged: Set<string> = new Set();
  /** The hosts with damaged disks that may restart without state that they had reported as durable. */
  readonly #forgiven: Set<string> = new Set();
  readonly #isForgiven: (host: string) => boolean;
  readonly #leaders: Map<number, string> = new Map();
  /** The candidate that each node has durably voted for, by term and then by voter. */
  readonly #votes: Map<number, Map<number, number>> = new Map();
  /** Every entry that any node has appended, by index. An index has one entry for each term that wrote to it. */
  readonly #known: Map<number, KnownEntry[]> = new Map();
  /** The committed entry at each index. An index is missing if the monitor saw it only as part of a snapshot. */
  readonly #committed: Map<number, KnownEntry> = new Map();
  /** For each term, the highest commit index that any node had while it was in that term. */
  readonly #committedByTerm: Map<number, number> = new Map();
  readonly #applied: Map<number, AppliedEntry> = new Map();

  constructor({ voters, readDisk, isForgiven = () => true }: RaftMonitorOptions) {
    this.#isForgiven = isForgiven;
    const first = typeof voters === "number" ? Array.from({ length: voters }, (_, i) => i + 1) : voters;
    this.#committedConfigurations = [{ index: 0, configuration: { voters: first, outgoing: [], learners: [] } }];
    this.listens = {
      "raft.state": (record) => this.observe(record),
      ...(readDisk === undefined
        ? {}
        : {
            "raft.ack": (record, { isQuarantined }) => {
              if (!isQuarantined) this.acknowledged(record, readDisk(record.host));
            },
          }),
    };
  }

  /**
   * Called when the host's disk has lost synced data or was wiped, so that its durable state may be older than it had
   * reported.
   */
  forgive(host: string): void {
    this.#damaged.add(host);
    if (this.#isForgiven(host)) this.#forgiven.add(host);
  }

  observe(record: RaftStateRecord): void {
    const known = this.#mirrors.get(record.node);
    const mirror = known ?? {
      record,
      baseIndex: 0,
      baseTerm: 0,
      entries: [],
      configurations: [this.#committedConfigurations[0]!],
    };
    const previous = known === undefined ? null : mirror.record;
    if (known === undefined) this.#mirrors.set(record.node, mirror);
    // A change of kind "boot" also counts as a restart, because a replica can be stopped and started again while its
    // host stays up.
    const isSameBoot = previous?.incarnation === record.incarnation && record.change?.kind !== "boot";
    const oldDurable = previous === null || isSameBoot ? null : this.#durableOf(mirror);
    const counted = lastOf(mirror.configurations);
    if (record.change !== null) this.#changeLog(mirror, record, record.change, isSameBoot ? previous : null);
    mirror.record = record;
    if (counted !== lastOf(mirror.configurations) || record.configuration !== previous?.configuration)
      this.#checkConfiguration(mirror);
    if (oldDurable !== null) this.#checkRecovered(mirror, oldDurable);
    if (isSameBoot) this.#checkMonotone(previous, record);
    if (!isSameBoot || previous.durableTerm !== record.durableTerm || previous.durableVote !== record.durableVote)
      this.#noteVote(record);
    const wasLeader = isSameBoot && previous.role === "leader" && previous.term === record.term;
    if (record.role === "leader" && !wasLeader) this.#checkNewLeader(mirror);
    // A leader may append a new configuration in the same step in which it commits. That commit used the quorum of the
    // previous configuration.
    const { configuration } = wasLeader ? counted : lastOf(mirror.configurations);
    this.#checkCommit(mirror, isSameBoot ? previous.commit : mirror.baseIndex, configuration);
    this.#checkApplied(record, isSameBoot ? previous.applied : 0);
    if (record.base?.index !== previous?.base?.index || !isSameBoot) this.#checkBase(record);
  }

  #violate(
    property: RaftProperty,
    record: RaftStateRecord,
    message: string,
    evidence: RaftViolation["evidence"],
    differences: readonly Difference[] = [],
  ): void {
    if (this.violations.length >= VIOLATIONS_MAX) return;
    const { host, incarnation } = record;
    const indexes = INDEXES.flatMap((name) => (name in evidence ? [`entry ${evidence[name]}`] : []));
    const hosts = OF_ONE_NODE.has(property) ? [] : [...this.#mirrors.values()].map((each) => each.record.host);
    const about = [...indexes, ...(STATE_OF[property] ?? ["log"]), ...hosts];
    this.violations.push({ property, host, incarnation, message, evidence, about, differences });
  }

  // Logs

  #changeLog(mirror: Mirror, record: RaftStateRecord, change: RaftLogChange, previous: RaftStateRecord | null): void {
    if (change.kind !== "suffix") {
      mirror.baseIndex = change.baseIndex;
      mirror.baseTerm = change.baseTerm;
      mirror.entries = [];
      mirror.configurations = [
        placedAt(this.#committedConfigurations, change.baseIndex) ?? this.#committedConfigurations[0]!,
      ];
      this.#append(mirror, record, change.baseIndex + 1, change.entries);
      return;
    }
    const { from, entries } = change;
    const lastIndex = mirror.baseIndex + mirror.entries.length;
    if (previous !== null && from <= lastIndex) {
      this.#checkTruncation(mirror, record, previous, from);
      this.#checkConflict(mirror, record, from, entries[0]);
    }
    if (from !== lastIndex + 1) mirror.entries.length = Math.max(0, from - mirror.baseIndex - 1);
    while (mirror.configurations.length > 1 && lastOf(mirror.configurations).index >= from) mirror.configurations.pop();
    this.#append(mirror, record, from, entries);
  }

  /**
   * Checks a truncation of the log at index `from`. A leader never truncates its own log, and no node truncates
   * committed entries (Raft paper, figure 3).
   */
  #checkTruncation(mirror: Mirror, record: RaftStateRecord, previous: RaftStateRecord, from: number): void {
    const { host, term } = record;
    if (previous.role === "leader" && previous.term === record.term) {
      const message = `${host} is the leader of term ${term} and overwrote its own log from index ${from} on.`;
      this.#violate("raft.leader-append-only", record, message, { term, from });
    }
    if (from <= previous.commit) {
      const old = mirror.entries[from - mirror.baseIndex - 1];
      const message = `${host} truncated its log at index ${from}, though it was committed up to ${previous.commit}.`;
      this.#violate("raft.state-machine-safety", record, message, {
        from,
        commit: previous.commit,
        oldTerm: old?.term ?? -1,
      });
    }
  }

  /**
   * Checks that a truncation was caused by a conflicting entry (Raft paper, figure 2, step 3 of AppendEntries).
   * Otherwise a delayed message could remove newer entries.
   */
  #checkConflict(mirror: Mirror, record: RaftStateRecord, from: number, entry: RaftEntryRecord | undefined): void {
    const oldTerm = mirror.entries[from - mirror.baseIndex - 1]?.term ?? -1;
    if (entry !== undefined && entry.term !== oldTerm) return;
    const by = entry === undefined ? "with nothing" : `with another entry of term ${entry.term}`;
    const message = `${record.host} truncated its log at index ${from} and replaced the entry of term ${oldTerm} there ${by}.`;
    this.#violate("raft.needless-cut", record, message, { from, oldTerm, newTerm: entry?.term ?? -1 });
  }

  #append(mirror: Mirror, record: RaftStateRecord, from: number, entries: readonly RaftEntryRecord[]): void {
    let prevTerm = mirror.entries.length === 0 ? mirror.baseTerm : mirror.entries[mirror.entries.length - 1]!.term;
    let index = from;
    for (const entry of entries) {
      mirror.entries.push(this.#internEntry(record, index, entry, prevTerm));
      if (entry.configuration !== undefined) {
        mirror.configurations.push({ index, configuration: entry.configuration });
        this.#checkMembershipChange(mirror, record);
      }
      prevTerm = entry.term;
      index += 1;
    }
  }

  /**
   * Returns the shared object for an appended entry, and checks log matching by induction. If all entries with one
   * index and term have the same command and the same preceding term, two logs that share an entry also share all
   * earlier entries.
   */
  #internEntry(record: RaftStateRecord, index: number, entry: RaftEntryRecord, prevTerm: number): KnownEntry {
    if (!this.#known.has(index)) this.#known.set(index, []);
    const candidates = this.#known.get(index)!;
    const old = candidates.find((known) => known.term === entry.term);
    if (old !== undefined && old.hash === entry.hash && old.prevTerm === prevTerm) return old;
    const { term, hash, configuration = null } = entry;
    const fresh = { index, term, hash, prevTerm, host: record.host, incarnation: record.incarnation, configuration };
    if (old === undefined) {
      candidates.push(fresh);
      return fresh;
    }
    const what = old.hash === entry.hash ? "follow different entries" : "hold different commands";
    const [mine, other] = bootNames(record, old);
    const message = `${other} and ${mine} ${what} at index ${index}, term ${entry.term}.`;
    const evidence = {
      index,
      term: entry.term,
      prevTerm,
      otherPrevTerm: old.prevTerm,
    };
    this.#violate("raft.log-matching", record, message, { ...evidence, otherHost: old.host }, [
      {
        about: `entry ${index - 1}`,
        actual: { term: prevTerm },
        expected: { term: old.prevTerm },
        sides: [`at ${mine}`, `at ${other}`],
      },
    ]);
    return fresh;
  }

  /**
   * Checks that the term recorded for the last compacted entry is the term of the committed entry at that index. That
   * term decides which appends the node accepts and, while its log is empty, which candidates get its vote.
   */
  #checkBase(record: RaftStateRecord): void {
    const { host, base } = record;
    const entry = base === undefined ? undefined : this.#committed.get(base.index);
    if (base === undefined || entry === undefined || entry.term === base.term) return;
    const message = `${host} compacted its log to entry ${base.index} and recorded term ${base.term} for it, but the entry has term ${entry.term}.`;
    this.#violate("raft.log-base", record, message, { index: base.index, term: base.term, entryTerm: entry.term });
  }

  /** Returns true if the node's log has `entry` at `index`, or if that index has been compacted into a snapshot. */
  #holds(mirror: Mirror, index: number, entry: KnownEntry | undefined): boolean {
    if (index <= mirror.baseIndex) return true;
    const own = mirror.entries[index - mirror.baseIndex - 1];
    return own !== undefined && own === entry;
  }

  // Durability

  #durableOf(mirror: Mirror): { readonly record: RaftStateRecord; readonly entry: KnownEntry | undefined } {
    const { record } = mirror;
    return { record, entry: mirror.entries[record.durableIndex - mirror.baseIndex - 1] };
  }

  /**
   * Checks that a restarted node has recovered at least the state that it had reported as durable before the restart.
   */
  #checkRecovered(
    mirror: Mirror,
    old: { readonly record: RaftStateRecord; readonly entry: KnownEntry | undefined },
  ): void {
    const { record } = mirror;
    const { host, term, vote } = record;
    if (this.#forgiven.has(host)) return;
    const { durableTerm, durableVote, durableIndex } = old.record;
    if (term < durableTerm) {
      const message = `${host} restarted in term ${term}, but its durable term was ${durableTerm}.`;
      this.#violate("raft.monotone-term", record, message, { term, durableTerm });
    } else if (term === durableTerm && durableVote !== 0 && vote !== durableVote) {
      const message = `${host} restarted with vote ${vote} in term ${term}; its durable vote was ${durableVote}.`;
      this.#violate("raft.durable-state", record, message, { term, vote, durableVote });
    }
    if (durableIndex > 0 && !this.#isRecovered(mirror, durableIndex, old.entry)) {
      const lastIndex = mirror.baseIndex + mirror.entries.length;
      const message = `${host} lost its durable entry ${durableIndex}: its log now ends at ${lastIndex}.`;
      this.#violate("raft.durable-state", record, message, { durableIndex, lastIndex });
    }
    if (record.snapshotIndex < old.record.snapshotIndex) {
      const message = `${host} restarted with snapshot ${record.snapshotIndex}; it had ${old.record.snapshotIndex}.`;
      this.#violate("raft.durable-state", record, message, { snapshotIndex: old.record.snapshotIndex });
    }
  }

  /**
   * Checks an outgoing acknowledgement: the node's disk must durably hold the leader's log up to that index. By log
   * matching, comparing the last entry is enough.
   */
  acknowledged(ack: RaftAckRecord, disk: RaftDurableLog): void {
    const { host, node, to, term, index } = ack;
    const mirror = this.#mirrors.get(node);
    if (mirror === undefined || this.#damaged.has(host) || index <= disk.snapshotIndex) return;
    const leader = this.#mirrors.get(to);
    const isLeading = leader !== undefined && leader.record.role === "leader" && leader.record.term === term;
    // Compare with the leader's log only if it still leads, since a deposed leader may have truncated the entry. The
    // follower's own log must always match its disk.
    const logs = isLeading ? [mirror, leader] : [mirror];
    const found = disk.at(index);
    for (const { record, baseIndex, entries } of logs) {
      const expected = entries[index - baseIndex - 1];
      if (
        index <= baseIndex ||
        (found !== undefined && found.term === expected?.term && found.hash === expected.hash)
      ) {
        continue;
      }
      const holds = found === undefined ? "no entry" : `an entry of term ${found.term}`;
      const message = `${host} acknowledged entry ${index} in term ${term}, but its disk durably holds ${holds} there; ${record.host} has one of term ${expected?.term ?? -1}.`;
      this.#violate("raft.acknowledged-durable", mirror.record, message, {
        index,
        term,
        durableTerm: found?.term ?? -1,
      });
      return;
    }
  }

  #isRecovered(mirror: Mirror, index: number, entry: KnownEntry | undefined): boolean {
    // `entry` is undefined if it was already in a snapshot. The caller checks the snapshot's index separately.
    if (entry === undefined || this.#holds(mirror, index, entry)) return true;
    // The entry may be missing if the node has installed a snapshot that conflicts with the old log, because that log
    // could never be committed. Follow the entry's predecessors back to the snapshot's index, and compare the terms
    // there.
    let ancestor: KnownEntry | undefined = entry;
    while (ancestor !== undefined && ancestor.index > mirror.baseIndex) {
      const { index: at, prevTerm }: KnownEntry = ancestor;
      ancestor = this.#known.get(at - 1)?.find(({ term }) => term === prevTerm);
    }
    return ancestor !== undefined && ancestor.term !== mirror.baseTerm;
  }

  #checkMonotone(previous: RaftStateRecord, record: RaftStateRecord): void {
    const { host, term, vote } = record;
    if (term < previous.term) {
      const message = `${host} went back from term ${previous.term} to ${term}.`;
      this.#violate("raft.monotone-term", record, message, { term, previousTerm: previous.term });
    }
    if (term === previous.term && previous.vote !== 0 && vote !== previous.vote) {
      const message = `${host} voted for ${previous.vote} and for ${vote} in term ${term}.`;
      this.#violate("raft.vote-safety", record, message, { term, vote, previousVote: previous.vote });
    }
    if (record.commit < previous.commit) {
      const message = `${host} decreased its commit index from ${previous.commit} to ${record.commit}.`;
      this.#violate("raft.monotone-commit", record, message, {
        commit: record.commit,
        previousCommit: previous.commit,
      });
    }
    if (record.applied < previous.applied) {
      const message = `${host} decreased its applied index from ${previous.applied} to ${record.applied}.`;
      this.#violate("raft.monotone-applied", record, message, {
        applied: record.applied,
        previousApplied: previous.applied,
      });
    }
  }

  // Elections

  #noteVote(record: RaftStateRecord): void {
    if (record.durableVote === 0) return;
    let votes = this.#votes.get(record.durableTerm);
    if (votes === undefined) {
      votes = new Map();
      this.#votes.set(record.durableTerm, votes);
    }
    votes.set(record.node, record.durableVote);
  }

  #checkNewLeader(mirror: Mirror): void {
    const { record } = mirror;
    const { host, term, node } = record;
    const name = `${host}#${record.incarnation}`;
    const other = this.#leaders.get(term);
    if (other !== undefined && other !== name) {
      const message = `${other} and ${name} both became leader in term ${term}.`;
      this.#violate("raft.election-safety", record, message, { term, first: other, second: name });
    }
    this.#leaders.set(term, name);
    const { configuration } = lastOf(mirror.configurations);
    const votes = new Set<number>();
    for (const [voter, vote] of this.#votes.get(term) ?? []) if (vote === node) votes.add(voter);
    if (!isQuorumOf(configuration, (id) => votes.has(id))) {
      const quorum = describeQuorum(configuration);
      const message = `${host} became leader in term ${term} with durable votes only from ${namesOf(votes)}; a quorum is ${quorum}.`;
      this.#violate("raft.election-quorum", record, message, { term, votes: votes.size, quorum });
    }
    this.#checkCompleteness(mirror);
  }

  /**
   * Checks that a new leader has every entry committed in earlier terms. By log matching, it is enough to check the
   * last such entry.
   */
  #checkCompleteness(mirror: Mirror): void {
    const { record } = mirror;
    let index = 0;
    for (const [term, commit] of this.#committedByTerm) if (term < record.term) index = Math.max(index, commit);
    const entry = this.#committed.get(index);
    if (entry === undefined || this.#holds(mirror, index, entry)) return;
    const message = `${record.host} is the leader of term ${record.term} but lacks entry ${index} of term ${entry.term}, which was committed before.`;
    const lastIndex = mirror.baseIndex + mirror.entries.length;
    this.#violate("raft.leader-completeness", record, message, {
      term: record.term,
      index,
      entryTerm: entry.term,
      lastIndex,
    });
  }

  // Commits

  #checkCommit(mirror: Mirror, previousCommit: number, configuration: RaftConfigurationRecord): void {
    const { record } = mirror;
    const { commit, host } = record;
    const lastIndex = mirror.baseIndex + mirror.entries.length;
    if (commit > lastIndex) {
      const message = `${host} commits up to ${commit}, but its log ends at ${lastIndex}.`;
      this.#violate("raft.state-machine-safety", record, message, { commit, lastIndex });
      return;
    }
    if (commit <= previousCommit) return;
    for (let index = Math.max(previousCommit, mirror.baseIndex) + 1; index <= commit; index += 1) {
      this.#commitEntry(record, mirror.entries[index - mirror.baseIndex - 1]!);
    }
    this.#noteCommitted(record.term, commit);
    if (record.role === "leader") this.#checkCommitQuorum(mirror, configuration);
  }

  #commitEntry(record: RaftStateRecord, entry: KnownEntry): void {
    const { index } = entry;
    const old = this.#committed.get(index);
    if (old === entry) return;
    if (old === undefined) {
      this.#committed.set(index, entry);
      if (entry.configuration !== null)
        this.#committedConfigurations.push({ index, configuration: entry.configuration });
      return;
    }
    const message = `${record.host} committed a different entry at index ${index} (term ${entry.term}) than ${old.host} did (term ${old.term}).`;
    this.#violate("raft.state-machine-safety", record, message, {
      index,
      term: entry.term,
      otherTerm: old.term,
    });
  }

  #noteCommitted(term: number, commit: number): void {
    this.#committedByTerm.set(term, Math.max(commit, this.#committedByTerm.get(term) ?? 0));
  }

  /**
   * Checks that the entry at a leader's new commit index is from the leader's own term (Raft paper, section 5.4.2), and
   * is durable on a quorum.
   */
  #checkCommitQuorum(leader: Mirror, configuration: RaftConfigurationRecord): void {
    const { record } = leader;
    const { commit } = record;
    const entry = leader.entries[commit - leader.baseIndex - 1];
    if (entry !== undefined && entry.term !== record.term) {
      const message = `${record.host} is the leader of term ${record.term} and committed entry ${commit} of the older term ${entry.term} by counting replicas.`;
      this.#violate("raft.commit-own-term", record, message, { commit, term: record.term, entryTerm: entry.term });
    }
    const isHolder = (node: number): boolean => {
      const mirror = this.#mirrors.get(node);
      return mirror !== undefined && mirror.record.durableIndex >= commit && this.#holds(mirror, commit, entry);
    };
    if (isQuorumOf(configuration, isHolder)) return;
    const holders = new Set([...this.#mirrors.keys()].filter(isHolder));
    const quorum = describeQuorum(configuration);
    const message = `${record.host} committed entry ${commit} in term ${record.term} with durable copies on ${namesOf(holders)}; a quorum is ${quorum}.`;
    this.#violate("raft.commit-quorum", record, message, {
      commit,
      term: record.term,
      holders: holders.size,
      quorum,
    });
  }

  // Configurations

  /**
   * Checks that a node uses the latest configuration in its log, or its snapshot's configuration if the log has none.
   */
  #checkConfiguration({ record, baseIndex, configurations }: Mirror): void {
    const { host, configuration: own } = record;
    const { index, configuration } = lastOf(configurations);
    // A joining node starts with an empty configuration, and keeps it until a leader sends one.
    const isWaiting = own?.voters.length === 0 && index === 0 && baseIndex === 0;
    if (own === undefined || isWaiting || isSameConfiguration(own, configuration)) return;
    const message = `${host} does not use the latest configuration of its ${index > baseIndex ? "log" : "snapshot"}, which is that of entry ${index}.`;
    const fieldsOf = ({ voters, outgoing, learners }: RaftConfigurationRecord): object => ({
      voters,
      outgoing,
      learners,
    });
    this.#violate("raft.configuration", record, message, { index }, [
      {
        about: "configuration",
        actual: fieldsOf(own),
        expected: fieldsOf(configuration),
        sides: [`at ${host}`, `in entry ${index}`],
      },
    ]);
  }

  /**
   * Checks a membership change that a leader has just appended. The previous change and an entry of the leader's term
   * must be committed. The change must affect at most one voter, or use a joint configuration (Raft thesis, section
   * 4.1, and its correction).
   */
  #checkMembershipChange({ configurations, entries, baseIndex }: Mirror, record: RaftStateRecord): void {
    const { host, role, term, commit } = record;
    const next = lastOf(configurations);
    const previous = configurations[configurations.length - 2]!;
    const termOfCommit = entries[commit - baseIndex - 1]?.term ?? record.base?.term ?? -1;
    if (role !== "leader" || entries[next.index - baseIndex - 1]?.term !== term) return;
    const reason =
      previous.index > commit
        ? `the change in entry ${previous.index} was not committed`
        : termOfCommit !== term
          ? `no entry of term ${term} was committed`
          : isStepFrom(previous.configuration, next.configuration)
            ? null
            : `${describeQuorum(previous.configuration)} and ${describeQuorum(next.configuration)} may share no member`;
    if (reason === null) return;
    const message = `${host} changed the membership in entry ${next.index} of term ${term}, though ${reason}.`;
    this.#violate("raft.one-change-at-a-time", record, message, { index: next.index, term, commit });
  }

  #checkApplied(record: RaftStateRecord, previousApplied: number): void {
    const { applied, appliedHash, host } = record;
    if (applied > record.commit) {
      const message = `${host} applied up to ${applied}, but committed only up to ${record.commit}.`;
      this.#violate("raft.state-machine-safety", record, message, { applied, commit: record.commit });
    }
    if (applied === previousApplied || applied === 0) return;
    const old = this.#applied.get(applied);
    if (old === undefined) {
      this.#applied.set(applied, { hash: appliedHash, host, incarnation: record.incarnation });
    } else if (old.hash !== appliedHash) {
      const hosts = bootNames(record, old).join(" and ");
      // Differing entries are reported when they are appended or committed. Without such a violation, the entries are
      // equal and only the results differ.
      const message = this.violations.every(({ evidence }) => "otherHost" in evidence && "applied" in evidence)
        ? `${hosts} committed the same entries up to index ${applied}, but applying them gave different results.`
        : `${hosts} applied different entries, or got different results, up to index ${applied}.`;
      const evidence = { applied, otherHost: old.host };
      this.#violate("raft.state-machine-safety", record, message, evidence);
    }
  }
}

function lastOf(configurations: readonly PlacedConfiguration[]): PlacedConfiguration {
  return configurations[configurations.length - 1]!;
}

function namesOf(members: ReadonlySet<number>): string {
  return members.size === 0 ? "no node" : [...members].sort((a, b) => a - b).join(" ");
}
