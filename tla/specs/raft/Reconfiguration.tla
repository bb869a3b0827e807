--------------------------- MODULE Reconfiguration ---------------------------
(***************************************************************************)
(* A group that changes its members, in few and large steps: an election   *)
(* is one step, so is bringing a follower up to date. What goes wrong with *)
(* changes of members needs many nodes and terms, and little else; so this *)
(* can be checked where all of Raft cannot. The rules are those that       *)
(* RaftMembership asks of real runs.                                       *)
(***************************************************************************)
EXTENDS Configuration, TLC

CONSTANTS Node, First, Voter, Learner, TermMax, LogMax

VARIABLES
  term, log,   \* of each node
  commit,      \* of a leader: up to where it has committed its log in its term
  offices,     \* all [term, node] that won an election
  chosen       \* all that was ever committed, in order

vars == <<term, log, commit, offices, chosen>>

Start == [GroupOf(Voter) EXCEPT !.learners = Learner]
GroupAt(i) == Counting(log[i], Start)
IsLeader(i) == [term |-> term[i], node |-> i] \in offices
LastTerm(entries) == IF entries = <<>> THEN 0 ELSE entries[Len(entries)].term
IsUpToDate(a, b) == LastTerm(a) > LastTerm(b) \/ (LastTerm(a) = LastTerm(b) /\ Len(a) >= Len(b))

\* All have the first entry of the first leader, which is committed.
Init ==
  /\ term = [i \in Node |-> 1] /\ log = [i \in Node |-> <<[term |-> 1]>>]
  /\ commit = [i \in Node |-> IF i = First THEN 1 ELSE 0]
  /\ offices = {[term |-> 1, node |-> First]} /\ chosen = <<[term |-> 1]>>

\* A learner stands where it must refuse its vote to one who takes it for a voter: a later leader has cut that promotion off.
IsNeeded(i, askers) == i \in GroupAt(i).learners /\ \E j \in askers : IsVoterOf(i, GroupAt(j)) /\ ~IsUpToDate(log[j], log[i])
Eligible == {i \in Node : IsEligible(i, log[i], commit[i], Start)}
Standing(up) == {i \in up : i \in Eligible \/ IsNeeded(i, up \cap Eligible)}

\* Voters answer whoever asks: their own log may not know yet who belongs to the group.
Elect(i, voters) ==
  LET t == 1 + CHOOSE n \in {term[j] : j \in voters} : \A j \in voters : term[j] <= n
  IN /\ i \in voters /\ IsQuorumOf(voters, GroupAt(i))
     /\ \A j \in voters : IsUpToDate(log[i], log[j])
     /\ t <= TermMax
     /\ term' = [j \in Node |-> IF j \in voters THEN t ELSE term[j]]
     /\ offices' = offices \cup {[term |-> t, node |-> i]}
     /\ commit' = [commit EXCEPT ![i] = 0]
     /\ UNCHANGED <<log, chosen>>

Extend(i, entry) ==
  /\ IsLeader(i) /\ Len(log[i]) < LogMax
  /\ log' = [log EXCEPT ![i] = Append(@, entry)]
  /\ UNCHANGED <<term, commit, offices, chosen>>
Propose(i) == Extend(i, [term |-> term[i]])
Change(i) ==
  /\ IsLeader(i) /\ IsSettled(log[i], commit[i], term[i])
  /\ \E voters, learners \in SUBSET Node, outgoing \in {{}, GroupAt(i).voters} :
       LET to == [voters |-> voters, outgoing |-> outgoing, learners |-> learners]
       IN IsStep(GroupAt(i), to) /\ Extend(i, [term |-> term[i], group |-> to])

Replicate(i, j) ==
  /\ IsLeader(i) /\ term[j] <= term[i] /\ j # i /\ log[j] # log[i]
  /\ term' = [term EXCEPT ![j] = term[i]]
  /\ log' = [log EXCEPT ![j] = log[i]]
  /\ UNCHANGED <<commit, offices, chosen>>

\* An acknowledgement counts when it is given.
Commit(i) ==
  LET n == Len(log[i])
      holders == {j \in Node : term[j] = term[i] /\ Len(log[j]) >= n /\ log[j][n] = log[i][n]}
  IN /\ IsLeader(i) /\ n > commit[i] /\ log[i][n].term = term[i]
     /\ IsQuorumOf(holders, GroupAt(i))
     /\ commit' = [commit EXCEPT ![i] = n]
     /\ chosen' = IF n > Len(chosen) THEN log[i] ELSE chosen
     /\ UNCHANGED <<term, log, offices>>

Next ==
  \E i \in Node :
    \/ i \in Standing(Node) /\ \E voters \in SUBSET Node : Elect(i, voters)
    \/ Propose(i)
    \/ Change(i)
    \/ \E j \in Node : Replicate(i, j)
    \/ Commit(i)
Spec == Init /\ [][Next]_vars

\* Where all nodes but the first are alike.
Symmetry == Permutations(Node \ {First})
\* To be checked with more nodes: who is removed is gone.
HasNoLearners == \A i \in Node : GroupAt(i).learners = {}

-----------------------------------------------------------------------------
ElectionSafety == \A a, b \in offices : a.term = b.term => a = b

\* Nodes that are a quorum of every group that anybody knows can elect one of them, though all others are gone for good.
CanElect ==
  \A up \in SUBSET Node :
    (\A j \in Node : IsQuorumOf(up, GroupAt(j))) =>
      \E i \in Standing(up) : IsQuorumOf({j \in up : IsUpToDate(log[i], log[j])}, GroupAt(i))

\* Whoever is elected after something was committed has it.
IsPrefix(a, b) == Len(a) <= Len(b) /\ a = SubSeq(b, 1, Len(a))
LeadersHoldChosen == \A i \in Node : IsLeader(i) /\ (\A o \in offices : o.term <= term[i]) => IsPrefix(chosen, log[i])
CommittedIsChosen == \A i \in Node : commit[i] > 0 => IsPrefix(SubSeq(log[i], 1, commit[i]), chosen)
=============================================================================
