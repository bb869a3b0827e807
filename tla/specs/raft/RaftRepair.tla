----------------------------- MODULE RaftRepair -----------------------------
(***************************************************************************)
(* A node whose log or snapshot is damaged boots with a snapshot of        *)
(* another member in the place of the damage.                              *)
(*                                                                         *)
(* Damage is not a state here: the node has to come back with all that its *)
(* disk held, except where the snapshot replaces it.                       *)
(***************************************************************************)
EXTENDS RaftSnapshot

InTerm(batches, t) ==
  [k \in 1 .. Len(batches) |-> IF batches[k].term >= t THEN batches[k] ELSE [batches[k] EXCEPT !.term = t, !.vote = None]]

\* The node is in a term t by which the n entries of the snapshot were committed: no earlier leader may count on what
\* the snapshot has replaced.
RepairedRestart(i, n, t) ==
  /\ n <= Len(chosen) /\ t <= Len(claims)
  /\ n = 0 \/ {u \in 1 .. t : claims[u].commit >= n} # {}
  /\ RestartFrom(i, InTerm(WithSnapshot(disk[i], SubSeq(chosen, 1, n)), t))
  /\ draft' = [draft EXCEPT ![i] = <<>>]

RepairNext == SnapshotNext \/ \E i \in Node, n \in 0 .. Len(chosen), t \in 1 .. Len(claims) : RepairedRestart(i, n, t)
RepairSpec == SnapshotInit /\ [][RepairNext]_<<vars, draft>>
=============================================================================
