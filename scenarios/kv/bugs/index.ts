/** Catalogued bugs of Raft and the key-value store. */
import type { Bug } from "../../bug.ts";

export const BUGS: readonly Bug[] = [
  {
    id: "PUB-01",
    title: "A leader commits an entry of an earlier term by counting replicas",
    source: "reported: logcabin/logcabin#44, bakwc/PySyncObj#169; Raft paper, section 5.4.2 and figure 8",
    mechanism:
      "The leader commits any entry that a majority holds, including entries of earlier terms. A node with an entry of an intermediate term can still win an election and overwrite them.",
    invariant: "leader completeness: every later leader has all committed entries",
    scenario: "kv",
    checks: ["raft", "raft-invariant", "linearizable", "durable-writes", "raft.turns"],
    difficulty: "hard",
  },
  {
    id: "PUB-02",
    title: "A vote is granted before it is durable",
    source: "reported: tikv/tikv#8381; Raft paper, figure 2 (persistent state)",
    mechanism:
      "The voter replies, loses power before its vote is synced, restarts without it and votes for another candidate in the same term.",
    invariant: "election safety: at most one leader in a term",
    scenario: "kv",
    checks: ["raft", "raft-invariant", "linearizable", "durable-writes", "raft.turns"],
    difficulty: "medium",
  },
  {
    id: "PUB-03",
    title: "A stale append truncates a matching suffix",
    source: "reported: willemt/raft#37, zhebrak/raftos#26; found in CCF by trace validation",
    mechanism:
      "The follower truncates its log after prevIndex without looking for a conflict. A delayed or duplicated append then erases entries that it has acknowledged.",
    invariant: "an acknowledged match index never decreases",
    scenario: "kv",
    checks: ["raft", "raft-invariant", "linearizable", "durable-writes"],
    difficulty: "medium",
  },
  {
    id: "PUB-04",
    title: "A new leader serves a read index before it committed an entry of its own term",
    source: "reported: etcd-io/etcd#7331, RedisLabs/redisraft PR 22, tikv/tikv#9239",
    mechanism:
      "A new leader has every committed entry, but its commit index may lag. A read at that index misses writes that the previous leader acknowledged.",
    invariant: "linearizable reads",
    scenario: "kv",
    checks: ["linearizable", "durable-writes", "raft.turns"],
    difficulty: "medium",
  },
  {
    id: "PUB-05",
    title: "A vote from an earlier term counts in the current election",
    source: "reported: xnnyygn/xraft#33",
    mechanism:
      "A candidate counts a late vote from its previous election, and becomes leader without a quorum in the current term.",
    invariant: "election safety: at most one leader in a term",
    scenario: "kv",
    checks: ["raft", "raft-invariant", "linearizable", "durable-writes", "raft.turns"],
    difficulty: "medium",
  },
  {
    id: "PUB-06",
    title: "A rejected append advances the match index",
    source: "reported: microsoft/CCF PR 5326, bakwc/PySyncObj#167",
    mechanism:
      "The leader treats the index in a rejection as confirmation that the follower holds its log up to there.",
    invariant: "a quorum stores every entry up to the commit index",
    scenario: "kv",
    checks: ["raft", "raft-invariant", "linearizable", "durable-writes", "raft.turns"],
    difficulty: "medium",
  },
  {
    id: "PUB-07",
    title: "A follower commits past what an append verified",
    source: "reported: atomix/copycat#265, scylladb/scylladb#9965",
    mechanism:
      "The follower advances to the leader's commit index, up to the end of its own log. That log may hold stale entries of another term after the verified prefix.",
    invariant: "state machine safety: all nodes apply the same command at an index",
    scenario: "kv",
    checks: ["raft", "raft-invariant", "linearizable", "durable-writes", "raft.turns"],
    difficulty: "hard",
  },
  {
    id: "PUB-08",
    title: "A leader changes the membership before it has committed an entry of its term",
    source:
      "reported: Ongaro on raft-dev, 2015-07-10; atomix/copycat#23, baidu/braft#182, databendlabs/openraft PR 2051",
    mechanism:
      "A new leader starts a single-voter change while an uncommitted one from an earlier term is still in some log. The two configurations differ by two voters and can form disjoint majorities.",
    invariant: "any two deciding quorums overlap",
    scenario: "kv-membership",
    checks: ["raft", "raft-invariant", "linearizable", "durable-writes", "raft.turns"],
    difficulty: "medium",
  },
  {
    id: "PUB-09",
    title: "A retried command is applied twice",
    source: "reported: rqlite/rqlite#1628, rabbitmq/ra#145, Jepsen on jetcd 0.8.2; Raft thesis, section 6.3",
    mechanism:
      "The client retries after a lost reply, and the state machine does not remember that it already applied the command.",
    invariant: "a client's operation takes effect at most once",
    scenario: "kv",
    checks: ["linearizable", "durable-writes", "kv.answer-follows-log", "replica-applies-once"],
    difficulty: "easy",
  },
  {
    id: "PUB-10",
    title: "A pre-vote with a lower term is dropped without a response",
    source: "reported: etcd-io/etcd#8243, fixed by #8334; tikv/raft-rs#84",
    mechanism:
      "The node with the longest log has a lower term. The others drop its pre-votes, so it never learns their term. It rejects theirs because their logs are shorter, so no leader is elected.",
    invariant: "a connected majority elects a leader",
    scenario: "kv",
    checks: ["liveness", "raft-applied", "raft.turns"],
    difficulty: "hard",
  },
  {
    id: "PUB-11",
    title: "A leader starts its lease when the heartbeat response arrives",
    source: "reported: yugabyte/yugabyte-db#16; hashicorp/consul#54; Raft thesis, section 6.4.1",
    mechanism:
      "Followers wait one election timeout from receiving the heartbeat. The leader counts from the response, which is later, so it still serves reads after they have elected another leader.",
    invariant: "no read misses a write that was acknowledged before it",
    scenario: "kv-late-answers",
    checks: ["linearizable", "raft.turns"],
    difficulty: "easy",
  },
  {
    id: "PUB-12",
    title: "An entry is acknowledged before the log is synced",
    source: "reported: etcd-io/etcd#14370, Jepsen on NATS 2.12.1",
    mechanism:
      "The node counts and acknowledges an entry as soon as it is written. A power loss before the sync loses an acknowledged write.",
    invariant: "an acknowledged write survives the power loss of a minority",
    scenario: "kv",
    checks: ["raft", "raft-invariant", "linearizable", "durable-writes"],
    difficulty: "easy",
  },
  {
    id: "KV-2",
    title: "A command whose record has expired counts as new",
    source: "invented: based on Raft thesis, section 6.3 (a retry after the session expired must not be executed)",
    mechanism:
      "A session keeps only the result of its last write, and forgets how far its earlier writes went. A delayed copy of an earlier write is then applied again.",
    invariant: "a client's operation takes effect at most once",
    scenario: "kv",
    checks: ["kv.answer-follows-log", "linearizable", "durable-writes"],
    difficulty: "medium",
  },
  {
    id: "RAFT-1",
    title: "Heartbeats carry no commit index",
    source: "invented",
    mechanism:
      "A follower learns the commit index only from appends. Steady writes hide this, but when clients stop writing, followers stay behind forever.",
    invariant: "every healthy node applies all committed entries without a further command",
    scenario: "kv",
    checks: ["raft-applied", "raft.turns"],
    difficulty: "easy",
  },
  {
    id: "RAFT-2",
    title: "A repeated append truncates the unsynced entries after it",
    source: "invented: a variant of PUB-03 that loses no acknowledged entry",
    mechanism:
      "The follower treats the end of an append as the end of the leader's log, and drops later entries that are neither durable nor committed. A write in progress may still store them, so memory and disk differ.",
    invariant: "a log is truncated only at a conflicting entry",
    scenario: "kv-partitions",
    checks: ["raft"],
    difficulty: "easy",
  },
  {
    id: "RAFT-3",
    title: "An entry is acknowledged before its sync is recorded",
    source: "invented: based on Protocol-Aware Recovery (FAST 2018)",
    mechanism:
      "The node acknowledges a synced batch before it records the synced extent. If the batch is later damaged, recovery mistakes it for a torn write and drops it, and the node votes without entries that it acknowledged.",
    invariant: "acknowledged entries match the leader's, are synced, and are recorded as synced",
    scenario: "kv",
    settings: { isWatchedClosely: "true" },
    checks: ["raft", "raft-invariant", "linearizable", "durable-writes"],
    difficulty: "easy",
  },
  {
    id: "RAFT-4",
    title: "A follower with a live leader grants a pre-vote",
    source:
      "invented: based on Cloudflare's outage of 2020-11-02 (etcd without PreVote), Raft thesis, sections 4.2.3 and 9.6",
    mechanism:
      "A disconnected voter with an up-to-date log wins a pre-vote and raises its term. When its link recovers it deposes the leader, which had a quorum all along.",
    invariant: "a leader with a quorum is not deposed by a disconnected node",
    scenario: "kv-cut-voters",
    checks: ["keeps-the-leader", "writes-complete", "raft.turns"],
    difficulty: "easy",
  },
  {
    id: "RAFT-5",
    title: "An overlapping append rewrites unsynced entries",
    source: "invented: based on findConflict in etcd-io/raft (log.go, maybeAppend)",
    mechanism:
      "If an append has new entries, the follower truncates and re-appends the overlapping ones that are not yet durable. Nothing is lost, but a slow disk causes retransmissions and writes each entry several times.",
    invariant: "a log is truncated only at a conflicting entry",
    scenario: "kv",
    checks: ["raft"],
    difficulty: "easy",
  },
  {
    id: "RAFT-6",
    title: "Followers ignore the election of a leadership transfer",
    source: "invented: based on Raft thesis, section 4.2.3",
    mechanism:
      "Followers treat the target's vote request like that of a disconnected node and ignore it. The target's higher term still deposes the leader, so the group is leaderless for at least an election timeout and any node may win.",
    invariant: "the target of a leadership transfer becomes the next leader",
    scenario: "kv-transfers",
    checks: ["hands-over", "operations-complete", "raft.turns"],
    difficulty: "easy",
  },
  {
    id: "RAFT-7",
    title: "Leadership is transferred to a member that lacks entries",
    source:
      "invented: based on Raft thesis, section 3.10 (the prior leader fully updates the target server's log first)",
    mechanism:
      "The leader starts the transfer before the target has caught up. The target raises the term and is rejected by nodes with longer logs, so there is no leader until an election timeout expires.",
    invariant: "the target of a leadership transfer becomes the next leader",
    scenario: "kv-transfers",
    checks: ["hands-over", "operations-complete", "raft.turns"],
    difficulty: "easy",
  },
  {
    id: "RAFT-8",
    title: "A heartbeat response from an earlier term confirms a read",
    source: "invented: based on Raft thesis, section 6.4 (rounds of heartbeats are counted within a term)",
    mechanism:
      "Heartbeat rounds restart at 1 in each term. A re-elected leader accepts a late response with a higher round number from its earlier term, and serves stale reads after it has been deposed.",
    invariant: "a response counts only in the term in which it was sent",
    scenario: "kv-partitions",
    settings: { isWatchedClosely: "true", transferEveryUs: "150000" },
    checks: ["raft.counts-what-was-said", "linearizable", "durable-writes", "raft.turns"],
    difficulty: "medium",
  },
  {
    id: "RAFT-9",
    title: "A compacted log keeps the term of an earlier compaction",
    source:
      "invented: based on Raft paper, section 7 (the last included term is kept for the consistency check of the next append)",
    mechanism:
      "Compaction updates the index of the log's base but not its term. Appends that follow the base are rejected, and a log with no later entries looks older than it is, so its node votes for candidates that lack its entries.",
    invariant: "a compacted log keeps the index and term of its last compacted entry",
    scenario: "kv",
    checks: ["raft", "raft-invariant", "linearizable", "durable-writes"],
    difficulty: "easy",
  },
  {
    id: "RAFT-10",
    title: "Installing a snapshot does not update the configuration",
    source: "invented: based on Raft paper, section 7 (a snapshot includes the latest configuration)",
    mechanism:
      "A follower that installs a snapshot keeps its previous configuration, so it requests and counts votes from the wrong members.",
    invariant: "a member uses the latest configuration in its log or snapshot",
    scenario: "kv-membership",
    checks: ["raft", "raft-invariant", "linearizable", "durable-writes", "raft-applied"],
    difficulty: "easy",
  },
  {
    id: "RAFT-11",
    title: "Learners count towards the commit quorum",
    source: "invented: based on Raft thesis, section 4.2.1 (new servers are not yet counted towards majorities)",
    mechanism:
      "The leader counts every member that holds an entry. An entry can commit without a majority of the voters, and is lost when the learners leave.",
    invariant: "an entry is committed once a majority of the voters holds it",
    scenario: "kv-membership",
    checks: ["raft", "raft-invariant", "linearizable", "durable-writes", "raft.turns"],
    difficulty: "easy",
  },
  {
    id: "RAFT-12",
    title: "A joint configuration uses one majority instead of two",
    source:
      "invented: based on Raft paper, section 6 (agreement requires separate majorities from both configurations)",
    mechanism:
      "During a joint change, a majority of all voters decides. It may contain no majority of the old voters, which can still elect their own leader.",
    invariant: "a joint configuration needs a majority of both the old and the new voters",
    scenario: "kv-membership",
    checks: ["raft", "raft-invariant", "linearizable", "durable-writes", "raft.turns"],
    difficulty: "easy",
  },
  {
    id: "RAFT-13",
    title: "A host that lost its disk rejoins under its old member id",
    source:
      "invented: based on etcd's operations guide (a member whose data are lost must be removed, and added as a new one)",
    mechanism:
      "The host formats its disk and keeps its id. The others rely on votes and entries that it has lost, and it can vote twice in one term.",
    invariant: "a member restarts with all of its durable state",
    scenario: "kv-membership",
    checks: ["raft", "raft-invariant", "linearizable", "durable-writes"],
    difficulty: "medium",
  },
  {
    id: "RAFT-14",
    title: "Only the leader that began a joint change completes it",
    source:
      "invented: based on Raft paper, section 6 (the leader that has committed the joint configuration creates the next entry)",
    mechanism:
      "The leader fails while its joint configuration is replicating. The next leader commits it but never leaves it, so removed members keep voting and no further change is possible.",
    invariant: "any leader completes a committed membership change",
    scenario: "kv-membership",
    checks: ["group-settles", "raft.turns"],
    difficulty: "medium",
  },
  {
    id: "RAFT-15",
    title: "A follower's lease promise ends with its term",
    source: "Seedbed: a bug in systems/raft; see Raft thesis, section 6.4.1",
    mechanism:
      "A follower that has granted a lease ignores vote requests of a later term. If another message moves it into that term, it votes, and the new leader writes during the old leader's lease.",
    invariant: "no read misses a write that was acknowledged before it",
    scenario: "kv-lease-reads",
    checks: ["raft.keeps-promises", "linearizable", "raft.turns"],
    difficulty: "medium",
  },
  {
    id: "RAFT-16",
    title: "A new leader appends no entry of its own term",
    source: "invented: based on Raft paper, section 8 (each leader commits a no-op at the start of its term)",
    mechanism:
      "A leader can commit the entries of earlier terms only together with one of its own. Without the no-op they stay uncommitted, and reads wait, until a client happens to write.",
    invariant: "a leader commits its whole log without a further command",
    scenario: "kv",
    checks: ["raft-applied", "raft.turns"],
    difficulty: "medium",
    rule: 1,
  },
  {
    id: "RAFT-17",
    title: "A snapshot transfer never restarts after the follower has rebooted",
    source: "reported: logcabin/logcabin#174, databendlabs/openraft PR 1113",
    mechanism:
      "A follower restarts in the middle of a transfer and asks for the first chunk. The leader takes that for a late response and repeats a later chunk, until another leader is elected.",
    invariant: "every healthy node applies all committed entries without a further command",
    scenario: "kv",
    checks: ["raft-applied", "raft.turns"],
    difficulty: "medium",
    rule: 7,
  },
  {
    id: "RAFT-18",
    title: "A state that cannot be encoded stops every member",
    source: "Seedbed: a bug in seedbed/raft 0.5.0",
    mechanism:
      "A command leaves NaN or Infinity in the state. The next snapshot throws, and does so again after a boot.",
    invariant: "no command stops the group",
    scenario: "kv",
    checks: ["no-uncaught-error"],
    difficulty: "medium",
  },
  {
    id: "RAFT-19",
    title: "A member that joins through a snapshot does not restore the roster",
    source: "invented: modelled on etcd-io/etcd#13741",
    mechanism:
      "A new member takes the roster only from log entries. If a snapshot has replaced them, it knows no members, and ignores every later change.",
    invariant: "all members agree on the roster",
    scenario: "kv",
    checks: ["replica", "replica-completes", "replica-operable", "replica-changes", "raft"],
    difficulty: "easy",
  },
  {
    id: "RAFT-20",
    title: "A new member gets the id of a removed one",
    source: "invented: modelled on RedisLabs/redisraft#2",
    mechanism:
      "The next id is one above the highest present one. After the newest member has been removed, the next disk gets its id, and replays its own removal.",
    invariant: "no id belongs to two disks",
    scenario: "kv",
    checks: ["replica", "raft", "replica-completes", "replica-operable", "raft-invariant"],
    difficulty: "medium",
  },
  {
    id: "RAFT-21",
    title: "A learner that is added again with an empty disk keeps its id",
    source: "invented: modelled on etcd-io/etcd#21178",
    mechanism:
      "A learner loses its disk before it votes. Its successor gets the same id, although the leader counts on the entries that the first disk has acknowledged.",
    invariant: "no id belongs to two disks",
    scenario: "kv",
    checks: ["replica", "raft", "raft-applied", "replica-completes", "replica-operable", "raft-invariant"],
    difficulty: "hard",
  },
  {
    id: "RAFT-22",
    title: "A notice is dropped while another is pending",
    source: "invented: modelled on hashicorp/raft#384",
    mechanism:
      "The status changes twice before a listener runs. The second change finds the queue occupied, and the listener keeps the first.",
    invariant: "a listener's last notice is the status",
    scenario: "kv",
    checks: ["replica-notified", "replica-notifies"],
    difficulty: "medium",
  },
  {
    id: "RAFT-23",
    title: "Listeners share one queue of notices",
    source: "invented: modelled on hashicorp/raft#426",
    mechanism: "The first listener takes all notices from the queue, and the others get none.",
    invariant: "every listener gets every notice",
    scenario: "kv",
    checks: ["replica-notified", "replica-notifies"],
    difficulty: "easy",
  },
  {
    id: "RAFT-24",
    title: "A listener runs inside the call that changed the status",
    source: "invented: modelled on hashicorp/nomad#6977",
    mechanism:
      "The replica notifies at once, so a listener that calls the replica enters it again in the middle of a step.",
    invariant: "listeners run in events of their own",
    scenario: "kv",
    checks: ["replica-notifies", "no-uncaught-error"],
    difficulty: "easy",
  },
  {
    id: "RAFT-25",
    title: "A call of the replica inside `apply` applies the command again",
    source: "Seedbed: a bug in seedbed/raft 0.10.0",
    mechanism:
      "An entry counts as applied only after `apply` has returned. A `read` or `submit` inside `apply` makes the node process its outputs at once, which applies that entry a second time.",
    invariant: "each command is applied exactly once",
    scenario: "kv",
    checks: ["replica-applies-once", "replica-one-history", "raft", "no-uncaught-error"],
    difficulty: "easy",
  },
  {
    id: "RAFT-26",
    title: "A member of an earlier group takes part in a new one",
    source: "Seedbed: a bug in seedbed/raft 0.10.0",
    mechanism:
      "Members ignore the identity of the sender's group. A survivor of an earlier founding has the same ids, terms and indexes, so its log seems to match although it has other commands.",
    invariant: "members accept messages only from their own group",
    scenario: "kv",
    checks: ["replica-one-group", "replica-keeps-state", "raft-invariant", "no-uncaught-error"],
    difficulty: "medium",
  },
  {
    id: "RAFT-27",
    title: "Each member starts from the result of its own `initial`",
    source: "Seedbed: a bug in seedbed/raft 0.10.0",
    mechanism:
      "A member ignores the group's first state. If its own `initial` returns something else, it applies the same commands to another state.",
    invariant: "all members start from the same state",
    scenario: "kv",
    checks: ["replica-one-history", "replica-watches", "replica-one-group", "replica-keeps-state", "replica-versions"],
    difficulty: "easy",
  },
  {
    id: "RAFT-28",
    title: "A command that throws on only one member goes unnoticed",
    source: "Seedbed: a bug in seedbed/raft 0.10.0",
    mechanism:
      "A member with older code throws for a new command, and counts it as a success. Its state differs from that of the others, and no member reports that.",
    invariant: "members report a command that threw on only some of them",
    scenario: "kv",
    checks: ["replica-drills"],
    difficulty: "medium",
  },
  {
    id: "RAFT-29",
    title: "A snapshot that does not fit keeps the disk full",
    source: "Seedbed: a bug in seedbed/kv 0.12.0",
    mechanism:
      "The draft of a snapshot takes the last free byte, and waits for more. The log, which would have fitted, can no longer grow, so the member stops for good.",
    invariant: "a member goes on writing while its log fits",
    scenario: "kv",
    checks: ["snapshot-leaves-room-for-log"],
    difficulty: "medium",
  },
];
