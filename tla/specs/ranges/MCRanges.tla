------------------------------ MODULE MCRanges ------------------------------
(* Bounded models of Ranges. Every step takes the lowest floor that it may, which is the most dangerous one. *)
EXTENDS Ranges

CONSTANTS Bounds, SplitKeys, RangeMax, TenureMax, TimeMax,
          HasReads   \* FALSE: each range keeps its first lease, which leaves room for more splits and merges

OneKey == {<<1>>}
TwoKeys == {<<1>>, <<2>>}
OneRange == <<First, Last>>
TwoRanges == <<First, <<2>>, Last>>

Times == 1..TimeMax
WithLowest(Step(_)) == \E floor \in Times : Step(floor) /\ \A lower \in 1..(floor - 1) : ~ENABLED Step(lower)

Leasing(r) ==
  IF HasReads
  THEN \/ \E start \in Times : WithLowest(LAMBDA floor : Acquire(r, start, start, floor))
       \/ ranges[r].expiration < TimeMax /\ Extend(r, ranges[r].expiration + 1)
       \/ WithLowest(LAMBDA floor : Release(r, floor, floor))
  ELSE LET start == ranges[r].expiration + 1 IN ~ranges[r].isHeld /\ Acquire(r, start, start, start)

Splitting(r) ==
  \/ Len(ranges) < RangeMax /\ \E key \in SplitKeys : WithLowest(LAMBDA floor : Split(r, key, Len(ranges) + 1, floor))
  \/ Found(r)
  \/ DropChild(r)

(* A stale generation of the neighbour is the same as a step of it right after the freeze. *)
Merging(r) ==
  \/ \E l \in Owners : WithLowest(LAMBDA floor : Freeze(r, l, descriptors[l].generation, floor))
  \/ \E l \in DOMAIN ranges : WithLowest(LAMBDA floor : Merge(l, r, floor))
  \/ Thaw(r)
  \/ Retire(r)

Next ==
  \/ Create(Bounds)
  \/ \E r \in DOMAIN ranges : Leasing(r) \/ Splitting(r) \/ Merging(r)
  \/ HasReads /\ \E tenure \in DOMAIN tenures, ts \in 2..TimeMax : Read(tenure, {}, ts)

Spec == Init /\ [][Next]_vars
IsSmall == Cardinality(DOMAIN tenures) <= TenureMax
=============================================================================
