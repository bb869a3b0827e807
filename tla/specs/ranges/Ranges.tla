------------------------------- MODULE Ranges -------------------------------
(***************************************************************************)
(* Leases, splits and merges of seedbed/ranges. Raft is abstracted: an     *)
(* action changes one range atomically, as one command in its log does.    *)
(* Any other action may come between two steps of a split or a merge.      *)
(*                                                                         *)
(* A tenure is one lease on one generation of a range. Its holder closes   *)
(* it to release, split, freeze or merge. A deposed holder does not, and   *)
(* goes on serving until its lease expires. Rows, members and physical     *)
(* clocks are not modelled.                                                *)
(***************************************************************************)
EXTENDS Keys, FiniteSets, TLC

VARIABLES
  descriptors,   \* for each range: [start, end, generation]
  ranges,        \* for each range: the rest of its replicated state, and its fate
  offers,        \* the states that frozen ranges have sent to the left; each may arrive at any later time
  tenures        \* by <<range, generation, lease>>

vars == <<descriptors, ranges, offers, tenures>>

Init == descriptors = <<>> /\ ranges = <<>> /\ offers = {} /\ tenures = <<>>

Descriptor(start, end, generation) == [start |-> start, end |-> end, generation |-> generation]

(* `next` is the right neighbour, and `child` a right half whose first state only this range has; 0 is none. *)
NewRange(next, floor) ==
  [next |-> next, child |-> 0, floor |-> floor, lease |-> 0, isHeld |-> FALSE, expiration |-> floor,
   frozenFor |-> 0, isFounded |-> FALSE, isMerged |-> FALSE, isRetired |-> FALSE]

(* `bounds` ascends from First to Last. *)
Create(bounds) ==
  LET count == Len(bounds) - 1
  IN /\ ranges = <<>>
     /\ descriptors' = [r \in 1..count |-> Descriptor(bounds[r], bounds[r + 1], 1)]
     /\ ranges' = [r \in 1..count |-> [NewRange(IF r = count THEN 0 ELSE r + 1, 0) EXCEPT !.isFounded = TRUE]]
     /\ UNCHANGED <<offers, tenures>>

IsFrozen(r) == ranges[r].frozenFor # 0
IsActive(r) == ranges[r].isFounded /\ ~IsFrozen(r)
TenureOf(r) == <<r, descriptors[r].generation, ranges[r].lease>>

(* Adds the tenure that a step gives to r. *)
Opened(earlier, r, descriptor, range) ==
  IF ~range.isHeld THEN earlier
  ELSE earlier @@ (<<r, descriptor.generation, range.lease>> :> [
         order |-> Cardinality(DOMAIN earlier), span |-> Span(descriptor.start, descriptor.end),
         floor |-> range.floor, expiration |-> range.expiration, served |-> 0, isOpen |-> TRUE])

(* The holder stops serving, and proposes a step with a floor above all that it has served. *)
CanClose(r, floor) ==
  /\ IsActive(r) /\ ranges[r].isHeld
  /\ floor >= ranges[r].floor
  /\ floor >= tenures[TenureOf(r)].served

Closed(r) == [tenures EXCEPT ![TenureOf(r)].isOpen = FALSE]

-----------------------------------------------------------------------------
(* Leases *)

Acquire(r, start, expiration, floor) ==
  /\ IsActive(r)
  /\ start > ranges[r].expiration
  /\ floor >= Max(start, ranges[r].floor) /\ expiration >= start
  /\ ranges' = [ranges EXCEPT ![r].lease = @ + 1, ![r].isHeld = TRUE, ![r].expiration = expiration, ![r].floor = floor]
  /\ tenures' = Opened(tenures, r, descriptors[r], ranges'[r])
  /\ UNCHANGED <<descriptors, offers>>

Extend(r, expiration) ==
  /\ IsActive(r) /\ ranges[r].isHeld /\ expiration >= ranges[r].expiration
  /\ ranges' = [ranges EXCEPT ![r].expiration = expiration]
  /\ tenures' = [tenures EXCEPT ![TenureOf(r)].expiration = expiration]
  /\ UNCHANGED <<descriptors, offers>>

Release(r, expiration, floor) ==
  /\ CanClose(r, floor)
  /\ ranges' = [ranges EXCEPT ![r].lease = @ + 1, ![r].isHeld = FALSE, ![r].expiration = expiration, ![r].floor = floor]
  /\ tenures' = Closed(r)
  /\ UNCHANGED <<descriptors, offers>>

Read(tenure, spans, ts) ==
  /\ tenure \in DOMAIN tenures /\ tenures[tenure].isOpen
  /\ ts <= tenures[tenure].expiration
  /\ \A span \in spans : Within(span, tenures[tenure].span)
  /\ tenures' = [tenures EXCEPT ![tenure].served = Max(@, ts)]
  /\ UNCHANGED <<descriptors, ranges, offers>>

Write(tenure, keys) ==
  /\ tenure = TenureOf(tenure[1]) /\ tenure \in DOMAIN tenures /\ tenures[tenure].isOpen
  /\ \A key \in keys : Has(tenures[tenure].span, key)
  /\ UNCHANGED vars

