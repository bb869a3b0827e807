--------------------------- MODULE LsmDurability ---------------------------
(***************************************************************************)
(* The order in which systems/lsm writes, syncs, renames and removes its   *)
(* files. Each action is one disk operation, and its guard is the protocol.*)
(* scenarios/lsm/specification.ts maps a run to these actions.             *)
(*                                                                         *)
(* A crash may keep any prefix of a log that includes what is synced, and  *)
(* may undo any creation or rename since the last sync of the directory.   *)
(* Changes are identified by their sequence numbers. The contents of       *)
(* tables are not modelled: a new manifest's tables are assumed to hold    *)
(* all changes up to its `flushed`.                                        *)
(***************************************************************************)
EXTENDS Naturals, TLC

CONSTANTS SequenceMax, LogMax, TableMax

VARIABLES
  logs,      \* by number; a log holds the changes base + 1 .. last
  tables,    \* by number
  manifest,  \* the one that the process sees
  earlier,   \* replaced manifests, which a crash may bring back
  draft,     \* {} or {the manifest in the temporary file}
  sequence,  \* the last change written
  acked,     \* the last change that was reported as durable
  isUp,
  hasHole    \* whether a recovery has skipped a change and applied a later one

vars == <<logs, tables, manifest, earlier, draft, sequence, acked, isUp, hasHole>>

Min(a, b) == IF a < b THEN a ELSE b
Max(a, b) == IF a > b THEN a ELSE b
Only(f, keys) == [key \in keys |-> f[key]]

Possible == earlier \cup {manifest}
IsNeeded(n) == \E m \in Possible : n >= m.log
IsDurable(n) == n \in DOMAIN tables /\ tables[n].isSynced /\ tables[n].isNamed

\* Recovery applies a log only if it continues where the previous one ended.
RECURSIVE Replay(_, _)
Replay(s, ranges) ==
  LET next == {r \in ranges : r.base = s /\ r.last > s}
  IN IF next = {} THEN s ELSE Replay((CHOOSE r \in next : TRUE).last, ranges)

Init ==
  /\ logs = <<>> /\ tables = <<>>
  /\ manifest = [flushed |-> 0, log |-> 1, tables |-> {}, isSynced |-> TRUE]
  /\ earlier = {} /\ draft = {}
  /\ sequence = 0 /\ acked = 0
  /\ isUp = FALSE /\ hasHole = FALSE

(***************************************************************************)
(* Logs. `synced` is what the process believes, and `safe` is the truth.   *)
(* They differ after a failed sync, whose data no later sync persists.     *)
(***************************************************************************)
CreateLog(n) ==
  /\ isUp
  /\ \A k \in DOMAIN logs : k < n
  /\ \A m \in draft \cup {manifest} : n >= m.log
  \* Sequence numbers are used again after a crash, so the logs of earlier boots must be obsolete.
  /\ \A k \in DOMAIN logs : logs[k].isOpen \/ ~IsNeeded(k)
  /\ logs' = logs @@ n :> [base |-> sequence, last |-> sequence, synced |-> sequence, safe |-> sequence,
                           isNamed |-> FALSE, isOpen |-> TRUE, hasFailed |-> FALSE]
  /\ UNCHANGED <<tables, manifest, earlier, draft, sequence, acked, isUp, hasHole>>

AppendToLog(n, first, last) ==
  /\ isUp /\ n \in DOMAIN logs /\ logs[n].isOpen
  /\ \A k \in DOMAIN logs : k <= n /\ ~(logs[k].isOpen /\ logs[k].hasFailed)
  /\ \A m \in draft \cup {manifest} : n >= m.log
  /\ first = sequence + 1 /\ last >= first
  /\ logs' = [logs EXCEPT ![n].last = last]
  /\ sequence' = last
  /\ UNCHANGED <<tables, manifest, earlier, draft, acked, isUp, hasHole>>

