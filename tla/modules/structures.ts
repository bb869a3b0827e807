/**
 * The community's modules for bags, relations, directed graphs, counting, dyadic rationals and vector clocks. Names and
 * arguments are those of tlaplus/CommunityModules; the definitions are our own.
 */

/**
 * The BagsExt module. As in the Community Modules, `MapThenFoldBag` folds the copies of each element starting from
 * `base`, and ignores `choose`.
 */
const bagsExt = String.raw`
LOCAL INSTANCE Bags
LOCAL INSTANCE FiniteSetsExt
BagAdd(B, x) == B (+) SetToBag({x})
BagRemove(B, x) == B (-) SetToBag({x})
BagRemoveAll(B, x) == B (-) [e \in {x} |-> CopiesIn(x, B)]
MapThenFoldBag(op(_, _), base, f(_), choose(_), B) ==
  LET copies(x) == FoldSet(LAMBDA i, sum : op(sum, f(x)), base, 1..B[x])
  IN MapThenFoldSet(op, base, copies, Choose, DOMAIN B)
SumBag(B) == MapThenSumSet(LAMBDA x : x * B[x], DOMAIN B)
ProductBag(B) == FoldSet(LAMBDA x, product : product * x^B[x], 1, DOMAIN B)`;

/**
 * TLA+ definitions of properties of relations. Each takes a function R on pairs, and has a variant with the suffix
 * "Under" that takes an operator.
 */
const relationProperties = Object.entries({
  IsReflexive: String.raw`\A a \in S : R[a, a]`,
  IsIrreflexive: String.raw`~\E a \in S : R[a, a]`,
  IsSymmetric: String.raw`\A a, b \in S : R[a, b] => R[b, a]`,
  IsAntiSymmetric: String.raw`\A a \in S : \A b \in S \ {a} : R[a, b] => ~R[b, a]`,
  IsAsymmetric: String.raw`\A a, b \in S : R[a, b] => ~R[b, a]`,
  IsTransitive: String.raw`\A a, b \in S : R[a, b] => \A c \in S : R[b, c] => R[a, c]`,
  IsStrictlyPartiallyOrdered: String.raw`IsAsymmetric(R, S) /\ IsTransitive(R, S)`,
  IsPartiallyOrdered: String.raw`(\A a, b \in S : a = b <=> R[a, b] /\ R[b, a]) /\ IsTransitive(R, S)`,
  IsStrictlyTotallyOrdered: String.raw`ComparesAll(R, S) /\ IsStrictlyPartiallyOrdered(R, S)`,
  IsTotallyOrdered: String.raw`ComparesAll(R, S) /\ IsPartiallyOrdered(R, S)`,
}).map(
  ([name, body]) => `${name}(R, S) == ${body}\n${name}Under(op(_, _), S) == ${name}([a, b \\in S |-> op(a, b)], S)`,
);

/**
 * A TLA+ helper that computes all elements reachable from the set `start` by zero or more applications of `next`, which
 * maps sets to sets.
 */
const reach = String.raw`
LOCAL Reach(next(_), start) ==
  LET RECURSIVE grow(_, _)
      grow(seen, new) == IF new = {} THEN seen ELSE LET all == seen \cup new IN grow(all, next(new) \ all)
  IN grow({}, start)`;

const relation = String.raw`
EXTENDS Naturals, FiniteSets
${reach}
LOCAL ComparesAll(R, S) == \A a \in S : \A b \in S \ {a} : R[a, b] \/ R[b, a]
${relationProperties.join("\n")}
TransitiveClosure(R, S) ==
  LET image(T) == {b \in S : \E a \in T : R[a, b]}
      pairs == UNION {{<<a, b>> : b \in Reach(image, image({a}))} : a \in S}
  IN [pair \in S \X S |-> pair \in pairs]
ReflexiveTransitiveClosure(R, S) == TransitiveClosure([a, b \in S |-> a = b \/ R[a, b]], S)
IsConnected(R, S) == ReflexiveTransitiveClosure(R, S) = [pair \in S \X S |-> TRUE]`;