-----------------------------------------------------------------------------
(* Splits *)

Split(l, key, r, floor) ==
  LET old == descriptors[l]
      left == Descriptor(old.start, key, old.generation + 1)
  IN /\ CanClose(l, floor) /\ r \notin DOMAIN ranges
     /\ ranges[l].child = 0
     /\ Has(old, key) /\ key # old.start
     /\ descriptors' = [descriptors EXCEPT ![l] = left] @@ (r :> Descriptor(key, old.end, old.generation + 1))
     /\ ranges' = [ranges EXCEPT ![l].next = r, ![l].child = r, ![l].floor = floor]
                    @@ (r :> NewRange(ranges[l].next, floor))
     /\ tenures' = Opened(Closed(l), l, left, ranges'[l])
     /\ UNCHANGED offers

Found(r) ==
  /\ \E l \in DOMAIN ranges : ranges[l].child = r
  /\ ranges' = [ranges EXCEPT ![r].isFounded = TRUE]
  /\ UNCHANGED <<descriptors, offers, tenures>>

DropChild(l) ==
  /\ IsActive(l) /\ ranges[l].child # 0
  /\ ranges[ranges[l].child].isFounded
  /\ ranges' = [ranges EXCEPT ![l].child = 0]
  /\ UNCHANGED <<descriptors, offers, tenures>>

-----------------------------------------------------------------------------
(* Merges. The right range freezes for one generation of the left one, which it may have read long ago. *)

Freeze(r, l, generation, floor) ==
  /\ CanClose(r, floor) /\ ranges[r].child = 0
  /\ l \in DOMAIN ranges /\ generation \in 1..descriptors[l].generation
  /\ descriptors[l].generation = generation => descriptors[l].end = descriptors[r].start
  /\ ranges' = [ranges EXCEPT ![r].frozenFor = generation, ![r].floor = floor]
  /\ offers' = offers \cup {[right |-> r, left |-> l, generation |-> generation,
                             descriptor |-> descriptors[r], next |-> ranges[r].next, floor |-> floor]}
  /\ tenures' = Closed(r)
  /\ UNCHANGED descriptors

Merge(l, r, floor) ==
  \E offer \in offers :
    LET old == descriptors[l]
        merged == Descriptor(old.start, offer.descriptor.end, Max(old.generation, offer.descriptor.generation) + 1)
    IN /\ offer.left = l /\ offer.right = r /\ ranges[l].next = r
       /\ offer.generation = old.generation
       /\ CanClose(l, floor)
       /\ floor >= offer.floor
       /\ descriptors' = [descriptors EXCEPT ![l] = merged]
       /\ ranges' = [ranges EXCEPT ![l].next = offer.next, ![l].child = 0, ![l].floor = floor, ![r].isMerged = TRUE]
       /\ tenures' = Opened(Closed(l), l, merged, ranges'[l])
       /\ UNCHANGED offers

(* The range that holds the key before the first of r answers its offer, once it has left that generation. *)
Judges(l, r) ==
  /\ ~ranges[l].isMerged
  /\ IsBelow(descriptors[l].start, descriptors[r].start) /\ ~IsBelow(descriptors[l].end, descriptors[r].start)
  /\ descriptors[l].generation > ranges[r].frozenFor

Thaw(r) ==
  /\ IsFrozen(r) /\ ~ranges[r].isRetired
  /\ \E l \in DOMAIN ranges : Judges(l, r) /\ ranges[l].next = r
  /\ descriptors' = [descriptors EXCEPT ![r].generation = @ + 1]
  /\ ranges' = [ranges EXCEPT ![r].frozenFor = 0]
  /\ tenures' = Opened(tenures, r, descriptors'[r], ranges'[r])
  /\ UNCHANGED offers

Retire(r) ==
  /\ IsFrozen(r)
  /\ \E l \in DOMAIN ranges : Judges(l, r) /\ ranges[l].next # r
  /\ ranges' = [ranges EXCEPT ![r].isRetired = TRUE]
  /\ UNCHANGED <<descriptors, offers, tenures>>

-----------------------------------------------------------------------------
(* Properties *)

Owners == {r \in DOMAIN ranges : ~(ranges[r].isMerged /\ IsFrozen(r))}

Tiling ==
  /\ Owners # {} => Cover({descriptors[r] : r \in Owners}, Span(First, Last))
  /\ \A a, b \in Owners : a < b => ~Overlap(descriptors[a], descriptors[b])

(* The rows of each range exist somewhere. *)
NothingIsLost ==
  \A r \in Owners : ~ranges[r].isRetired /\ (ranges[r].isFounded \/ \E l \in Owners : ranges[l].child = r)

(* No tenure writes below its floor, so this is what the timestamp cache needs across leases, splits and merges. *)
FloorsCoverReads ==
  \A a, b \in DOMAIN tenures :
    tenures[a].order < tenures[b].order /\ tenures[a].served > tenures[b].floor =>
      ~Overlap(tenures[a].span, tenures[b].span)
=============================================================================
