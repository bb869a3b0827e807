------------------------------- MODULE Commit -------------------------------
(***************************************************************************)
(* The commit protocol of seedbed/transactions. Each action is one atomic  *)
(* step of a leaseholder or a coordinator. Ranges.tla justifies the single *)
(* timestamp cache: a new leaseholder's floor is above all earlier reads.  *)
(*                                                                         *)
(* A coordinator may stop at any step, and any transaction may be pushed   *)
(* or aborted. Requests for intents may arrive again at any time. Values,  *)
(* uncertainty intervals and garbage collection are not modelled.          *)
(***************************************************************************)
EXTENDS Keys, TLC

VARIABLES
  txns,       \* for each transaction: its coordinator's state, and what its record says or last said
  intents,    \* [txn, key, ts]
  versions,   \* [txn, key, ts]
  cache       \* the reads served: [txn, span, from, ts], and the versions that were there, `seen`

vars == <<txns, intents, versions, cache>>

Init == txns = <<>> /\ intents = {} /\ versions = {} /\ cache = {}

Write(t, key, ts) == [txn |-> t, key |-> key, ts |-> ts]
WritesIn(span, writes) == {write \in writes : Has(span, write.key)}

-----------------------------------------------------------------------------
(* The coordinator *)

Begin(t, isolation, ts) ==
  /\ t \notin DOMAIN txns
  /\ txns' = txns @@ (t :> [
       isolation |-> isolation, snapshot |-> ts, reads |-> {}, writes |-> {}, outcome |-> "none",
       written |-> {}, highest |-> 0,   \* the keys that have had an intent, and the highest timestamp of one
       status |-> "pending", ts |-> 0, hasRecord |-> FALSE, hasExpired |-> FALSE])
  /\ UNCHANGED <<intents, versions, cache>>

Accept(t, span, ts) ==
  /\ txns[t].isolation = "read-committed" \/ ts = txns[t].snapshot
  /\ \E read \in cache : read.ts = ts /\ read.txn = t /\ read.span = span
  /\ txns' = [txns EXCEPT ![t].reads = @ \cup {[span |-> span, ts |-> ts]}]
  /\ UNCHANGED <<intents, versions, cache>>

(* Leaseholders have confirmed that all reads of t give the same at ts as at its snapshot. *)
IsRefreshed(t, ts) ==
  \/ ts = txns[t].snapshot
  \/ LET parts == {read.span : read \in {r \in cache : r.ts = ts /\ r.txn = t /\ r.from <= txns[t].snapshot}}
     IN \A read \in txns[t].reads : Cover(parts, read.span)

Advance(t, ts) ==
  /\ ts > txns[t].snapshot
  /\ IsRefreshed(t, ts)
  /\ txns' = [txns EXCEPT ![t].snapshot = ts]
  /\ UNCHANGED <<intents, versions, cache>>

Prepare(t, keys) ==
  /\ txns[t].writes = {} /\ txns[t].outcome = "none"
  /\ txns' = [txns EXCEPT ![t].writes = keys]
  /\ UNCHANGED <<intents, versions, cache>>

Report(t, outcome, ts) ==
  /\ txns[t].outcome = "none"
  /\ outcome = "committed" /\ txns[t].writes # {} => txns[t].status = "committed" /\ txns[t].ts = ts
  /\ outcome = "aborted" => txns[t].status # "committed"
  /\ txns' = [txns EXCEPT ![t].outcome = outcome]
  /\ UNCHANGED <<intents, versions, cache>>

-----------------------------------------------------------------------------
(* Reads *)

Lowest(t) == Max(txns[t].ts, txns[t].highest)   \* t cannot commit below it

(* A read, if from = ts. Otherwise the refresh of a read at `from`. *)
Serve(t, span, from, ts) ==
  /\ \A intent \in intents : intent.txn # t /\ intent.ts <= ts /\ Has(span, intent.key) => Lowest(intent.txn) > ts
  /\ LET seen == {version \in WritesIn(span, versions) : version.ts <= ts}
     IN /\ \A version \in seen : version.ts <= from
        /\ cache' = cache \cup {[txn |-> t, span |-> span, from |-> from, ts |-> ts, seen |-> seen]}
  /\ UNCHANGED <<txns, intents, versions>>

Read(t, span, ts) == Serve(t, span, ts, ts)
Refresh(t, span, from, ts) == from <= ts /\ Serve(t, span, from, ts)

-----------------------------------------------------------------------------
(* Writes *)

CanWrite(t, keys, ts) ==
  /\ keys \subseteq txns[t].writes
  /\ \A intent \in intents : intent.key \notin keys
  /\ \A read \in cache : read.ts >= ts /\ read.txn # t => \A key \in keys : ~Has(read.span, key)
  /\ \A version \in versions :
       version.key \in keys =>
         /\ version.ts < ts
         /\ txns[t].isolation = "snapshot" => version.ts <= txns[t].snapshot