SyncLog(n) ==
  /\ isUp /\ n \in DOMAIN logs /\ logs[n].isOpen
  /\ ~logs[n].hasFailed
  /\ logs' = [logs EXCEPT ![n].synced = logs[n].last, ![n].safe = IF logs[n].hasFailed THEN @ ELSE logs[n].last]
  /\ UNCHANGED <<tables, manifest, earlier, draft, sequence, acked, isUp, hasHole>>

FailSync(n) ==
  /\ isUp /\ n \in DOMAIN logs /\ logs[n].isOpen
  /\ logs' = [logs EXCEPT ![n].hasFailed = TRUE]
  /\ UNCHANGED <<tables, manifest, earlier, draft, sequence, acked, isUp, hasHole>>

Acknowledge(s) ==
  /\ isUp /\ s <= sequence
  /\ \A n \in {k \in DOMAIN logs : IsNeeded(k) /\ logs[k].base < s} :
       /\ logs[n].isNamed
       /\ logs[n].synced >= Min(s, logs[n].last) /\ logs[n].isOpen
  /\ acked' = Max(acked, s)
  /\ UNCHANGED <<logs, tables, manifest, earlier, draft, sequence, isUp, hasHole>>

RemoveLog(n) ==
  /\ isUp /\ ~IsNeeded(n)
  /\ logs' = Only(logs, DOMAIN logs \ {n})
  /\ UNCHANGED <<tables, manifest, earlier, draft, sequence, acked, isUp, hasHole>>

(***************************************************************************)
(* Tables and the manifest.                                                *)
(***************************************************************************)
CreateTable(n) ==
  /\ isUp /\ n \notin DOMAIN tables
  /\ tables' = tables @@ n :> [isSynced |-> FALSE, isNamed |-> FALSE]
  /\ UNCHANGED <<logs, manifest, earlier, draft, sequence, acked, isUp, hasHole>>

SyncTable(n) ==
  /\ isUp /\ n \in DOMAIN tables
  /\ tables' = [tables EXCEPT ![n].isSynced = TRUE]
  /\ UNCHANGED <<logs, manifest, earlier, draft, sequence, acked, isUp, hasHole>>

RemoveTable(n) ==
  /\ isUp /\ \A m \in Possible : n \notin m.tables
  /\ tables' = Only(tables, DOMAIN tables \ {n})
  /\ UNCHANGED <<logs, manifest, earlier, draft, sequence, acked, isUp, hasHole>>

\* What the tables hold once the logs below `log` are flushed.
FlushedBelow(log) ==
  Replay(manifest.flushed, {logs[n] : n \in {k \in DOMAIN logs : k >= manifest.log /\ k < log}})

WriteDraft(flushed, log, live) ==
  /\ isUp /\ draft = {} /\ earlier = {}
  /\ log >= manifest.log /\ flushed = FlushedBelow(log)
  /\ draft' = {[flushed |-> flushed, log |-> log, tables |-> live, isSynced |-> FALSE]}
  /\ UNCHANGED <<logs, tables, manifest, earlier, sequence, acked, isUp, hasHole>>

SyncDraft ==
  /\ isUp /\ draft # {}
  /\ draft' = {[m EXCEPT !.isSynced = TRUE] : m \in draft}
  /\ UNCHANGED <<logs, tables, manifest, earlier, sequence, acked, isUp, hasHole>>

RenameDraft ==
  /\ isUp
  /\ \E m \in draft :
       /\ m.isSynced = TRUE
       /\ \A n \in m.tables : n \in DOMAIN tables /\ tables[n].isNamed
       /\ \A n \in m.tables : tables[n].isSynced
       /\ manifest' = m
  /\ earlier' = Possible /\ draft' = {}
  /\ UNCHANGED <<logs, tables, sequence, acked, isUp, hasHole>>

