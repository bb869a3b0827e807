----------------------------- MODULE BLinkTree -----------------------------
(***************************************************************************)
(* A B-link tree as a sequence of atomic steps (systems/blink/steps.ts).   *)
(* Each step is one atomic group of the log, so a crash leaves a state     *)
(* that was reached before, and the invariants cover recovery too.         *)
(*                                                                         *)
(* Keys are integers from 0 and below Top. An entry is a key and a child;  *)
(* in a leaf the child is None. Values are left out.                       *)
(***************************************************************************)
EXTENDS Integers, Sequences, FiniteSets

CONSTANTS Key, Top, Id, Root

VARIABLES
  page,     \* the pages that are in use, by id
  present   \* the keys that were put and not removed

tree == <<page, present>>

None == 0
Used == DOMAIN page
Keys(g) == {e[1] : e \in g.entries}
Covers(g, k) == g.low <= k /\ k < g.high
\* The last entry at or below k.
Floor(g, k) == CHOOSE e \in g.entries : e[1] <= k /\ \A f \in g.entries : f[1] <= k => f[1] <= e[1]

\* `unlinked`: the right sibling has no entry in the level above.
RootPage(level, entries) ==
  [level |-> level, low |-> 0, high |-> Top, right |-> None, unlinked |-> FALSE, entries |-> entries]

Init == page = [p \in {Root} |-> RootPage(0, {})] /\ present = {}

-----------------------------------------------------------------------------
(* The effects of the steps, without their guards. *)

Written(p, k, isPut) ==
  /\ page' = [page EXCEPT ![p].entries = IF isPut THEN @ \cup {<<k, None>>} ELSE @ \ {<<k, None>>}]
  /\ present' = IF isPut THEN present \cup {k} ELSE present \ {k}

\* Page g, cut at the keys `cuts` into pages with the ids `ids`.
Pieces(g, ids, cuts) ==
  LET fences == <<g.low>> \o cuts \o <<g.high>>
      rights == Tail(ids) \o <<g.right>>
      Piece(i) == [level |-> g.level, low |-> fences[i], high |-> fences[i + 1], right |-> rights[i],
                   unlinked |-> i < Len(ids) \/ g.unlinked,
                   entries |-> {e \in g.entries : fences[i] <= e[1] /\ e[1] < fences[i + 1]}]
  IN [p \in {ids[i] : i \in DOMAIN ids} |-> Piece(CHOOSE i \in DOMAIN ids : ids[i] = p)]

With(pages, new) == [p \in DOMAIN pages \cup DOMAIN new |-> IF p \in DOMAIN new THEN new[p] ELSE pages[p]]
Without(pages, q) == [p \in DOMAIN pages \ {q} |-> pages[p]]

Cut(p, g, ids, cuts) == page' = With(page, Pieces(g, <<p>> \o ids, cuts)) /\ UNCHANGED present

Grown(g, ids, cuts) ==
  /\ page' = [With(page, Pieces(g, ids, cuts)) EXCEPT ![Root] = RootPage(g.level + 1, {<<0, ids[1]>>})]
  /\ UNCHANGED present

Linked(l, parent, e) ==
  /\ page' = [page EXCEPT ![l].unlinked = FALSE, ![parent].entries = @ \cup {e}]
  /\ UNCHANGED present

Unlinked(l, parent, e) ==
  /\ page' = [page EXCEPT ![l].unlinked = TRUE, ![parent].entries = @ \ {e}]
  /\ UNCHANGED present

Merged(l, g, r, h) ==
  /\ page' = [Without(page, r) EXCEPT
                ![l] = [h EXCEPT !.low = g.low, !.entries = g.entries \cup @, !.unlinked = page[r].unlinked]]
  /\ UNCHANGED present

Shrunk(c, g) == page' = [Without(page, c) EXCEPT ![Root] = RootPage(g.level, g.entries)] /\ UNCHANGED present

-----------------------------------------------------------------------------
(* The steps. *)

Write(p, k, isPut) == p \in Used /\ page[p].level = 0 /\ Covers(page[p], k) /\ Written(p, k, isPut)

AreNew(ids) == \A i \in DOMAIN ids : ids[i] \notin Used /\ \A j \in 1..(i - 1) : ids[j] # ids[i]

