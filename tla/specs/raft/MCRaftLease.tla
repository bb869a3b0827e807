---------------------------- MODULE MCRaftLease ----------------------------
\* Raft with reads by a lease within bounds. It refines the linearizable store, as Raft does.
EXTENDS MCRaft, RaftLease

\* Takes the place of BeginRead: every read is by a lease, and no round is needed.
NoRound(i, from, x) == FALSE

\* Only First asks, and has one answer at a time. It stands for no second term.
LeaseBounds ==
  /\ Bounds
  /\ \A i \in Node \ {First} : asks[i] = {} /\ answers[i] = {}
  /\ Cardinality(answers[First]) <= 1
  /\ role[First] # "candidate"
=============================================================================
