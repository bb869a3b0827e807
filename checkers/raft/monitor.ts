/**
 * Watches a Raft cluster from inside, step by step, and says which property of the protocol broke, where, and why.
 *
 * Properties: those of the Raft paper, figure 3, and what they rest on (a vote and an acknowledgement are durable
 * before they count; a log is cut only where an entry of another term replaces it, and remembers the entry that it was
 * compacted to; terms, commit and applied indexes never go back). Work is constant for each entry appended, committed
 * or applied, and linear in the log only at a boot. The records' order has to be that of the steps. Quorums are those of
 * the configuration that counts at a member (configurations.ts).
 *
 * What a monitor cannot see: what clients got. That is the linearizability checker's part.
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
  /** The members of the group at its start, or their number if they are 1, 2, … */
  readonly voters: number | readonly number[];
  /** Reads what the disk of a host holds durably. With it, acknowledgements are judged too. */
  readonly readDisk?: (host: string) => RaftDurableLog;
  /**
   * Whether a host whose disk was harmed may come back with less than it had called durable. Default: it may. It may not
   * where a host whose disk was lost becomes another member.
   */
  readonly isForgiven?: (host: string) => boolean;
};

/** Violations kept; later ones of a broken run say nothing new. */
const VIOLATIONS_MAX = 50;

/** The names in a violation's evidence that are indexes of entries. */
const INDEXES = ["index", "from", "commit", "applied", "durableIndex"] as const;

/** The parts of a node's state that a property is about, if that is not the log alone. */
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
 * One entry as the whole cluster knows it. Equal (index, term) means the same object, unless log matching is broken.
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

/** The last known state of one node. Its log outlives its incarnations, as the disk does. */
type Mirror = {
  record: RaftStateRecord;
  baseIndex: number;
  baseTerm: number;
  /** entries[i] is at index baseIndex + 1 + i. */
  entries: KnownEntry[];
  // Invariant: never empty, indexes ascend; the first is the one at the base of the log.
  configurations: PlacedConfiguration[];
};

type AppliedEntry = { readonly hash: number; readonly host: string; readonly incarnation: number };

export class RaftMonitor implements Monitor<RaftRecords> {
  readonly name = "raft";
  readonly listens: Listeners<RaftRecords>;
  readonly violations: RaftViolation[] = [];
  /** Those of committed entries, and before them that of the start. */
  readonly #settled: PlacedConfiguration[];
  readonly #mirrors: Map<number, Mirror> = new Map();
  /** What their disks hold is no measure of what they had written there. */
  readonly #harmed: Set<string> = new Set();
  /** Those of them that may come back with less than they had called durable. */
  readonly #forgiven: Set<string> = new Set();
  readonly #isForgiven: (host: string) => boolean;
  readonly #leaders: Map<number, string> = new Map();
  /** Durable votes: by term, by voter. */
  readonly #votes: Map<number, Map<number, number>> = new Map();
  /** Every entry ever appended, by index; one for each term that wrote there. */
  readonly #known: Map<number, KnownEntry[]> = new Map();
  /** The committed entry of each index; a hole where only a snapshot told of it. */
  readonly #committed: Map<number, KnownEntry> = new Map();
  /** The largest index that a node knew to be committed while it was in each term. */
  readonly #committedByTerm: Map<number, number> = new Map();
  readonly #applied: Map<number, AppliedEntry> = new Map();

  constructor({ voters, readDisk, isForgiven = () => true }: RaftMonitorOptions) {
    this.#isForgiven = isForgiven;
    const first = typeof voters === "number" ? Array.from({ length: voters }, (_, i) => i + 1) : voters;
    this.#settled = [{ index: 0, configuration: { voters: first, outgoing: [], learners: [] } }];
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

  /** The host's disk lost synced data or was wiped, so its durable state may go back. */
  forgive(host: string): void {
    this.#harmed.add(host);
    if (this.#isForgiven(host)) this.#forgiven.add(host);
  }

  observe(record: RaftStateRecord): void {
    const known = this.#mirrors.get(record.node);
    const mirror = known ?? { record, baseIndex: 0, baseTerm: 0, entries: [], configurations: [this.#settled[0]!] };
    const previous = known === undefined ? null : mirror.record;
    if (known === undefined) this.#mirrors.set(record.node, mirror);
    // A replica can be stopped and started again within one boot of its host.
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
    // A leader may enter another configuration as soon as it has committed: it counted by the one before.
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
      mirror.configurations = [placedAt(this.#settled, change.baseIndex) ?? this.#settled[0]!];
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

  /** A suffix was replaced: a leader never does that, and nobody does it to what is committed (paper, figure 3). */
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

  /** Only a conflict cuts a log (paper, figure 2, step 3): an older message must not take away what came since. */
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
      mirror.entries.push(this.#know(record, index, entry, prevTerm));
      if (entry.configuration !== undefined) {
        mirror.configurations.push({ index, configuration: entry.configuration });
        this.#checkTurn(mirror, record);
      }
      prevTerm = entry.term;
      index += 1;
    }
  }

  /**
   * Log matching by induction: if every entry of one index and term has the same command and the same term before it,
   * then two logs that share an entry share everything before it.
   */
  #know(record: RaftStateRecord, index: number, entry: RaftEntryRecord, prevTerm: number): KnownEntry {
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
   * What a log was compacted to was committed. Its term decides which appends may follow it, and who wins the votes of
   * an empty log.
   */
  #checkBase(record: RaftStateRecord): void {
    const { host, base } = record;
    const entry = base === undefined ? undefined : this.#committed.get(base.index);
    if (base === undefined || entry === undefined || entry.term === base.term) return;
    const message = `${host} compacted its log to entry ${base.index} and recorded term ${base.term} for it, but the entry has term ${entry.term}.`;
    this.#violate("raft.log-base", record, message, { index: base.index, term: base.term, entryTerm: entry.term });
  }

  /** Does this log hold that entry, or has it been compacted into a snapshot? */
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

  /** A boot brings back at least what the incarnation before held to be durable. */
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
    if (mirror === undefined || this.#harmed.has(host) || index <= disk.snapshotIndex) return;
    const leader = this.#mirrors.get(to);
    const isLeading = leader !== undefined && leader.record.role === "leader" && leader.record.term === term;
    // A leader that was deposed since may have lost what the acknowledgement is about; the node's own log has to agree
    // in any case.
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
    // Undefined: the entry was part of a snapshot, whose own index is compared instead.
    if (entry === undefined || this.#holds(mirror, index, entry)) return true;
    // A snapshot replaces a log that contradicts it: what followed there could never be committed.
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

  /** A leader holds everything committed in earlier terms; the last such entry stands for all, by log matching. */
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
      if (entry.configuration !== null) this.#settled.push({ index, configuration: entry.configuration });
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

  /** What a leader commits is of its own term (paper, section 5.4.2), and durable, as it is, on a quorum. */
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

  /** A node goes by the latest configuration in its log, or by that of its snapshot. */
  #checkConfiguration({ record, baseIndex, configurations }: Mirror): void {
    const { host, configuration: own } = record;
    const { index, configuration } = lastOf(configurations);
    // Started without a group, and not told of one yet.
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
   * A leader changes the group once the change before and an entry of its own term are committed, and by one voter or
   * through a joint configuration (thesis, section 4.1, and its correction).
   */
  #checkTurn({ configurations, entries, baseIndex }: Mirror, record: RaftStateRecord): void {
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
      // Entries that differ are reported when they are appended or committed.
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