\* An index page is cut at its entries, so that each piece begins with one.
AreCuts(g, cuts) ==
  \A i \in DOMAIN cuts :
    /\ (IF i = 1 THEN g.low ELSE cuts[i - 1]) < cuts[i] /\ cuts[i] < g.high
    /\ g.level > 0 => cuts[i] \in Keys(g)

Split(p, ids, cuts) ==
  /\ p \in Used \ {Root} /\ AreNew(ids) /\ AreCuts(page[p], cuts)
  /\ Cut(p, page[p], ids, cuts)

\* The root keeps its id, and moves its entries to new pages.
Grow(ids, cuts) == AreNew(ids) /\ AreCuts(page[Root], cuts) /\ Grown(page[Root], ids, cuts)

IsAbove(parent, l) ==
  /\ {l, parent} \subseteq Used
  /\ page[parent].level = page[l].level + 1
  /\ Covers(page[parent], page[l].high)

Link(l, parent) ==
  /\ IsAbove(parent, l) /\ page[l].unlinked
  /\ Linked(l, parent, <<page[l].high, page[l].right>>)

Unlink(l, parent) ==
  /\ IsAbove(parent, l) /\ ~page[l].unlinked
  /\ page[parent].low < page[l].high
  /\ Unlinked(l, parent, <<page[l].high, page[l].right>>)

Merge(l) ==
  /\ l \in Used /\ page[l].unlinked
  /\ Merged(l, page[l], page[l].right, page[page[l].right])

Shrink(c) ==
  /\ c \in Used /\ <<0, c>> \in page[Root].entries
  /\ page[c].right = None
  /\ Shrunk(c, page[c])

\* Simulated runs go back to an earlier state after a crash.
Recover(pages) ==
  /\ page' = pages
  /\ present' = UNION {Keys(pages[p]) : p \in {q \in DOMAIN pages : pages[q].level = 0}}

\* The lowest n free ids, if there are as many.
Fresh(n) ==
  LET free == Id \ Used
      Nth(i) == CHOOSE p \in free : Cardinality({q \in free : q <= p}) = i
  IN IF Cardinality(free) < n THEN {} ELSE {[i \in 1..n |-> Nth(i)]}

Next ==
  \/ \E p \in Used, k \in Key : Write(p, k, k \notin present)
  \/ \E p \in Used, ids \in Fresh(1), k \in 1..(Top - 1) : Split(p, ids, <<k>>)
  \/ \E ids \in Fresh(2), k \in 1..(Top - 1) : Grow(ids, <<k>>)
  \/ \E l, parent \in Used : Link(l, parent) \/ Unlink(l, parent)
  \/ \E p \in Used : Merge(p) \/ Shrink(p)

Spec == Init /\ [][Next]_tree

-----------------------------------------------------------------------------
\* The pages of a level divide the keys among themselves, from left to right.
SiblingsTile ==
  \A p \in Used :
    LET g == page[p] IN
    /\ g.low < g.high /\ \A k \in Keys(g) : Covers(g, k)
    /\ IF g.right = None THEN g.high = Top /\ ~g.unlinked
       ELSE g.right \in Used /\ page[g.right].level = g.level /\ page[g.right].low = g.high

\* Every page but the root has either an entry above it, or a left sibling that says it has none.
ParentsAgree ==
  LET indexes == {p \in Used : page[p].level > 0}
      children == UNION {{e[2] : e \in page[p].entries} : p \in indexes}
      waiting == {page[p].right : p \in {q \in Used : page[q].unlinked}}
  IN /\ children \cup waiting = Used \ {Root} /\ children \cap waiting = {}
     /\ \A p \in indexes :
          /\ page[p].low \in Keys(page[p])
          /\ \A e \in page[p].entries : page[e[2]].level = page[p].level - 1 /\ page[e[2]].low = e[1]

RECURSIVE LeafOf(_, _)
LeafOf(p, k) ==
  IF k >= page[p].high THEN LeafOf(page[p].right, k)
  ELSE IF page[p].level = 0 THEN p ELSE LeafOf(Floor(page[p], k)[2], k)

\* A descent from the root finds exactly the keys that are present.
KeysAreReachable ==
  /\ \A k \in present : <<k, None>> \in page[LeafOf(Root, k)].entries
  /\ \A p \in Used : page[p].level = 0 => Keys(page[p]) \subseteq present
=============================================================================