SyncDirectory ==
  /\ isUp
  /\ logs' = [n \in DOMAIN logs |-> [logs[n] EXCEPT !.isNamed = TRUE]]
  /\ tables' = [n \in DOMAIN tables |-> [tables[n] EXCEPT !.isNamed = TRUE]]
  /\ earlier' = {}
  /\ UNCHANGED <<manifest, draft, sequence, acked, isUp, hasHole>>

(***************************************************************************)
(* Crashes. A kill, a power loss and a close all end the process; Recover  *)
(* chooses what the next one finds. It stands for reading the files and    *)
(* syncing the directory. What it reads from a log is not durable for that.*)
(***************************************************************************)
Stop ==
  /\ isUp' = FALSE /\ draft' = {}
  /\ UNCHANGED <<logs, tables, manifest, earlier, sequence, acked, hasHole>>

\* `found` has the last change in each log that `m` needs, or 0 for a log without any.
Recover(m, found) ==
  LET kept == [n \in DOMAIN found |->
                [logs[n] EXCEPT !.last = Max(logs[n].base, found[n]), !.synced = logs[n].safe,
                                !.isNamed = TRUE, !.isOpen = FALSE, !.hasFailed = FALSE]]
      ranges == {kept[n] : n \in DOMAIN kept}
      recovered == Replay(m.flushed, ranges)
  IN /\ ~isUp /\ m \in Possible
     /\ \A n \in DOMAIN logs : n >= m.log /\ logs[n].isNamed => n \in DOMAIN found
     /\ \A n \in DOMAIN found :
          /\ n >= m.log /\ n \in DOMAIN logs
          /\ kept[n].last \in logs[n].safe..logs[n].last
     /\ logs' = kept /\ tables' = Only(tables, m.tables)
     /\ manifest' = m /\ earlier' = {}
     /\ sequence' = recovered /\ isUp' = TRUE
     /\ hasHole' = \E s \in (m.flushed + 1)..recovered : \A r \in ranges : s \notin (r.base + 1)..r.last
     /\ UNCHANGED <<draft, acked>>

Findings(m) ==
  UNION {{f \in [numbers -> 0..SequenceMax] : \A n \in numbers : f[n] >= logs[n].base}
         : numbers \in SUBSET {n \in DOMAIN logs : n >= m.log}}

Next ==
  \/ \E n \in 1..LogMax : CreateLog(n) \/ SyncLog(n) \/ FailSync(n) \/ (n \in DOMAIN logs /\ RemoveLog(n))
  \/ \E n \in 1..LogMax : sequence < SequenceMax /\ AppendToLog(n, sequence + 1, sequence + 1)
  \/ Acknowledge(sequence)
  \/ \E n \in 1..TableMax : CreateTable(n) \/ SyncTable(n) \/ (n \in DOMAIN tables /\ RemoveTable(n))
  \/ \E n \in DOMAIN tables \ manifest.tables, log \in {manifest.log} \cup {k + 1 : k \in DOMAIN logs} :
       WriteDraft(FlushedBelow(log), log, {n})
  \/ SyncDraft \/ RenameDraft \/ SyncDirectory
  \/ isUp /\ Stop
  \/ ~isUp /\ \E m \in Possible : \E found \in Findings(m) : Recover(m, found)

Spec == Init /\ [][Next]_vars

\* Whichever manifest a crash leaves, it and its tables can be read.
ManifestIsUsable == \A m \in Possible : m.isSynced /\ \A n \in m.tables : IsDurable(n)

\* Even the worst crash leaves every change that was reported as durable.
AckedSurvives ==
  \A m \in Possible :
    LET needed == {n \in DOMAIN logs : n >= m.log /\ logs[n].isNamed}
    IN Replay(m.flushed, {[base |-> logs[n].base, last |-> logs[n].safe] : n \in needed}) >= acked

\* Recovery yields a prefix: it skips no change, and no log of an earlier boot can be mixed with a later one.
RecoversAPrefix ==
  /\ ~hasHole
  /\ \A a, b \in {n \in DOMAIN logs : IsNeeded(n)} : logs[a].isOpen = logs[b].isOpen
=============================================================================
