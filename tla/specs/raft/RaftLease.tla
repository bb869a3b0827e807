----------------------------- MODULE RaftLease -----------------------------
(***************************************************************************)
(* Raft whose leaders answer reads by a lease, without a round of          *)
(* heartbeats (thesis, section 6.4.1).                                     *)
(*                                                                         *)
(* There are no clocks here. What they are trusted to bring about is a     *)
(* guard: a lease has ended before anybody leads in a later term. Models   *)
(* show that this is enough; of a recorded run it is asked at every read.  *)
(***************************************************************************)
EXTENDS RaftSpec

HasNoSuccessor(i) == \A t \in term[i] + 1 .. Len(claims) : claims[t].from = None

\* As for any read, a leader knows what is committed only once an entry of its own term is.
LeaseRead(i, from, x, index) ==
  /\ role[i] = "leader" /\ HasNoSuccessor(i)
  /\ TermAt(log[i], commit[i]) = term[i]
  /\ index = commit[i]
  /\ answers' = [answers EXCEPT ![from] = @ \cup {[context |-> x, index |-> index]}]
  /\ UNCHANGED <<voting, logs, disk, office, asks, served>>

LeaseNext == Next \/ \E i, from \in Node, x \in Context : \E index \in 0 .. commit[i] : LeaseRead(i, from, x, index)
LeaseSpec == Init /\ [][LeaseNext]_vars
=============================================================================
