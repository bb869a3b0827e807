----------------------------- MODULE Supervisor -----------------------------
(***************************************************************************)
(* How the scheduler of systems/supervisor replaces members and reseeds.   *)
(*                                                                         *)
(* Raft is abstract: a running majority of the voters commits a write or a *)
(* change of members in one step. A task runs once. The scheduler stores a *)
(* role before it sends the command, so a command may take effect at any   *)
(* later time, or never. Each step uses only stored state and fresh        *)
(* answers, so a crash of the scheduler is a stuttering step. A timeout    *)
(* may expire at any time.                                                 *)
(*                                                                         *)
(* Left out: agents and placement, the deletion of old data, uncommitted   *)
(* entries, and liveness. Adding and launching a member are one step.      *)
(***************************************************************************)
EXTENDS Naturals, FiniteSets

CONSTANTS Size, Founders, TaskMax, WriteMax

VARIABLES
  role,     \* the scheduler's record of each task, as in state.ts
  run,      \* "running", "ended", or "confirmed" once the scheduler knows of the end
  gen,      \* the generation of each task's cluster
  fencing,  \* the scheduler has given the cluster up
  members,  \* the committed members of the latest cluster,
  voters,   \* and those of them that vote
  view,     \* the voters as each running task knows them
  log,      \* the writes on each disk
  writes,   \* how many there have been
  missed,   \* history: writes that a reseed could have kept, and has not
  isSplit   \* history: a reseed has left a quorum of the old cluster running

vars == <<role, run, gen, fencing, members, voters, view, log, writes, missed, isSplit>>

Task == DOMAIN role
New == Cardinality(Task) + 1
With(f, value) == [t \in 1..New |-> IF t = New THEN value ELSE f[t]]
Having(roles) == {t \in Task : role[t] \in roles}
Running == {t \in Task : run[t] = "running"}
Confirmed == {t \in Task : run[t] = "confirmed"}
Quorums == {Q \in SUBSET (voters \cap Running) : 2 * Cardinality(Q) > Cardinality(voters)}
Committed == UNION {log[t] : t \in voters \cap Running}

Init ==
  /\ role = [t \in 1..Founders |-> "voter"]
  /\ run = [t \in 1..Founders |-> "running"]
  /\ gen = [t \in 1..Founders |-> 1]
  /\ view = [t \in 1..Founders |-> 1..Founders]
  /\ log = [t \in 1..Founders |-> {}]
  /\ members = 1..Founders /\ voters = 1..Founders
  /\ fencing = FALSE /\ writes = 0 /\ missed = {} /\ isSplit = FALSE

(* The cluster and its machines *)

Commit(added, newVoters) ==
  \E Q \in Quorums :
    /\ log' = [t \in Task |-> IF t \in Q THEN Committed \cup added ELSE log[t]]
    /\ view' = [t \in Task |-> IF t \in Q THEN newVoters ELSE view[t]]
    /\ voters' = newVoters

Write ==
  /\ writes < WriteMax
  /\ writes' = writes + 1
  /\ Commit({writes + 1}, voters)
  /\ UNCHANGED <<role, run, gen, fencing, members, missed, isSplit>>

Promoted(t) ==
  /\ t \in members \ voters
  /\ role[t] \in {"promoting", "leaving"}
  /\ Commit({}, voters \cup {t})
  /\ UNCHANGED <<role, run, gen, fencing, members, writes, missed, isSplit>>

Removed(t) ==
  /\ t \in members \cap Having({"leaving", "discarded"})
  /\ voters # {t}
  /\ members' = members \ {t}
  /\ Commit({}, voters \ {t})
  /\ UNCHANGED <<role, run, gen, fencing, writes, missed, isSplit>>

End(t) ==
  /\ t \in Running
  /\ run' = [run EXCEPT ![t] = "ended"]
  /\ view' = [view EXCEPT ![t] = {}]
  /\ UNCHANGED <<role, gen, fencing, members, voters, log, writes, missed, isSplit>>

Report(t) ==
  /\ run[t] = "ended"
  /\ run' = [run EXCEPT ![t] = "confirmed"]
  /\ UNCHANGED <<role, gen, fencing, members, voters, view, log, writes, missed, isSplit>>

(* Replacing: repair.ts *)

IsHealthy == ~fencing /\ Quorums # {}

Record(t, next) ==
  /\ IsHealthy
  /\ role' = [role EXCEPT ![t] = next]
  /\ UNCHANGED <<run, gen, fencing, members, voters, view, log, writes, missed, isSplit>>

