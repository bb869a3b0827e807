--------------------------- MODULE RaftMembership ---------------------------
(***************************************************************************)
(* Raft whose members come and go. Who belongs to the group stands in the  *)
(* log (module Configuration); nothing else of Raft changes but who is     *)
(* counted: a configuration puts IsMemberQuorum in the place of IsQuorum.  *)
(*                                                                         *)
(* A node that lost its disk comes back as a node that there never was:    *)
(* its old name promised what the new disk does not know.                  *)
(***************************************************************************)
EXTENDS RaftSpec, Configuration

\* Who forms the group at its start. The other nodes wait to be added.
CONSTANT Founder

GroupAt(i) == Counting(log[i], GroupOf(Founder))
IsMemberQuorum(i, nodes) == IsQuorumOf(nodes, GroupAt(i))

\* Joint or not, a change is an entry like others: it is replicated, committed and lost as they are. Who leads when a
\* joint group is committed ends it, whoever began it.
ChangeGroup(i, to) ==
  /\ role[i] = "leader"
  /\ IsSettled(log[i], commit[i], term[i]) /\ IsStep(GroupAt(i), to)
  /\ log' = [log EXCEPT ![i] = Append(@, [term |-> term[i], group |-> to])]
  /\ claims' = [claims EXCEPT ![term[i]].log = Append(@, [term |-> term[i], group |-> to])]
  /\ UNCHANGED <<voting, commit, chosen, disk, office, reads>>

\* Somebody may take this learner for a voter, and need its vote (IsNeeded of Reconfiguration).
MayBeNeeded(i) ==
  /\ i \in GroupAt(i).learners
  /\ \/ i \in Founder
     \/ \E t \in DOMAIN claims : \E n \in DOMAIN claims[t].log :
          "group" \in DOMAIN claims[t].log[n] /\ IsVoterOf(i, claims[t].log[n].group)

\* Those whom a candidate asks may know of a change that it has not heard of, and the other way round: voters answer
\* whoever asks.
MayStand(i) == IF IsEligible(i, log[i], commit[i], GroupOf(Founder)) THEN TRUE ELSE MayBeNeeded(i)
=============================================================================