const graphs = String.raw`
EXTENDS Naturals, Sequences, FiniteSets, SequencesExt, Relation
${reach}
LOCAL Graph(nodes, edges) == [node |-> nodes, edge |-> edges]
EmptyGraph == Graph({}, {})
Graphs(S) == [edge : SUBSET (S \X S), node : {S}]
GraphUnion(G, H) == Graph(G.node \cup H.node, G.edge \cup H.edge)
Transpose(G) == Graph(G.node, {Reverse(e) : e \in G.edge})
IsDirectedGraph(G) == DOMAIN G = {"node", "edge"} /\ \A e \in G.edge : e \in G.node \X G.node
IsUndirectedGraph(G) == IsDirectedGraph(G) /\ Transpose(G) = G
DirectedSubgraph(G) == UNION {{Graph(N, E) : E \in SUBSET {e \in G.edge : ToSet(e) \subseteq N}} : N \in SUBSET G.node}
UndirectedSubgraph(G) == {H \in DirectedSubgraph(G) : Transpose(H) = H}
AllSuccessors(G, S) == G.node \cap {e[2] : e \in {d \in G.edge : DOMAIN d = 1..2 /\ d[1] \in S}}
AllPredecessors(G, S) == G.node \cap {e[1] : e \in {d \in G.edge : DOMAIN d = 1..2 /\ d[2] \in S}}
Successors(G, n) == AllSuccessors(G, {n})
Predecessors(G, n) == AllPredecessors(G, {n})
Descendants(G, n) == Reach(LAMBDA S : AllSuccessors(G, S), Successors(G, n))
Ancestors(G, n) == Reach(LAMBDA S : AllPredecessors(G, S), Predecessors(G, n))
OutDegree(G, n) == Cardinality(Successors(G, n))
InDegree(G, n) == Cardinality(Predecessors(G, n))
Roots(G) == G.node \ AllSuccessors(G, G.node)
Leaves(G) == G.node \ AllPredecessors(G, G.node)
Path(G) == {p \in Seq(G.node) : Len(p) > 0 /\ \A i \in 2..Len(p) : <<p[i - 1], p[i]>> \in G.edge}
SimplePath(G) ==
  LET longer(P) == UNION {{Append(p, n) : n \in Successors(G, Last(p)) \ ToSet(p)} : p \in P}
  IN Reach(longer, {<<n>> : n \in G.node})
AreConnectedIn(m, n, G) == m \in G.node /\ (m = n \/ n \in Descendants(G, m))
ConnectionsIn(G) == ReflexiveTransitiveClosure([e \in G.node \X G.node |-> e \in G.edge], G.node)
IsStronglyConnected(G) == \A n \in G.node : Descendants(G, n) \cup {n} = G.node
HasCycle(G) == \E n \in G.node : n \in Descendants(G, n)
IsDag(G) == IsDirectedGraph(G) /\ ~HasCycle(G)
IsTreeWithRoot(G, r) == IsDirectedGraph(G) /\ Ancestors(G, r) \cup {r} = G.node /\ Cardinality(G.edge) + 1 = Cardinality(G.node)
IsBipartiteWithPartitions(G, U, V) ==
  U \cap V = {} /\ (G.node \ U) \subseteq V /\ \A e \in G.edge : e \in U \X V \/ e \in V \X U`;

const combinatorics = String.raw`
EXTENDS Naturals
LOCAL INSTANCE FiniteSetsExt
factorial[n \in Nat] == ProductSet(1..n)
choose(n, k) ==
  CASE n \in Nat /\ k > n -> 0
    [] k \in 0..n -> FoldSet(LAMBDA i, ways : (ways * (n + 1 - i)) \div i, 1, 1..Min({k, n - k}))`;

const dyadicRationals = String.raw`
LOCAL INSTANCE Integers
LOCAL INSTANCE Sequences
LOCAL INSTANCE TLC
RECURSIVE Gcd(_, _)
LOCAL Gcd(a, b) == IF b = 0 THEN a ELSE Gcd(b, a % b)
LOCAL Lowest(n, d) == LET g == Gcd(n, d) IN [num |-> n \div g, den |-> d \div g]
Zero == Lowest(0, 1)
One == Lowest(1, 1)
IsDyadicRational(r) == \E i \in 0..52 : r.den = 2^i
Half(p) == Lowest(p.num, 2 * p.den)
Add(p, q) ==
  LET d == IF p.den > q.den THEN p.den ELSE q.den
  IN IF p = Zero THEN q ELSE Lowest(p.num * (d \div p.den) + q.num * (d \div q.den), d)
PrettyPrint(p) == ToString(p.num) \o (IF p \in {Zero, One} THEN "" ELSE "/" \o ToString(p.den))`;

/**
 * The VectorClocks module. An event's clock has a larger sum than that of any causally earlier event, so sorting by the
 * sum gives a causal order.
 */
const vectorClocks = String.raw`
EXTENDS Naturals, Sequences, Functions
LOCAL INSTANCE TLC
LOCAL IsAhead(a, b) == \E n \in DOMAIN a : a[n] > (IF n \in DOMAIN b THEN b[n] ELSE 0)
IsCausalOrder(log, clock(_)) == \A i, j \in DOMAIN log : i < j => IsAhead(clock(log[j]), clock(log[i]))
CausalOrder(log, clock(_), node(_), domain(_)) ==
  LET sum(entry) == FoldFunctionOnSet(+, 0, clock(entry), domain(clock(entry)))
      keys == [i \in DOMAIN log |-> <<sum(log[i]), i>>]
      order == SortSeq(keys, LAMBDA a, b : a[1] < b[1] \/ (a[1] = b[1] /\ a[2] < b[2]))
  IN [i \in DOMAIN log |-> log[order[i][2]]]`;

export const structureTexts: Readonly<Record<string, string>> = Object.fromEntries(
  Object.entries({
    BagsExt: bagsExt,
    Relation: relation,
    Graphs: graphs,
    Combinatorics: combinatorics,
    DyadicRationals: dyadicRationals,
    VectorClocks: vectorClocks,
  }).map(([name, body]) => [name, `---- MODULE ${name} ----${body}\n====`]),
);
