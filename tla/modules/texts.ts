/**
 * Built-in modules that are written in TLA+: Bags, and the community modules Functions, FiniteSetsExt, SequencesExt,
 * Folds, UndirectedGraphs and SVG.
 *
 * The definitions are our own, with the names, arities and argument order of tlaplus/CommunityModules. missing.ts lists
 * the omitted operators. Operators that would be slow in TLA+ are native. The proof system's modules are empty, because
 * a model checker evaluates nothing in them.
 */

const bags = String.raw`
---- MODULE Bags ----
EXTENDS Integers
IsABag(B) == \A e \in DOMAIN B : B[e] \in Nat /\ B[e] > 0
BagToSet(B) == DOMAIN B
SetToBag(S) == [e \in S |-> 1]
EmptyBag == SetToBag({})
BagIn(e, B) == e \in DOMAIN B
CopiesIn(e, B) == IF e \in DOMAIN B THEN B[e] ELSE 0
B1 (+) B2 == [e \in DOMAIN B1 \cup DOMAIN B2 |-> CopiesIn(e, B1) + CopiesIn(e, B2)]
B1 (-) B2 == [e \in {d \in DOMAIN B1 : B1[d] > CopiesIn(d, B2)} |-> B1[e] - CopiesIn(e, B2)]
B1 \sqsubseteq B2 == \A e \in DOMAIN B1 : e \in DOMAIN B2 /\ B1[e] =< B2[e]
====`;

const folds = String.raw`
---- MODULE Folds ----
MapThenFoldSet(op(_, _), base, f(_), choose(_), S) == LET over[T \in SUBSET S] == IF T = {} THEN base ELSE LET x == choose(T) IN op(f(x), over[T \ {x}]) IN over[S]
====`;

const functions = String.raw`
---- MODULE Functions ----
EXTENDS Folds
LOCAL INSTANCE Naturals
Restrict(f, S) == [x \in S |-> f[x]]
RestrictDomain(f, Test(_)) == Restrict(f, {x \in DOMAIN f : Test(x)})
RestrictValues(f, Test(_)) == Restrict(f, {x \in DOMAIN f : Test(f[x])})
IsRestriction(f, g) == DOMAIN f \subseteq DOMAIN g /\ \A x \in DOMAIN f : f[x] = g[x]
Range(f) == {f[x] : x \in DOMAIN f}
Pointwise(f, g, T(_, _)) == [x \in DOMAIN f |-> T(f[x], g[x])]
Inverse(f, S, T) == LET image == Range(f) IN [t \in T |-> CHOOSE s \in S : t \in image => f[s] = t]
IsSurjective(f, T) == T \subseteq Range(f)
SumFunctionOnSet(f, S) == FoldFunctionOnSet(+, 0, f, S)
SumFunction(f) == FoldFunction(+, 0, f)
====`;

const finiteSetsExt = String.raw`
---- MODULE FiniteSetsExt ----
EXTENDS Integers, FiniteSets, Functions, Folds
ReduceSet(op(_, _), set, acc) == FoldSet(op, acc, set)
SumSet(set) == FoldSet(LAMBDA x, y : x + y, 0, set)
ProductSet(set) == FoldSet(LAMBDA x, y : x * y, 1, set)
MapThenSumSet(op(_), set) == FoldSet(LAMBDA x, y : op(x) + y, 0, set)
FlattenSet(ssets) == UNION ssets
SymDiff(A, B) == (A \ B) \cup (B \ A)
Choose(S) == CHOOSE x \in S : TRUE
ChooseUnique(S, P(_)) == CHOOSE x \in S : P(x) /\ \A y \in S : P(y) => y = x
====`;