Reconcile(t) ==
  \/ role[t] = "promoting" /\ t \in voters /\ Record(t, "voter")
  \/ role[t] = "leaving" /\ t \notin members /\ Record(t, "retired")

Promote(t) == role[t] = "learner" /\ t \notin Confirmed /\ Record(t, "promoting")

GiveUp(t) ==
  /\ role[t] \in {"learner", "promoting", "voter"}
  /\ t \in Confirmed \/ (Having({"leaving"}) = {} /\ Having({"voter"}) # {t})
  /\ Record(t, IF role[t] = "learner" THEN "discarded" ELSE "leaving")

Grow ==
  /\ IsHealthy /\ New <= TaskMax
  /\ members = Having({"voter"})
  /\ Cardinality(Having({"voter"})) < Size
  /\ role' = With(role, "learner")
  /\ run' = With(run, "running")
  /\ gen' = With(gen, gen[New - 1])
  /\ view' = With(view, voters)
  /\ log' = With(log, Committed)
  /\ members' = members \cup {New}
  /\ UNCHANGED <<fencing, voters, writes, missed, isSplit>>

(* Reseeding: quorum.ts and reseed.ts *)

MayVote == Having({"promoting", "voter", "leaving"})

IsFenced(ended) == Cardinality(MayVote \ ended) <= Cardinality(Having({"voter"}) \cap ended)

(* u has a write or a change of voters that t lacks, so it refuses t its vote. *)
IsAhead(u, t) == ~(log[u] \subseteq log[t]) \/ (view[u] = voters /\ view[t] # voters)

IsLostByOwnAccount ==
  \A t \in MayVote \ Confirmed :
    LET supporters == {u \in (view[t] \cap MayVote) \ Confirmed : ~IsAhead(u, t)}
    IN t \in Running /\ (t \notin view[t] \/ 2 * Cardinality(supporters) <= Cardinality(view[t]))

Fence ==
  /\ ~fencing
  /\ IsFenced(Confirmed) \/ IsLostByOwnAccount
  /\ fencing' = TRUE
  /\ UNCHANGED <<role, run, gen, members, voters, view, log, writes, missed, isSplit>>

IsAsRecent(a, b) == gen[a] > gen[b] \/ (gen[a] = gen[b] /\ Cardinality(log[a]) >= Cardinality(log[b]))

(* The agents of the tasks in `heard` have stopped them, and those of      *)
(* `survivors` have found a log. Afterwards it does not matter which of    *)
(* the old tasks still run, so all count as ended.                         *)
Reseed(heard, survivors) ==
  LET latest == {t \in survivors : \A u \in survivors : gen[u] <= gen[t]}
  IN /\ IsFenced(Confirmed \cup heard)
     /\ \E seed \in survivors :
          /\ \A t \in survivors : IsAsRecent(seed, t)
          /\ log' = With(log, log[seed])
          /\ missed' = UNION {log[t] : t \in latest} \ log[seed]
     /\ isSplit' = \E Q \in Quorums : Q \cap heard = {}
     /\ role' = With([t \in Task |-> IF role[t] = "discarded" THEN "discarded" ELSE "retired"], "voter")
     /\ run' = With([t \in Task |-> "confirmed"], "running")
     /\ gen' = With(gen, gen[New - 1] + 1)
     /\ view' = With([t \in Task |-> {}], {New})
     /\ members' = {New} /\ voters' = {New}
     /\ fencing' = FALSE
     /\ UNCHANGED writes

Next ==
  \/ Write \/ Grow \/ Fence
  \/ \E t \in Task : Promoted(t) \/ Removed(t) \/ Reconcile(t) \/ Promote(t) \/ GiveUp(t)
  \/ \E t \in Task \ Having({"retired"}) : End(t) \/ Report(t)
  \/ /\ fencing /\ New <= TaskMax
     /\ \E heard \in SUBSET (Task \ Having({"discarded"})) : \E survivors \in SUBSET heard : Reseed(heard, survivors)

Spec == Init /\ [][Next]_vars

(* Properties *)

NeverTooLarge == Cardinality(members) <= Size

(* The scheduler's records bound the voters from both sides. IsFenced relies on it. *)
RolesBoundVoters == Having({"voter"}) \subseteq voters /\ voters \subseteq MayVote

NoReseedWithQuorum == fencing => Quorums = {}

SeedIsMostRecent == missed = {}

(* An end is final, so a cluster that has no quorum when its successor begins never accepts a write again. *)
OneCluster == ~isSplit
=============================================================================
