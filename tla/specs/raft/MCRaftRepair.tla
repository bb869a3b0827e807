---------------------------- MODULE MCRaftRepair ----------------------------
\* Raft with repairs within bounds.
EXTENDS MCRaft, RaftRepair

\* From LedInit, with HasOthers: First may hold entries that its successor has overwritten, and a repair replaces them.
LedRepairInit == LedInit /\ draft = [i \in Node |-> <<>>]
RepairBounds == Bounds /\ role[First] # "candidate" /\ \A i \in Node : draft[i] = <<>>
=============================================================================
