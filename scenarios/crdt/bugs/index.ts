/**
 * Catalogued bugs of the CRDT library. Id prefixes: RCRDT, fixed in rust-crdt; CTX, updates with an old context;
 * DECL, wrongly declined calls; DUR, durability; REQ, request ids; TRIM, trimming; ACK, missing acknowledgements;
 * RELAY, relaying; DECODE, bookkeeping that a decoder rebuilds.
 */
import type { Bug } from "../../bug.ts";
import { CHECKS } from "./checks.ts";

export const BUGS: readonly Bug[] = [
  {
    id: "PUB-22",
    title: "A merge keeps an element that both sides hold, although all its adds were removed",
    source: "reported: basho/riak_dt#78, fixed in basho/riak_dt#82 (sets, flags, maps)",
    mechanism:
      "The merge keeps an element that both replicas hold instead of deciding for each add. If each side has removed the other's add, the element wrongly survives.",
    invariant: "observed remove: an element is present exactly while an add is known that no remove has seen",
    scenario: "crdt-sets",
    checks: CHECKS,
    difficulty: "medium",
  },
  {
    id: "PUB-23",
    title: "A replica that lost its disk reuses its actor name",
    source: "reported: Riak's per-key actor epochs (fixed in Riak 2.1); dotted version vectors",
    mechanism:
      "The actor's counter restarts. Other replicas have already seen those dots, so they drop the new updates and still acknowledge them.",
    invariant: "a dot never names two updates; no acknowledged update is dropped",
    scenario: "crdt-sets",
    checks: CHECKS,
    difficulty: "medium",
  },
  {
    id: "PUB-24",
    title: "A delta is merged although an earlier one from the same sender was lost",
    source:
      "reported: akka/akka-core#22188, fixed in akka/akka-core#22331; the causal delta-merging condition of Almeida et al.",
    mechanism:
      "The receiver advances its count past the gap and acknowledges all of the sender's updates. The sender then discards the lost delta.",
    invariant: "a replica holds every update that it reports; no acknowledged update is lost",
    scenario: "crdt-sets",
    checks: CHECKS,
    difficulty: "easy",
  },
  {
    id: "PUB-25",
    title: "Concurrent inserts at one position are ordered by arrival",
    source: "reported: automerge/automerge-classic#34, fixed in e368896",
    mechanism:
      "Siblings with equal Lamport timestamps are not ordered by actor, so replicas that receive them in different orders diverge.",
    invariant: "strong convergence: the same operations give the same list",
    scenario: "crdt-lists",
    checks: CHECKS,
    difficulty: "easy",
  },
  {
    id: "RCRDT-1",
    title: "A merge computes an entry's new clock but keeps the old one",
    source: "reported: rust-crdt/rust-crdt commit 710fafa",
    mechanism:
      "For a member on both sides, the merge computes the combined clock and uses it only to test for emptiness. The other side's adds are missed, and removed adds stay.",
    invariant: "observed remove; merge is commutative",
    scenario: "crdt-sets",
    checks: CHECKS,
    difficulty: "medium",
  },
  {
    id: "RCRDT-2",
    title: "A merge compares adds with the other set's clock instead of the entry's",
    source: "reported: rust-crdt/rust-crdt commit f2773b7",
    mechanism:
      "An add counts as present on both sides if it equals its actor's counter in the other set's clock. An actor's latest add therefore returns after the other side has removed it.",
    invariant: "observed remove: an add that one side has seen and removed stays removed",
    scenario: "crdt-sets",
    checks: CHECKS,
    difficulty: "medium",
  },
  {
    id: "RCRDT-3",
    title: "Deferred removes are merged only if the replica has one for the same key",
    source: "reported: rust-crdt/rust-crdt commit eabc3d7",
    mechanism:
      "The merge drops the other side's deferred remove. When the add that it covers arrives, the element stays.",
    invariant: "observed remove, whatever the order of arrival",
    scenario: "crdt-sets",
    checks: CHECKS,
    difficulty: "easy",
  },
  {
    id: "RCRDT-4",
    title: "A remove is deferred only if its context is strictly ahead",
    source: "reported: rust-crdt/rust-crdt commit 595d9a2",
    mechanism:
      "A remove whose clock is concurrent with the replica's is applied and then forgotten. Adds that it covers but that arrive later stay forever.",
    invariant: "observed remove, whatever the order of arrival",
    scenario: "crdt-sets",
    checks: CHECKS,
    difficulty: "easy",
  },
  {
    id: "RCRDT-5",
    title: "A map merge reuses an entry clock that it has already modified",
    source: "reported: rust-crdt/rust-crdt commit 4d3181a, issues 33 and 35",
    mechanism:
      "The removed updates are computed from entry clocks that were already reduced to their common part. The nested value keeps updates that the other side removed.",
    invariant: "reset-remove: a key survives with only the updates that the remove had not seen",
    scenario: "crdt-maps",
    checks: CHECKS,
    difficulty: "medium",
  },
  {
    id: "RCRDT-6",
    title: "A map forgets a remove that arrives before the update it covers",
    source: "reported: rust-crdt/rust-crdt commits 376bbf4 and 35be2e5",
    mechanism: "The remove finds nothing and is dropped instead of deferred, so the update stays when it arrives.",
    invariant: "observed remove, whatever the order of arrival",
    scenario: "crdt-maps",
    checks: CHECKS,
    difficulty: "easy",
  },
  {
    id: "RCRDT-7",
    title: "An identifier and its extension are ordered incorrectly",
    source: "reported: rust-crdt/rust-crdt commit 1d386d4",
    mechanism:
      "If there is no gap between two neighbours, the new identifier extends the lower one. It then sorts outside the pair, so the element appears at the wrong position.",
    invariant: "intention: an insert stays between its original neighbours",
    scenario: "crdt-lists",
    checks: CHECKS,
    difficulty: "easy",
  },
  {
    id: "RCRDT-8",
    title: "Preparing an insert consumes its dot, so applying it is a no-op",
    source: "reported: rust-crdt/rust-crdt commit 05b6358",
    mechanism:
      "The list advances its counter when it prepares an operation, and then skips the operation as a duplicate. Only the other replicas show the element.",
    invariant: "strong convergence; no lost update",
    scenario: "crdt-lists",
    checks: CHECKS,
    difficulty: "easy",
  },
  {
    id: "CTX-1",
    title: "The delta of a write with an old context omits its server's siblings",
    source: "invented: based on the delta of a dotted version vector set (Almeida et al., 2014)",
    mechanism:
      "The delta holds only the newest write of the server. If the writer had not read that server's earlier writes, the receiver wrongly discards them.",
    invariant: "a write replaces what its client had read, and nothing newer",
    scenario: "crdt-sets",
    settings: { type: "dvv-set" },
    checks: CHECKS,
    difficulty: "easy",
  },
  {
    id: "CTX-2",
    title: "A remove with another replica's context is not deferred",
    source: "invented: a variant of RCRDT-4 for operations instead of merges",
    mechanism:
      "A client reads at one replica and removes at another that lacks some of the adds. The remove is not deferred, so those adds stay on that replica only.",
    invariant: "observed remove, whatever the order of arrival",
    scenario: "crdt-sets",
    settings: { type: "or-set" },
    checks: CHECKS,
    difficulty: "medium",
  },
  {
    id: "CTX-3",
    title: "A write with an old context replaces values that it had not read",
    source: "invented",
    mechanism:
      "The context is validated and then ignored. The write supersedes everything on its replica, including writes made after the read.",
    invariant: "a write replaces what its client had read, and nothing newer",
    scenario: "crdt-sets",
    settings: { type: "mv-register" },
    checks: CHECKS,
    difficulty: "easy",
  },
  {
    id: "DECL-1",
    title: "A tree removes only direct children of the root",
    source: "invented",
    mechanism:
      "The presence test checks only whether the parent is the root, so removing a deeper node is declined. Reads cannot reveal this, because they still match the updates that were made.",
    invariant: "a call is declined only if it would have no effect or is not allowed",
    scenario: "crdt-tree",
    checks: CHECKS,
    difficulty: "easy",
  },
  {
    id: "DUR-1",
    title: "An update is acknowledged before its own sync",
    source: "invented",
    mechanism:
      "The replica responds as soon as it has passed the record to the journal. A power loss before the sync loses the update, which no peer has yet.",
    invariant: "an acknowledged update is on disk",
    scenario: "crdt-counters",
    settings: { mode: "deltas" },
    checks: CHECKS,
    difficulty: "easy",
  },
  {
    id: "DUR-2",
    title: "Updates made while a snapshot is written count as part of it",
    source: "invented",
    mechanism:
      "The snapshot's clock is shared instead of copied, so later updates count as durable. The replica offers them to peers and acknowledges copies that are not on disk.",
    invariant: "what a replica counts as durable is on its disk",
    scenario: "crdt-counters",
    settings: { mode: "deltas" },
    checks: CHECKS,
    difficulty: "medium",
  },
  {
    id: "DUR-3",
    title: "A replica acknowledges unsynced updates to its peer",
    source: "invented: a variant of DUR-1 between replicas",
    mechanism:
      "Each message reports the updates that the sender has merged instead of those that it has synced. A message sent before the sync counts a copy that is not on disk.",
    invariant: "an update acknowledged with k copies is on the disks of k peers",
    scenario: "crdt-counters",
    settings: { mode: "deltas" },
    checks: CHECKS,
    difficulty: "medium",
  },
  {
    id: "TRIM-1",
    title: "A replica that lost its disk makes updates before it has caught up with its peers",
    source: "invented: a variant of PUB-23 for types that trim their history",
    mechanism:
      "The replica's logical clock restarts at zero, so its updates get times that the others have already trimmed. They drop those updates.",
    invariant: "no update is made at or below a time that any replica has trimmed",
    scenario: "crdt-tree",
    settings: { trimEveryRounds: "1" },
    checks: CHECKS,
    difficulty: "medium",
  },
  {
    id: "REQ-1",
    title: "A restarted client reuses its request numbers",
    source: "invented",
    mechanism:
      "Each boot of a client numbers its requests from 1 under the same name. The store drops the new requests as duplicates, and the client accepts late responses meant for its previous boot.",
    invariant: "request ids are never reused",
    scenario: "crdt-counters",
    checks: CHECKS,
    difficulty: "easy",
  },
  {
    id: "ACK-1",
    title: "An update waits forever for the acknowledgement of a restarted peer",
    source: "invented",
    mechanism:
      "A keyed replica forgets a peer's acknowledgements when the peer restarts, and does not resend the object. Their digests agree, so the object is never exchanged and the update is never acknowledged.",
    invariant: "after healing, every pending update is acknowledged unless its replica restarts",
    scenario: "crdt-maps",
    settings: { type: "keyed-sets", copies: "2" },
    checks: CHECKS,
    difficulty: "medium",
  },
  {
    id: "TRIM-2",
    title: "A replica trims on reports that disagree about which boots have ended",
    source: "invented",
    mechanism:
      "A peer that has not heard of a restart still accepts delayed updates of the ended boot. Its report counts all the same, so such an update can appear below the trimmed time.",
    invariant: "a trim needs a report from every peer, all about the same boots",
    scenario: "crdt-tree",
    settings: { trimEveryRounds: "1" },
    checks: CHECKS,
    difficulty: "hard",
    rule: 2,
  },
  {
    id: "RELAY-1",
    title: "Operations are relayed only after their maker has restarted",
    source: "invented",
    mechanism:
      "The replica leaves it to a live maker to send its operations. While the maker cannot reach a peer, that peer gets neither them nor any that depend on them. Healing hides the outage.",
    invariant: "an update reaches every replica that a holder can reach, within a bound of rounds",
    scenario: "crdt-counters",
    settings: { mode: "operations" },
    checks: CHECKS,
    difficulty: "medium",
    rule: 6,
  },
  {
    id: "DECODE-1",
    title: "A decoded RGA list restores too small a clock",
    source: "invented",
    mechanism:
      "The decoder takes the stamp of each run's first element for the run's largest. The bytes and merges are right, but the next insert gets a stamp that is not the newest, and lands behind older elements.",
    invariant: "a decoded state behaves like its original: an insert lands between its neighbours",
    scenario: "crdt-lists",
    settings: { type: "rga-text" },
    checks: CHECKS,
    difficulty: "medium",
    rule: 10,
  },
];
