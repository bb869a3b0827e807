-------------------------------- MODULE Keys --------------------------------
(* Keys are sequences of bytes in lexicographic order. A span has the keys from its start up to, but without, its end. *)
EXTENDS Naturals, Sequences

First == <<>>
Last == <<256>>   \* above every key

RECURSIVE IsBelowFrom(_, _, _)
IsBelowFrom(a, b, i) ==
  IF i > Len(b) THEN FALSE
  ELSE IF i > Len(a) THEN TRUE
  ELSE IF a[i] = b[i] THEN IsBelowFrom(a, b, i + 1)
  ELSE a[i] < b[i]

IsBelow(a, b) == a # b /\ IsBelowFrom(a, b, 1)

Span(start, end) == [start |-> start, end |-> end]
Has(span, key) == ~IsBelow(key, span.start) /\ IsBelow(key, span.end)
Overlap(a, b) == IsBelow(a.start, b.end) /\ IsBelow(b.start, a.end)
Within(inner, outer) == ~IsBelow(inner.start, outer.start) /\ ~IsBelow(outer.end, inner.end)

(* A gap can begin only at the start of the span or at the end of one of the parts. *)
Cover(parts, span) ==
  \A key \in {span.start} \cup {part.end : part \in parts} : Has(span, key) => \E part \in parts : Has(part, key)

Max(a, b) == IF a > b THEN a ELSE b
=============================================================================