const sequencesExt = String.raw`
---- MODULE SequencesExt ----
EXTENDS Sequences, Naturals, FiniteSets, FiniteSetsExt, Functions
ToSet(s) == {s[i] : i \in DOMAIN s}
Indices(s) == DOMAIN s
Reverse(s) == [i \in 1..Len(s) |-> s[Len(s) - i + 1]]
Contains(s, e) == \E i \in 1..Len(s) : s[i] = e
Remove(s, e) == SelectSeq(s, LAMBDA t : t # e)
ReplaceAll(s, old, new) == [i \in 1..Len(s) |-> IF s[i] = old THEN new ELSE s[i]]
SelectInSeq(s, P(_)) == SelectInSubSeq(s, 1, Len(s), P)
SelectLastInSeq(s, P(_)) == SelectLastInSubSeq(s, 1, Len(s), P)
InsertAt(s, i, e) == SubSeq(s, 1, i - 1) \o <<e>> \o SubSeq(s, i, Len(s))
ReplaceAt(s, i, e) == [s EXCEPT ![i] = e]
RemoveAt(s, i) == SubSeq(s, 1, i - 1) \o SubSeq(s, i + 1, Len(s))
ReplaceFirst(s, old, new) == LET i == SelectInSeq(s, LAMBDA e : e = old) IN IF i = 0 THEN s ELSE ReplaceAt(s, i, new)
RemoveFirstMatch(s, P(_)) == LET i == SelectInSeq(s, P) IN IF i = 0 THEN s ELSE RemoveAt(s, i)
RemoveFirst(s, e) == RemoveFirstMatch(s, LAMBDA x : x = e)
Cons(e, s) == <<e>> \o s
Snoc(e, s) == Append(s, e)
Front(s) == SubSeq(s, 1, Len(s) - 1)
Last(s) == s[Len(s)]
IsPrefix(s, t) == Len(s) =< Len(t) /\ SubSeq(s, 1, Len(s)) = SubSeq(t, 1, Len(s))
IsStrictPrefix(s, t) == IsPrefix(s, t) /\ s # t
IsSuffix(s, t) == Len(s) =< Len(t) /\ s = SubSeq(t, Len(t) - Len(s) + 1, Len(t))
IsStrictSuffix(s, t) == IsSuffix(s, t) /\ s # t
Prefixes(s) == {SubSeq(s, 1, l) : l \in 0..Len(s)}
Suffixes(s) == {SubSeq(s, l, Len(s)) : l \in 1..Len(s) + 1}
SubSeqs(s) == {SubSeq(s, i + 1, j) : i, j \in 0..Len(s)}
CommonPrefixes(S) == IF S = {} THEN {} ELSE Prefixes(LongestCommonPrefix(S))
Zip(s, t) == [i \in 1..(IF Len(s) < Len(t) THEN Len(s) ELSE Len(t)) |-> <<s[i], t[i]>>]
SeqOf(S, n) == UNION {[1..m -> S] : m \in 0..n}
BoundedSeq(S, n) == SeqOf(S, n)
TupleOf(S, n) == [1..n -> S]
AllSubSeqs(s) == {FoldFunction(Snoc, <<>>, [i \in D |-> s[i]]) : D \in SUBSET DOMAIN s}
ToBag(s) == [e \in ToSet(s) |-> Quantify(DOMAIN s, LAMBDA i : s[i] = e)]
SetToAllKPermutations(S) == UNION {Injection(1..k, S) : k \in 0..Cardinality(S)}
IsSorted(s, op(_, _)) == \A j \in 2..Len(s) : \A i \in 1..j - 1 : op(s[i], s[j])
SeqMod(a, b) == ((a - 1) % b) + 1
LOCAL Positions(s) == [i \in 1..Len(s) |-> i]
FoldLeftDomain(op(_, _), base, s) == FoldLeft(op, base, Positions(s))
FoldRightDomain(op(_, _), s, base) == FoldRight(op, Positions(s), base)
Interleave(s, t) ==
  CASE Len(s) = Len(t) ->
    IF Len(s) = 0 THEN <<s, t>> ELSE FlattenSeq([i \in DOMAIN s |-> << <<s[i]>>, <<t[i]>> >>])
LOCAL Occurrences(s, t) == {i \in 1..(Len(t) + 1) - Len(s) : SubSeq(t, i, (i + Len(s)) - 1) = s}
IndexFirstSubSeq(s, t) == CHOOSE i \in Occurrences(s, t) : TRUE
ReplaceSubSeqAt(i, r, s, t) == SubSeq(t, 1, i - 1) \o r \o SubSeq(t, i + Len(s), Len(t))
ReplaceFirstSubSeq(r, s, t) == LET I == Occurrences(s, t) IN IF I = {} THEN t ELSE ReplaceSubSeqAt(Min(I), r, s, t)
ReplaceAllSubSeqs(r, s, t) ==
  LET replace(i, done) ==
        IF i < done.next THEN done
        ELSE [next |-> i + Len(s), items |-> done.items \o SubSeq(t, done.next, i - 1) \o r]
      all == FoldSet(replace, [next |-> 1, items |-> SubSeq(t, 1, 0)], Occurrences(s, t) \ {Len(t) + 1})
  IN IF s = t THEN r ELSE all.items \o SubSeq(t, all.next, Len(t))
====`;

