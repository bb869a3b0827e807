------------------------------- MODULE BLink -------------------------------
(***************************************************************************)
(* How an operation of systems/blink takes the steps of BLinkTree without  *)
(* a latch. It reads one page at a time, keeps copies that may go stale,   *)
(* and checks their stamps in the step in which it commits.                *)
(*                                                                         *)
(* One operation is modelled in detail. Between its steps, the others may  *)
(* take any step of BLinkTree. Since its own steps are such steps too      *)
(* (Refines), the result holds for any number of concurrent operations.    *)
(***************************************************************************)
EXTENDS BLinkTree

CONSTANT OthersMax   \* how many steps the others take during one operation

VARIABLES
  op,       \* what the operation does next
  held,     \* its copies of pages, in the order in which it has read them
  others    \* the steps of the others so far

vars == <<page, present, op, held, others>>

Idle == [do |-> "idle"]
Finding(k, level) == [do |-> "find", key |-> k, level |-> level, at |-> Root]

\* The two flags stand for comparisons with the stamp of the copy.
Copy(p) == [id |-> p, was |-> page[p], isCurrent |-> TRUE, hasSameRange |-> TRUE]

\* Marking a page as linked or unlinked does not change its stamp.
Aged(c) ==
  LET isKept == c.id \in DOMAIN page' /\ c.id \in Used
      g == page[c.id]
      h == page'[c.id]
      isSame == isKept /\ <<g.level, g.low, g.high, g.right>> = <<h.level, h.low, h.high, h.right>>
  IN [c EXCEPT !.hasSameRange = @ /\ isSame, !.isCurrent = @ /\ isSame /\ g.entries = h.entries]

Other ==
  /\ others < OthersMax /\ Next
  /\ held' = [i \in DOMAIN held |-> Aged(held[i])]
  /\ others' = IF op = Idle THEN 0 ELSE others + 1
  /\ UNCHANGED op

Go(next, copies) == op' = next /\ held' = copies /\ UNCHANGED <<tree, others>>
Done == op' = Idle /\ held' = <<>> /\ others' = 0

\* The copy of a page in its state now, with the mark that the page table has for it.
Marked(c) == [c.was EXCEPT !.unlinked = page[c.id].unlinked]

-----------------------------------------------------------------------------
Begin ==
  /\ op = Idle
  /\ \/ \E k \in Key : Go(Finding(k, 0), <<>>)
     \/ \E p \in Used : Go([do |-> "split"], <<Copy(p)>>)
     \/ \E p \in Used : page[p].unlinked /\ Go(Finding(page[p].high, page[p].level + 1), <<Copy(p)>>)
     \/ \E p \in Used : page[p].level > 0 /\ \E e \in page[p].entries :
          IF e[1] > page[p].low
          THEN Go([do |-> "read", ids |-> <<Floor(page[p], e[1] - 1)[2], e[2]>>, then |-> [do |-> "unlink", entry |-> e]], <<Copy(p)>>)
          ELSE p = Root /\ Go([do |-> "read", ids |-> <<e[2]>>, then |-> [do |-> "shrink"]], <<Copy(p)>>)

\* The id may have been freed, and used again, since it was read.
IsMisplaced(p) == p \notin Used \/ page[p].level < op.level \/ op.key < page[p].low

Find ==
  /\ op.do = "find"
  /\ IF IsMisplaced(op.at) THEN Go([op EXCEPT !.at = Root], held)
     ELSE LET g == page[op.at] IN
          IF op.key >= g.high THEN Go([op EXCEPT !.at = g.right], held)
          ELSE IF g.level > op.level THEN Go([op EXCEPT !.at = Floor(g, op.key)[2]], held)
          ELSE Go(IF op.level = 0 THEN [do |-> "write", key |-> op.key] ELSE [do |-> "link"], Append(held, Copy(op.at)))

\* A writer finds its leaf in one step, without reading it, if no page on the way waits for a link.
RECURSIVE Route(_, _)
Route(p, k) ==
  IF page[p].unlinked THEN None
  ELSE IF page[p].level = 0 THEN p ELSE Route(Floor(page[p], k)[2], k)

Aim == op = Idle /\ \E k \in Key : Route(Root, k) # None /\ Go([do |-> "write", key |-> k], <<Copy(Route(Root, k))>>)

Read ==
  /\ op.do = "read" /\ op.ids[1] \in Used
  /\ Go(IF Len(op.ids) = 1 THEN op.then ELSE [op EXCEPT !.ids = Tail(@)], Append(held, Copy(op.ids[1])))

TryWrite ==
  /\ op.do = "write" /\ held[1].id \in Used
  /\ held[1].hasSameRange
  /\ Written(held[1].id, op.key, op.key \notin present) /\ Done

TrySplit ==
  /\ op.do = "split" /\ held[1].id \in Used
  /\ held[1].isCurrent
  /\ \E k \in 1..(Top - 1) :
       /\ AreCuts(held[1].was, <<k>>)
       /\ IF held[1].id = Root THEN \E ids \in Fresh(2) : Grown(held[1].was, ids, <<k>>)
          ELSE \E ids \in Fresh(1) : Cut(held[1].id, Marked(held[1]), ids, <<k>>)
  /\ Done

AreUsed == \A i \in DOMAIN held : held[i].id \in Used

TryLink ==
  /\ op.do = "link" /\ AreUsed
  /\ LET left == held[1]  parent == held[2] IN
     /\ page[left.id].unlinked /\ left.hasSameRange
     /\ parent.hasSameRange
     /\ Linked(left.id, parent.id, <<left.was.high, left.was.right>>)
  /\ Done

TryUnlink ==
  /\ op.do = "unlink"
  /\ LET parent == held[1]  l == held[2].id IN
     /\ parent.isCurrent
     /\ ~page[l].unlinked
     /\ Unlinked(l, parent.id, op.entry)
  /\ op' = [do |-> "merge"] /\ held' = Tail(held) /\ UNCHANGED others

TryMerge ==
  /\ op.do = "merge" /\ AreUsed
  /\ LET left == held[1]  right == held[2] IN
     /\ left.isCurrent /\ right.isCurrent
     /\ left.was.right = right.id /\ page[left.id].unlinked
     /\ Merged(left.id, left.was, right.id, right.was)
  /\ Done

TryShrink ==
  /\ op.do = "shrink" /\ AreUsed
  /\ held[1].isCurrent /\ held[2].isCurrent /\ held[2].was.right = None
  /\ Shrunk(held[2].id, held[2].was) /\ Done

\* A failed check, an error or a crash.
Abandon == op # Idle /\ Done /\ UNCHANGED tree

Own == Begin \/ Find \/ Aim \/ Read \/ TryWrite \/ TrySplit \/ TryLink \/ TryUnlink \/ TryMerge \/ TryShrink \/ Abandon

ProtocolSpec == Init /\ op = Idle /\ held = <<>> /\ others = 0 /\ [][Own \/ Other]_vars

-----------------------------------------------------------------------------
Refines == [][Next]_tree

\* What a reader finds in its leaf was true when it read the leaf.
ReadsAreCurrent ==
  op.do = "write" /\ held[1].isCurrent => (op.key \in Keys(held[1].was) <=> op.key \in present)
=============================================================================
