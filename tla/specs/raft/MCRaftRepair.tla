---------------------------- MODULE MCRaftRepair ----------------------------
\* Raft with repairs within bounds.
EXTENDS MCRaft, RaftRepair
=============================================================================