const undirectedGraphs = String.raw`
---- MODULE UndirectedGraphs ----
EXTENDS Naturals, Sequences, FiniteSets
IsUndirectedGraph(G) == G = [node |-> G.node, edge |-> G.edge] /\ \A e \in G.edge : e \subseteq G.node /\ Cardinality(e) \in 1..2
IsLoopFreeUndirectedGraph(G) == IsUndirectedGraph(G) /\ \A e \in G.edge : Cardinality(e) = 2
UndirectedSubgraph(G) == {H \in [node : SUBSET G.node, edge : SUBSET G.edge] : IsUndirectedGraph(H)}
AreConnectedIn(m, n, G) == \E part \in ConnectedComponents(G) : {m, n} \subseteq part
IsStronglyConnected(G) == ConnectedComponents(G) = {G.node}
UndirectedGraphs(S) == [node : {S}, edge : SUBSET {{a, b} : a, b \in S}]
Path(G) == {p \in Seq(G.node) : Len(p) > 0 /\ \A i \in 2..Len(p) : {p[i - 1], p[i]} \in G.edge}
SimplePath(G) ==
  LET RECURSIVE from(_, _)
      from(p, rest) == {p} \cup UNION {from(Append(p, n), rest \ {n}) : n \in {k \in rest : {p[Len(p)], k} \in G.edge}}
  IN UNION {from(<<n>>, G.node \ {n}) : n \in G.node}
====`;

const svg = String.raw`
---- MODULE SVG ----
EXTENDS Naturals, Sequences, TLC
SVGElem(name, attrs, children, innerText) == [name |-> name, attrs |-> attrs, children |-> children, innerText |-> innerText]
Point(x, y) == [x |-> x, y |-> y]
Line(x1, y1, x2, y2, attrs) == SVGElem("line", ("x1" :> ToString(x1) @@ "y1" :> ToString(y1) @@ "x2" :> ToString(x2) @@ "y2" :> ToString(y2)) @@ attrs, <<>>, "")
Circle(cx, cy, r, attrs) == SVGElem("circle", ("cx" :> ToString(cx) @@ "cy" :> ToString(cy) @@ "r" :> ToString(r)) @@ attrs, <<>>, "")
Rect(x, y, w, h, attrs) == SVGElem("rect", ("x" :> ToString(x) @@ "y" :> ToString(y) @@ "width" :> ToString(w) @@ "height" :> ToString(h)) @@ attrs, <<>>, "")
Text(x, y, text, attrs) == SVGElem("text", ("x" :> ToString(x) @@ "y" :> ToString(y)) @@ attrs, <<>>, text)
Image(x, y, w, h, href, attrs) == SVGElem("image", ("x" :> ToString(x) @@ "y" :> ToString(y) @@ "width" :> ToString(w) @@ "height" :> ToString(h) @@ "xlink:href" :> href) @@ attrs, <<>>, "")
Group(children, attrs) == SVGElem("g", attrs, children, "")
Svg(children, attrs) == SVGElem("svg", attrs, children, "")
SVGDoc(children, x, y, w, h, attrs) == SVGElem("svg", ("xmlns" :> "http://www.w3.org/2000/svg" @@ "xmlns:xlink" :> "http://www.w3.org/1999/xlink" @@ "viewBox" :> (ToString(x) \o " " \o ToString(y) \o " " \o ToString(w) \o " " \o ToString(h))) @@ attrs, <<children>>, "")
SVGSerialize(elem, file, number) == file \o ToString(number) \o ".svg"
====`;

function stub(name: string, extended: string): string {
  return `---- MODULE ${name} ----\n${extended === "" ? "" : `EXTENDS ${extended}\n`}====`;
}

export const libraryTexts: Readonly<Record<string, string>> = {
  Bags: bags,
  Functions: functions,
  FiniteSetsExt: finiteSetsExt,
  SequencesExt: sequencesExt,
  Folds: folds,
  UndirectedGraphs: undirectedGraphs,
  SVG: svg,
  TLAPS: stub("TLAPS", ""),
  WellFoundedInduction: stub("WellFoundedInduction", "NaturalsInduction"),
  NaturalsInduction: stub("NaturalsInduction", "Integers, TLAPS"),
  FiniteSetTheorems: stub("FiniteSetTheorems", "FiniteSets, Sequences, Functions, WellFoundedInduction"),
  FunctionTheorems: stub("FunctionTheorems", "Functions, Integers, TLAPS"),
  SequenceTheorems: stub("SequenceTheorems", "Sequences, Functions, WellFoundedInduction, TLAPS"),
  SequencesExtTheorems: stub("SequencesExtTheorems", "SequencesExt, TLAPS"),
};
