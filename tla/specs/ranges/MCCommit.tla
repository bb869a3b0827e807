------------------------------ MODULE MCCommit ------------------------------
(* Bounded models of Commit: each transaction reads and writes fixed keys, at any timestamps up to TimeMax. *)
EXTENDS Commit

CONSTANTS Programs, TimeMax

A == <<1>>
B == <<2>>
Program(isolation, reads, writes) == [isolation |-> isolation, reads |-> reads, writes |-> writes]

WriterAndReader == <<Program("snapshot", {}, {A, B}), Program("serializable", {A}, {})>>
ReadThenWrite == <<Program("serializable", {A}, {B}), Program("read-committed", {}, {A})>>
TwoWriters == <<Program("snapshot", {}, {A}), Program("snapshot", {}, {A})>>
WriteSkew == <<Program("serializable", {A}, {B}), Program("serializable", {B}, {A})>>

Times == 1..TimeMax
SpanOf(key) == Span(key, Append(key, 0))
HasRead(t, key) == \E read \in txns[t].reads : read.span = SpanOf(key)

Reading(t) ==
  \E key \in Programs[t].reads :
    IF ~HasRead(t, key)
    THEN Read(t, SpanOf(key), txns[t].snapshot) \/ Accept(t, SpanOf(key), txns[t].snapshot)
    ELSE /\ txns[t].writes # {} /\ txns[t].status = "pending"
         /\ \E ts \in Times : ts > txns[t].snapshot /\ (Refresh(t, SpanOf(key), txns[t].snapshot, ts) \/ Advance(t, ts))

Writing(t) ==
  \/ (\A key \in Programs[t].reads : HasRead(t, key)) /\ Prepare(t, Programs[t].writes)
  \/ txns[t].writes # {} /\ \E ts \in txns[t].snapshot..TimeMax :
       \/ \E key \in txns[t].writes : WriteIntents(t, {key}, ts)
       \/ CommitInOnePhase(t, txns[t].writes, ts)
       \/ CommitRecord(t, ts)

(* A heartbeat is a push that changes nothing, and a report only takes steps away. *)
Recovery(t) ==
  \/ txns[t].written # {} /\ (Abort(t) \/ FindMissing(t) \/ \E ts \in 2..TimeMax : Push(t, ts))
  \/ \E key \in txns[t].writes : Resolve(t, key, txns[t].ts) \/ Discard(t, key)
  \/ RemoveRecord(t)

Next ==
  \/ \E t \in DOMAIN Programs, ts \in 1..(TimeMax - 1) : t = Len(txns) + 1 /\ Begin(t, Programs[t].isolation, ts)
  \/ \E t \in DOMAIN txns : Reading(t) \/ Writing(t) \/ Recovery(t)

Spec == Init /\ [][Next]_vars
=============================================================================
