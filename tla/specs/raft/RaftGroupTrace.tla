--------------------------- MODULE RaftGroupTrace ---------------------------
(***************************************************************************)
(* What each of many groups in one run is validated against: as            *)
(* RaftMembershipTrace, but a group may begin with a first state. That is  *)
(* a committed entry of term 1 which names the founders.                   *)
(***************************************************************************)
EXTENDS RaftMembershipTrace

\* Each founder formats its own disk, at any time. All must name the same founders.
Found(i, group) ==
  LET first == <<[term |-> 1, group |-> group]>>
  IN /\ term[i] = 0 /\ log[i] = <<>> /\ i \in group.voters
     /\ IF chosen = <<>> THEN claims = <<>> ELSE chosen[1] = first[1]
     /\ term' = [term EXCEPT ![i] = 1] /\ log' = [log EXCEPT ![i] = first] /\ commit' = [commit EXCEPT ![i] = 1]
     /\ disk' = [disk EXCEPT ![i] = <<[term |-> 1, vote |-> None, commit |-> 1, log |-> first]>>]
     /\ claims' = IF claims = <<>> THEN <<NoClaim>> ELSE claims
     /\ chosen' = IF chosen = <<>> THEN first ELSE chosen
     /\ UNCHANGED <<vote, role, calls, ballots, office, reads>>
=============================================================================