WriteIntents(t, keys, ts) ==
  /\ CanWrite(t, keys, ts)
  /\ intents' = intents \cup {Write(t, key, ts) : key \in keys}
  /\ txns' = IF txns[t].status = "pending"
             THEN [txns EXCEPT ![t].written = @ \cup keys, ![t].highest = Max(@, ts)]
             ELSE txns
  /\ UNCHANGED <<versions, cache>>

CanCommit(t, ts) ==
  /\ txns[t].status = "pending" /\ txns[t].outcome # "aborted"
  /\ ts >= txns[t].snapshot
  /\ txns[t].isolation = "serializable" => IsRefreshed(t, ts)

CommitInOnePhase(t, keys, ts) ==
  /\ keys = txns[t].writes /\ txns[t].written = {}
  /\ CanWrite(t, keys, ts) /\ CanCommit(t, ts)
  /\ versions' = versions \cup {Write(t, key, ts) : key \in keys}
  /\ txns' = [txns EXCEPT ![t].status = "committed", ![t].ts = ts]
  /\ UNCHANGED <<intents, cache>>

-----------------------------------------------------------------------------
(* Records. The first change creates one; a missing record counts as aborted once its time has expired. *)

ChangeRecord(t, status, ts) ==
  /\ txns[t].writes # {} /\ txns[t].status = "pending"
  /\ txns[t].hasRecord \/ ~txns[t].hasExpired
  /\ txns' = [txns EXCEPT ![t].status = status, ![t].ts = ts, ![t].hasRecord = TRUE]
  /\ UNCHANGED <<intents, versions, cache>>

Heartbeat(t) == ChangeRecord(t, "pending", txns[t].ts)
Push(t, ts) == ts > txns[t].ts /\ ChangeRecord(t, "pending", ts)
Abort(t) == ChangeRecord(t, "aborted", txns[t].ts)

CommitRecord(t, ts) ==
  /\ txns[t].written = txns[t].writes
  /\ ts >= txns[t].highest
  /\ ts >= txns[t].ts
  /\ CanCommit(t, ts)
  /\ ChangeRecord(t, "committed", ts)

FindMissing(t) ==
  /\ txns[t].writes # {} /\ ~txns[t].hasRecord
  /\ txns' = [txns EXCEPT ![t].hasExpired = TRUE]
  /\ UNCHANGED <<intents, versions, cache>>

(* An intent above the commit is a late copy of one that was resolved. *)
IsCommitted(intent) == txns[intent.txn].status = "committed" /\ intent.ts <= txns[intent.txn].ts

Resolve(t, key, ts) ==
  \E intent \in intents :
    /\ intent.txn = t /\ intent.key = key
    /\ IsCommitted(intent) /\ ts = txns[t].ts
    /\ intents' = intents \ {intent}
    /\ versions' = versions \cup {Write(t, key, ts)}
    /\ UNCHANGED <<txns, cache>>

Discard(t, key) ==
  \E intent \in intents :
    /\ intent.txn = t /\ intent.key = key
    /\ \/ txns[t].status # "pending" /\ ~IsCommitted(intent)
       \/ txns[t].hasExpired /\ ~txns[t].hasRecord
    /\ intents' = intents \ {intent}
    /\ UNCHANGED <<txns, versions, cache>>

RemoveRecord(t) ==
  /\ txns[t].hasRecord /\ txns[t].status # "pending"
  /\ \A intent \in intents : intent.txn = t => ~IsCommitted(intent)
  /\ txns' = [txns EXCEPT ![t].hasRecord = FALSE, ![t].hasExpired = TRUE]
  /\ UNCHANGED <<intents, versions, cache>>

-----------------------------------------------------------------------------
(* Properties *)

Committed == {t \in DOMAIN txns : txns[t].status = "committed"}
CommittedWrites == UNION {{Write(t, key, txns[t].ts) : key \in txns[t].writes} : t \in Committed}

(* All writes of a committed transaction are stored, and no others become versions. *)
Atomic ==
  LET waiting == {Write(intent.txn, intent.key, txns[intent.txn].ts) : intent \in {i \in intents : IsCommitted(i)}}
  IN CommittedWrites = versions \cup waiting

(* A read saw everything that commits at or below its timestamp, earlier or later. *)
ReadsAreFinal ==
  LET writes == [span \in {read.span : read \in cache} |-> WritesIn(span, CommittedWrites)]
  IN \A read \in cache :
       {write \in writes[read.span] : write.ts <= read.ts /\ write.txn # read.txn} \subseteq read.seen

IsUnchanged(t, from, IsOwn(_)) ==
  \A write \in CommittedWrites : write.ts > from /\ write.ts <= txns[t].ts /\ write.txn # t => ~IsOwn(write.key)

(* With ReadsAreFinal: the order of commit timestamps is a serial order. *)
Serializable ==
  \A t \in Committed : txns[t].isolation = "serializable" =>
    \A read \in txns[t].reads : IsUnchanged(t, read.ts, LAMBDA key : Has(read.span, key))

FirstCommitterWins ==
  \A t \in Committed : txns[t].isolation = "snapshot" =>
    IsUnchanged(t, txns[t].snapshot, LAMBDA key : key \in txns[t].writes)
=============================================================================
