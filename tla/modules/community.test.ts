/**
 * Every operator of the library modules against what its module's documentation says it means, written in another way,
 * on all small arguments; and the lists of what is there and what is not, against docs/simulation/tla.md.
 */
import { readFileSync } from "node:fs";
import { fileURLToPath } from "node:url";
import { describe, expect, it } from "vitest";
import { describeError } from "../errors.ts";
import { checkSpecification, TlaError } from "../index.ts";
import { createLibrary, loadRoot } from "../eval/modules.ts";
import { builtinModules } from "./builtin.ts";
import { missingModules, missingOperators } from "./missing.ts";

/** Sets of arguments by the letter that stands for one. */
const domains = String.raw`
Vals == {1, 2}
Sqs == UNION {[1..n -> Vals] : n \in 0..3}
Short == UNION {[1..n -> Vals] : n \in 0..2}
Sets == SUBSET (1..3)
Fams == SUBSET {{1, 2}, {2}, {3, 1}}
Maps == UNION {[D -> Vals] : D \in SUBSET (1..3)}
Bgs == UNION {[D -> 1..2] : D \in SUBSET {"a", "b"}}
Ops == {"+", "-"}
Minus(a, b) == a - b
Cat(a, b) == <<a, b>>
Big(a) == a > 1
Graphs == {G \in [node : {{}, {1, 2}, {1, 2, 3}}, edge : SUBSET {{1, 2}, {2, 3}, {3}, {1, 4}}] : TRUE}
Walks(G) == UNION {[1..n -> G.node] : n \in 1..3}
Joined(a, b, G) == \E w \in Walks(G) : w[1] = a /\ w[Len(w)] = b /\ \A i \in 1..Len(w) - 1 : {w[i], w[i + 1]} \in G.edge
RECURSIVE Total(_, _)
Total(f, D) == IF D = {} THEN 0 ELSE LET d == CHOOSE d \in D : TRUE IN f[d] + Total(f, D \ {d})`;

const DIGRAPHS = String.raw`G \in Graphs(1..2) \cup {[node |-> 1..3, edge |-> E] : E \in SUBSET {<<1, 2>>, <<2, 3>>, <<3, 1>>, <<1, 3>>}}`;

type Claim = readonly [operators: string, bounds: string, claim: string];
const claims: Readonly<Record<string, readonly Claim[]>> = {
  Functions: [
    [
      "SumFunction SumFunctionOnSet",
      String.raw`f \in Maps`,
      String.raw`SumFunction(f) = Total(f, DOMAIN f) /\ \A D \in SUBSET DOMAIN f : SumFunctionOnSet(f, D) = Total(f, D)`,
    ],
    [
      "Restrict",
      String.raw`f \in Maps`,
      String.raw`\A S \in SUBSET DOMAIN f : DOMAIN Restrict(f, S) = S /\ \A x \in S : Restrict(f, S)[x] = f[x]`,
    ],
    ["RestrictDomain", String.raw`f \in Maps`, "RestrictDomain(f, Big) = Restrict(f, DOMAIN f \\ {1})"],
    [
      "RestrictValues",
      String.raw`f \in Maps`,
      String.raw`Range(RestrictValues(f, Big)) \subseteq {2} /\ \A x \in DOMAIN f : f[x] = 2 <=> x \in DOMAIN RestrictValues(f, Big)`,
    ],
    [
      "IsRestriction",
      String.raw`f, g \in Maps`,
      String.raw`IsRestriction(f, g) <=> (DOMAIN f \subseteq DOMAIN g /\ f = [x \in DOMAIN f |-> g[x]])`,
    ],
    ["Range", String.raw`f \in Maps`, String.raw`\A v \in 0..3 : v \in Range(f) <=> \E x \in DOMAIN f : v = f[x]`],
    [
      "Pointwise",
      String.raw`f \in Maps`,
      String.raw`Pointwise(f, [x \in DOMAIN f |-> 2 * x], Minus) = [x \in DOMAIN f |-> f[x] - 2 * x]`,
    ],
    [
      "Inverse AntiFunction",
      String.raw`f \in Maps`,
      String.raw`AntiFunction(f) = Inverse(f, DOMAIN f, Range(f)) /\ \A v \in Range(f) : f[AntiFunction(f)[v]] = v`,
    ],
    ["Inverse", "TRUE", String.raw`Inverse([i \in {1, 2} |-> i + 4], {1, 2}, {5, 6}) = (5 :> 1 @@ 6 :> 2)`],
    ["IsInjective", String.raw`f \in Maps`, "IsInjective(f) <=> Cardinality(Range(f)) = Cardinality(DOMAIN f)"],
    ["IsSurjective", String.raw`f \in Maps`, "IsSurjective(f, {1, 2}) <=> Range(f) = {1, 2}"],
    [
      "Injection Surjection Bijection",
      String.raw`S \in Sets`,
      String.raw`LET F == [S -> 1..2] IN Injection(S, 1..2) = {f \in F : IsInjective(f)} /\ Surjection(S, 1..2) = {f \in F : Range(f) = 1..2} /\ Bijection(S, 1..2) = {f \in F : IsInjective(f) /\ Range(f) = 1..2}`,
    ],
    [
      "ExistsInjection ExistsSurjection ExistsBijection",
      String.raw`S \in Sets`,
      String.raw`LET n == Cardinality(S) IN (ExistsInjection(S, 1..2) <=> n < 3) /\ (ExistsSurjection(S, 1..2) <=> n > 1) /\ (ExistsBijection(S, 1..2) <=> n = 2)`,
    ],
    [
      "FoldFunction FoldFunctionOnSet",
      String.raw`f \in Maps`,
      String.raw`FoldFunction(LAMBDA a, b : a + b, 5, f) = 5 + Total(f, DOMAIN f) /\ \A D \in SUBSET DOMAIN f : FoldFunctionOnSet(LAMBDA a, b : a + b, 5, f, D) = 5 + Total(f, D)`,
    ],
    ["FoldFunction", "TRUE", "FoldFunction(Minus, 1, <<5>>) = 4"],
  ],
  Folds: [
    [
      "MapThenFoldSet",
      "TRUE",
      String.raw`MapThenFoldSet(LAMBDA a, b : Append(b, a), <<>>, LAMBDA a : 10 * a, LAMBDA S : CHOOSE m \in S : \A n \in S : m =< n, 1..3) = <<30, 20, 10>>`,
    ],
    [
      "MapThenFoldSet",
      "TRUE",
      String.raw`MapThenFoldSet(LAMBDA a, b : Append(b, a), <<>>, LAMBDA a : 10 * a, LAMBDA S : CHOOSE m \in S : \A n \in S : m >= n, 1..3) = <<10, 20, 30>>`,
    ],
    [
      "MapThenFoldSet",
      String.raw`S \in Sets`,
      String.raw`MapThenFoldSet(LAMBDA a, b : a \cup b, {}, LAMBDA a : {{a}}, LAMBDA T : CHOOSE t \in T : TRUE, S) = {{s} : s \in S}`,
    ],
  ],
  FiniteSetsExt: [
    [
      "FoldSet ReduceSet SumSet",
      String.raw`S \in Sets`,
      String.raw`LET t == Total([x \in S |-> x], S) IN FoldSet(LAMBDA a, b : a + b, 7, S) = 7 + t /\ ReduceSet(LAMBDA a, b : a + b, S, 7) = 7 + t /\ SumSet(S) = t`,
    ],
    ["FoldSet", "TRUE", "FoldSet(Minus, 1, {5}) = 4"],
    ["ProductSet", "TRUE", "ProductSet({}) = 1 /\\ ProductSet({2, 3, 4}) = 24"],
    ["MapThenSumSet", String.raw`S \in Sets`, "MapThenSumSet(LAMBDA a : 3 * a, S) = 3 * SumSet(S)"],
    ["FlattenSet", String.raw`F \in Fams`, String.raw`\A x \in 1..3 : x \in FlattenSet(F) <=> \E S \in F : x \in S`],
    ["SymDiff", String.raw`S, T \in Sets`, String.raw`SymDiff(S, T) = {x \in 1..3 : (x \in S) # (x \in T)}`],
    ["Quantify", String.raw`S \in Sets`, "Quantify(S, Big) = Cardinality(S \\ {1})"],
    [
      "kSubset",
      String.raw`S \in Sets, k \in 0..4`,
      String.raw`kSubset(k, S) = {T \in Sets : T \subseteq S /\ Cardinality(T) = k}`,
    ],
    ["Max Min", String.raw`S \in Sets \ {{}}`, String.raw`Max(S) \in S /\ Min(S) \in S /\ S \subseteq Min(S)..Max(S)`],
    ["Choose", String.raw`S \in Sets \ {{}}`, String.raw`Choose(S) \in S`],
    ["ChooseUnique", "TRUE", "ChooseUnique(10..15, LAMBDA x : x % 7 = 0) = 14"],
    [
      "Choices",
      "TRUE",
      "Choices({{1, 2}, {3}}) = {{1, 3}, {2, 3}} /\\ Choices({{7, 8}, {7, 9}}) = {{7}, {7, 8}, {7, 9}, {8, 9}}",
    ],
    ["Choices", String.raw`F \in Fams`, String.raw`\A C \in Sets : C \in Choices(F) => \A S \in F : S \cap C # {}`],
  ],
  SequencesExt: [
    [
      "SelectInSubSeq SelectLastInSubSeq",
      String.raw`s \in Sqs`,
      String.raw`\A a \in 1..4, z \in 0..Len(s) : LET I == {i \in a..z : Big(s[i])} IN <<SelectInSubSeq(s, a, z, Big), SelectLastInSubSeq(s, a, z, Big)>> = IF I = {} THEN <<0, 0>> ELSE <<Min(I), Max(I)>>`,
    ],
    [
      "FoldSeq FoldLeftDomain FoldRightDomain",
      "TRUE",
      String.raw`FoldSeq(Cat, 9, 0 :> 6 @@ 5 :> 7) = <<7, <<6, 9>>>> /\ FoldLeftDomain(Append, <<9>>, <<6, 7>>) = <<9, 1, 2>> /\ FoldRightDomain(Cons, <<6, 7>>, <<9>>) = <<1, 2, 9>>`,
    ],
    [
      "ToBag IsSorted RemoveFirstMatch",
      String.raw`s \in Sqs`,
      String.raw`ToBag(s) = [v \in ToSet(s) |-> Len(s) - Len(Remove(s, v))] /\ (IsSorted(s, =<) <=> s = SortSeq(s, <)) /\ RemoveFirstMatch(s, Big) = RemoveFirst(s, 2)`,
    ],
    [
      "SetToAllKPermutations SeqMod Interleave",
      "TRUE",
      String.raw`SetToAllKPermutations(Vals) = {s \in Sqs : IsInjective(s)} /\ <<SeqMod(0, 3), SeqMod(3, 3), SeqMod(4, 3)>> = <<3, 3, 1>> /\ Interleave(<<1, 2>>, <<3, 4>>) = <<<<1>>, <<3>>, <<2>>, <<4>>>>`,
    ],
    [
      "IndexFirstSubSeq ReplaceSubSeqAt ReplaceFirstSubSeq",
      "TRUE",
      String.raw`IndexFirstSubSeq(<<2, 2>>, <<1, 2, 2, 2>>) = 2 /\ ReplaceSubSeqAt(2, <<9>>, <<2, 2>>, <<1, 2, 2, 2>>) = <<1, 9, 2>> /\ [s \in 1..3 |-> ReplaceFirstSubSeq("-", <<"o", "", "x">>[s], "moon")] = <<"m-on", "-moon", "moon">>`,
    ],
    [
      "ReplaceAllSubSeqs",
      "TRUE",
      String.raw`ReplaceAllSubSeqs(<<9>>, <<2, 2>>, <<2, 2, 2, 1, 2, 2>>) = <<9, 2, 1, 9>> /\ [s \in 1..3 |-> ReplaceAllSubSeqs("-", <<"o", "", "x">>[s], "moon")] = <<"m--n", "-m-o-o-n", "moon">>`,
    ],
    [
      "ToSet Indices",
      String.raw`s \in Sqs`,
      String.raw`ToSet(s) = {v \in Vals : \E i \in 1..Len(s) : s[i] = v} /\ Indices(s) = 1..Len(s)`,
    ],
    ["SetToSeq", String.raw`S \in Sets`, String.raw`Len(SetToSeq(S)) = Cardinality(S) /\ ToSet(SetToSeq(S)) = S`],
    [
      "SetToSeqs",
      String.raw`S \in Sets`,
      String.raw`SetToSeqs(S) = {p \in [1..Cardinality(S) -> S] : {p[i] : i \in DOMAIN p} = S}`,
    ],
    [
      "SetToSortSeq",
      String.raw`S \in Sets`,
      String.raw`LET q == SetToSortSeq(S, LAMBDA a, b : a > b) IN ToSet(q) = S /\ \A i, j \in 1..Len(q) : i < j => q[i] > q[j]`,
    ],
    [
      "Reverse",
      String.raw`s \in Sqs`,
      String.raw`Len(Reverse(s)) = Len(s) /\ \A i \in 1..Len(s) : Reverse(s)[i] = s[Len(s) + 1 - i]`,
    ],
    ["Contains", String.raw`s \in Sqs, e \in 0..2`, String.raw`Contains(s, e) <=> e \in ToSet(s)`],
    [
      "Remove",
      String.raw`s \in Sqs, e \in 0..2`,
      String.raw`Remove(s, e) = FlattenSeq([i \in 1..Len(s) |-> IF s[i] = e THEN <<>> ELSE <<s[i]>>])`,
    ],
    [
      "ReplaceAll",
      String.raw`s \in Sqs`,
      String.raw`ReplaceAll(s, 1, 9) = [i \in 1..Len(s) |-> IF s[i] = 1 THEN 9 ELSE 2]`,
    ],
    [
      "SelectInSeq SelectLastInSeq",
      String.raw`s \in Sqs`,
      String.raw`LET a == SelectInSeq(s, Big) z == SelectLastInSeq(s, Big) IN IF 2 \notin ToSet(s) THEN a = 0 /\ z = 0 ELSE s[a] = 2 /\ s[z] = 2 /\ \A i \in 1..Len(s) : s[i] = 2 => a =< i /\ i =< z`,
    ],
    [
      "InsertAt",
      String.raw`s \in Sqs`,
      String.raw`\A i \in 1..Len(s) + 1 : LET t == InsertAt(s, i, 7) IN Len(t) = Len(s) + 1 /\ t[i] = 7 /\ RemoveAt(t, i) = s`,
    ],
    [
      "ReplaceAt",
      String.raw`s \in Sqs`,
      String.raw`\A i \in 1..Len(s) : ReplaceAt(s, i, 7) = [j \in 1..Len(s) |-> IF j = i THEN 7 ELSE s[j]]`,
    ],
    [
      "RemoveAt",
      String.raw`s \in Sqs`,
      String.raw`\A i \in 1..Len(s) : RemoveAt(s, i) = [j \in 1..Len(s) - 1 |-> IF j < i THEN s[j] ELSE s[j + 1]]`,
    ],
    [
      "ReplaceFirst",
      String.raw`s \in Sqs`,
      String.raw`ReplaceFirst(s, 2, 7) = [i \in 1..Len(s) |-> IF s[i] = 2 /\ \A j \in 1..i - 1 : s[j] # 2 THEN 7 ELSE s[i]]`,
    ],
    [
      "RemoveFirst",
      String.raw`s \in Sqs`,
      "RemoveFirst(s, 2) = IF Contains(s, 2) THEN RemoveAt(s, SelectInSeq(s, Big)) ELSE s",
    ],
    ["Cons Snoc", String.raw`s \in Sqs`, String.raw`Cons(7, s) = <<7>> \o s /\ Snoc(7, s) = s \o <<7>>`],
    ["Front Last", String.raw`s \in Sqs \ {<<>>}`, String.raw`Front(s) \o <<Last(s)>> = s`],
    [
      "IsPrefix IsStrictPrefix",
      String.raw`s, t \in Sqs`,
      String.raw`(IsPrefix(s, t) <=> \E u \in Sqs : t = s \o u) /\ (IsStrictPrefix(s, t) <=> \E u \in Sqs \ {<<>>} : t = s \o u)`,
    ],
    [
      "IsSuffix IsStrictSuffix",
      String.raw`s, t \in Sqs`,
      String.raw`(IsSuffix(s, t) <=> \E u \in Sqs : t = u \o s) /\ (IsStrictSuffix(s, t) <=> \E u \in Sqs \ {<<>>} : t = u \o s)`,
    ],
    [
      "Prefixes Suffixes",
      String.raw`s \in Sqs`,
      String.raw`Prefixes(s) = {t \in Sqs : IsPrefix(t, s)} /\ Suffixes(s) = {t \in Sqs : IsSuffix(t, s)}`,
    ],
    [
      "SubSeqs",
      String.raw`s \in Sqs`,
      String.raw`SubSeqs(s) = {t \in Sqs : \E a, b \in Sqs : Len(a) + Len(b) + Len(t) = Len(s) /\ a \o t \o b = s}`,
    ],
    [
      "AllSubSeqs",
      String.raw`s \in Sqs`,
      String.raw`AllSubSeqs(s) = {t \in Sqs : \E f \in [1..Len(t) -> 1..Len(s)] : (\A i, j \in 1..Len(t) : i < j => f[i] < f[j]) /\ t = [i \in 1..Len(t) |-> s[f[i]]]}`,
    ],
    ["AllSubSeqs", "TRUE", "AllSubSeqs(<<7, 8>>) = {<<>>, <<7>>, <<8>>, <<7, 8>>}"],
    [
      "CommonPrefixes LongestCommonPrefix",
      String.raw`s, t \in Sqs`,
      String.raw`LET C == CommonPrefixes({s, t}) IN C = Prefixes(s) \cap Prefixes(t) /\ LongestCommonPrefix({s, t}) \in C /\ Len(LongestCommonPrefix({s, t})) = Cardinality(C) - 1`,
    ],
    [
      "FlattenSeq",
      String.raw`s, t \in Short`,
      String.raw`FlattenSeq(<<s, t, s>>) = s \o t \o s /\ FlattenSeq(<<>>) = <<>> /\ FlattenSeq("") = "" /\ FlattenSeq(<<"a", "b">>) = "ab"`,
    ],
    [
      "Zip",
      String.raw`s, t \in Sqs`,
      String.raw`Len(Zip(s, t)) = Cardinality(DOMAIN s \cap DOMAIN t) /\ \A i \in DOMAIN Zip(s, t) : Zip(s, t)[i] = <<s[i], t[i]>>`,
    ],
    [
      "SeqOf BoundedSeq TupleOf",
      "TRUE",
      "SeqOf(Vals, 3) = Sqs /\\ BoundedSeq(Vals, 2) = Short /\\ TupleOf(Vals, 2) = Vals \\X Vals",
    ],
    [
      "FoldSeq",
      String.raw`s \in Sqs`,
      String.raw`FoldSeq(LAMBDA a, b : a + b, 4, s) = 4 + Total(s, DOMAIN s) /\ FoldSeq(Minus, 1, <<5>>) = 4`,
    ],
    [
      "FoldLeft FoldRight",
      "TRUE",
      "FoldLeft(Cat, 9, <<6, 8, 7>>) = <<<<<<9, 6>>, 8>>, 7>> /\\ FoldRight(Cat, <<6, 8, 7>>, 9) = <<6, <<8, <<7, 9>>>>>>",
    ],
  ],
  UndirectedGraphs: [
    [
      "Path SimplePath",
      String.raw`G \in Graphs`,
      String.raw`SimplePath(G) = {w \in Walks(G) : w \in Path(G) /\ IsInjective(w)} /\ \A a, b \in G.node : Joined(a, b, G) <=> \E w \in SimplePath(G) : w[1] = a /\ Last(w) = b`,
    ],
    ["UndirectedGraphs", "TRUE", "UndirectedGraphs(Vals) = [node : {Vals}, edge : SUBSET {{1}, {2}, {1, 2}}]"],
    [
      "IsUndirectedGraph IsLoopFreeUndirectedGraph",
      String.raw`G \in Graphs`,
      String.raw`(IsUndirectedGraph(G) <=> UNION G.edge \subseteq G.node) /\ (IsLoopFreeUndirectedGraph(G) <=> (UNION G.edge \subseteq G.node /\ {3} \notin G.edge))`,
    ],
    [
      "UndirectedSubgraph",
      String.raw`G \in Graphs`,
      String.raw`UndirectedSubgraph(G) = {H \in [node : SUBSET G.node, edge : SUBSET G.edge] : UNION H.edge \subseteq H.node}`,
    ],
    [
      "AreConnectedIn",
      String.raw`G \in Graphs`,
      String.raw`\A m, n \in 1..4 : AreConnectedIn(m, n, G) <=> Joined(m, n, G)`,
    ],
    [
      "ConnectedComponents",
      String.raw`G \in Graphs`,
      String.raw`UNION ConnectedComponents(G) = G.node /\ \A S \in ConnectedComponents(G) : S # {} /\ \A m \in S : S = {n \in G.node : Joined(m, n, G)}`,
    ],
    [
      "IsStronglyConnected",
      String.raw`G \in Graphs`,
      String.raw`IsStronglyConnected(G) <=> (G.node # {} /\ \A m, n \in G.node : Joined(m, n, G))`,
    ],
  ],
  Bags: [
    ["IsABag", String.raw`f \in Maps`, "IsABag(f) /\\ ~IsABag([x \\in {1} |-> 0]) /\\ ~IsABag([x \\in {1} |-> -1])"],
    [
      "BagToSet SetToBag EmptyBag BagIn CopiesIn",
      String.raw`B \in Bgs, e \in {"a", "b", "c"}`,
      String.raw`BagToSet(B) = DOMAIN B /\ (BagIn(e, B) <=> e \in DOMAIN B) /\ CopiesIn(e, B) = (IF BagIn(e, B) THEN B[e] ELSE 0) /\ SetToBag(DOMAIN B) = [x \in DOMAIN B |-> 1] /\ DOMAIN EmptyBag = {}`,
    ],
    [
      "(+) (-)",
      String.raw`B, C \in Bgs, e \in {"a", "b", "c"}`,
      String.raw`CopiesIn(e, B (+) C) = CopiesIn(e, B) + CopiesIn(e, C) /\ (LET d == CopiesIn(e, B) - CopiesIn(e, C) IN CopiesIn(e, B (-) C) = IF d > 0 THEN d ELSE 0) /\ IsABag(B (-) C)`,
    ],
    [
      String.raw`\sqsubseteq`,
      String.raw`B, C \in Bgs`,
      String.raw`(B \sqsubseteq C) <=> \A e \in {"a", "b"} : CopiesIn(e, B) =< CopiesIn(e, C)`,
    ],
    ["SubBag", String.raw`B \in Bgs`, String.raw`SubBag(B) = {C \in Bgs : C \sqsubseteq B}`],
    ["BagUnion", String.raw`B, C \in Bgs`, "BagUnion({B, C}) = IF B = C THEN B ELSE B (+) C"],
    [
      "BagOfAll BagCardinality",
      String.raw`B \in Bgs`,
      String.raw`BagCardinality(B) = CopiesIn("a", B) + CopiesIn("b", B) /\ BagOfAll(LAMBDA x : 5, B) = (IF DOMAIN B = {} THEN EmptyBag ELSE 5 :> BagCardinality(B)) /\ BagOfAll(LAMBDA x : x, B) = B`,
    ],
  ],
  BagsExt: [
    [
      "FoldBag",
      "TRUE",
      String.raw`FoldBag(Append, <<"base">>, <<2, 1>>) = <<"base", 1, 1, 2>> /\ FoldBag(LAMBDA n, e : n + 1, 10, "a" :> 2 @@ "b" :> 1) = 13 /\ FoldBag(Cat, 7, <<>>) = 7`,
    ],
    [
      "BagAdd BagRemove BagRemoveAll",
      "TRUE",
      String.raw`BagAdd(<<2>>, 1) = <<3>> /\ BagAdd(<<2>>, 2) = <<2, 1>> /\ BagRemove(<<2, 1>>, 2) = <<2>> /\ BagRemove(<<2>>, 1) = <<1>> /\ BagRemoveAll(<<1, 3>>, 2) = <<1>> /\ BagRemoveAll(<<1>>, 5) = <<1>>`,
    ],
    [
      "SumBag ProductBag FoldBag MapThenFoldBag",
      "TRUE",
      String.raw`LET B == <<2, 1, 3>> IN SumBag(B) = 13 /\ ProductBag(B) = 54 /\ FoldBag(+, 0, B) = 13 /\ MapThenFoldBag(\o, <<>>, LAMBDA x : <<x>>, Min, B) = <<1, 1, 2, 3, 3, 3>>`,
    ],
  ],
  Relation: [
    // The known numbers of such relations on three elements.
    ...Object.entries({
      IsReflexive: 64,
      IsIrreflexive: 64,
      IsSymmetric: 64,
      IsAntiSymmetric: 216,
      IsAsymmetric: 27,
      IsTransitive: 171,
      IsStrictlyPartiallyOrdered: 19,
      IsPartiallyOrdered: 19,
      IsStrictlyTotallyOrdered: 6,
      IsTotallyOrdered: 6,
    }).map(
      ([name, count]): Claim => [
        `${name} ${name}Under`,
        "TRUE",
        String.raw`Cardinality({E \in SUBSET ((1..3) \X (1..3)) : ${name}Under(LAMBDA a, b : <<a, b>> \in E, 1..3)}) = ${count}`,
      ],
    ),
    [
      "TransitiveClosure ReflexiveTransitiveClosure IsConnected",
      "TRUE",
      String.raw`LET S == 1..4 R == [a, b \in S |-> b = a + 1] IN TransitiveClosure(R, S) = [a, b \in S |-> a < b] /\ ReflexiveTransitiveClosure(R, S) = [a, b \in S |-> a <= b] /\ ~IsConnected(R, S) /\ IsConnected([R EXCEPT ![4, 1] = TRUE], S)`,
    ],
  ],
  Graphs: [
    ["SimplePath", "TRUE", "SimplePath([node |-> 1..2, edge |-> {<<1>>, <<1, 2, 1>>}]) = {<<1>>, <<2>>}"],
    [
      "Graphs Path SimplePath AreConnectedIn ConnectionsIn IsStronglyConnected",
      DIGRAPHS,
      String.raw`SimplePath(G) = {w \in Walks(G) : w \in Path(G) /\ IsInjective(w)} /\ (IsStronglyConnected(G) <=> FALSE \notin Range(ConnectionsIn(G))) /\ \A a, b \in G.node : {AreConnectedIn(a, b, G), ConnectionsIn(G)[a, b]} = {\E w \in SimplePath(G) : w[1] = a /\ Last(w) = b}`,
    ],
    [
      "Successors Predecessors AllSuccessors AllPredecessors InDegree OutDegree Roots Leaves Transpose",
      DIGRAPHS,
      String.raw`\A a \in G.node : Successors(G, a) = {b \in G.node : <<a, b>> \in G.edge} /\ Predecessors(G, a) = Successors(Transpose(G), a) /\ (a \in Roots(G) <=> InDegree(G, a) = 0) /\ (a \in Leaves(G) <=> OutDegree(G, a) = 0)`,
    ],
    [
      "Ancestors Descendants HasCycle IsDag IsTreeWithRoot",
      DIGRAPHS,
      String.raw`(IsDag(G) <=> \E f \in Permutations(G.node) : \A e \in G.edge : f[e[1]] < f[e[2]]) /\ \A a \in G.node : Ancestors(G, a) = {b \in G.node : a \in Descendants(G, b)} /\ (IsTreeWithRoot(G, a) <=> ~HasCycle(G) /\ \A b \in G.node \ {a} : OutDegree(G, b) = 1)`,
    ],
    [
      "IsDirectedGraph IsUndirectedGraph DirectedSubgraph UndirectedSubgraph GraphUnion EmptyGraph IsBipartiteWithPartitions",
      DIGRAPHS,
      String.raw`DirectedSubgraph(G) = {H \in [node : SUBSET G.node, edge : SUBSET G.edge] : IsDirectedGraph(H)} /\ GraphUnion(G, EmptyGraph) = G /\ (G \in UndirectedSubgraph(G) <=> IsUndirectedGraph(G)) /\ (IsBipartiteWithPartitions(G, {1, 3}, {2}) <=> \A e \in G.edge : (e[1] + e[2]) % 2 = 1)`,
    ],
  ],
  Combinatorics: [
    [
      "factorial choose",
      String.raw`n, k \in 0..4`,
      String.raw`factorial[n] = Cardinality(Permutations(1..n)) /\ choose(n, k) = Cardinality({S \in SUBSET (1..n) : Cardinality(S) = k}) /\ choose(40, 20) = 137846528820`,
    ],
  ],
  DyadicRationals: [
    ["Half", "TRUE", "Half([num |-> 3, den |-> 3]) = Half(One)"],
    [
      "Zero One Half Add PrettyPrint IsDyadicRational",
      "TRUE",
      String.raw`LET h == Half(One) IN Add(h, h) = One /\ Add(h, Zero) = h /\ PrettyPrint(Add(h, Half(h))) = "3/4" /\ PrettyPrint(Zero) = "0" /\ IsDyadicRational(h) /\ ~IsDyadicRational([num |-> 1, den |-> 6])`,
    ],
  ],
  VectorClocks: [
    [
      "CausalOrder",
      "TRUE",
      'CausalOrder(<<[n |-> 2, tag |-> "x"], [n |-> 1, tag |-> "y"]>>, LAMBDA e : e, LAMBDA e : "n", LAMBDA c : {"n"})[1].tag = "y"',
    ],
    [
      "IsCausalOrder CausalOrder",
      String.raw`log \in SetToSeqs({<<1>>, <<0, 1>>, <<2, 1>>})`,
      String.raw`LET id(c) == c s == CausalOrder(log, id, Len, Indices) IN (IsCausalOrder(log, id) <=> log[3] = <<2, 1>>) /\ IsCausalOrder(s, id) /\ ToSet(s) = ToSet(log)`,
    ],
  ],
  Bitwise: [
    ["Not shiftR", "TRUE", String.raw`Not(-5) = 0 /\ shiftR(-8, 1) = 2147483644 /\ shiftR(5, 33) = 2`],
    [
      "& | ^^ shiftR shiftL",
      String.raw`a, b \in 0..9`,
      String.raw`LET bit(n, i) == (n \div 2^i) % 2 IN \A i \in 0..4 : bit(a & b, i) = bit(a, i) * bit(b, i) /\ bit(a ^^ b, i) = (bit(a, i) + bit(b, i)) % 2 /\ (a | b) = (a & b) + (a ^^ b) /\ shiftR(a, i) = a \div 2^i /\ shiftL(a, i) = a * 2^i`,
    ],
    ["Not", "TRUE", String.raw`[a \in 1..8 |-> Not(a)] = <<0, 1, 0, 3, 2, 1, 0, 7>> /\ Not(0) = 0`],
    ["&", "TRUE", "(2^40 + 5) & (2^40 + 3) = 2^40 + 1 /\\ (2^31 | 1) = 2^31 + 1"],
  ],
};

/** A claim for all arguments; bounds are `TRUE` where there are none. */
function textOf(module: string, [, bounds, claim]: Claim): string {
  const body = bounds === "TRUE" ? claim : `\\A ${bounds} : (${claim})`;
  return `---- MODULE M ----\nEXTENDS Integers, Sequences, FiniteSets, TLC, Functions, FiniteSetsExt, SequencesExt, ${module}\n${domains.replace("Graphs ==", module === "Graphs" ? "Graphs_ ==" : "Graphs ==")}\nASSUME ${body}\n====`;
}

function only(text: string): (name: string) => string | undefined {
  return (name) => (name === "M" ? text : undefined);
}

function namesOf(module: string): string[] {
  const library = createLibrary(() => undefined);
  const scope = loadRoot(library, module);
  const own = builtinModules.get(module)!;
  return [...scope.names].flatMap(([name, entity]) => {
    if (entity.kind === "native") return Object.hasOwn(own.natives, name) ? [name] : [];
    return entity.kind === "definition" && entity.module === module && !entity.isLocal ? [name] : [];
  });
}

describe("operators of the library modules mean what is documented", () => {
  const rows = Object.entries(claims).flatMap(([module, list]) =>
    list.map((claim) => [module, claim[0], claim] as const),
  );
  it.each(rows)("%s: %s", (module, _operators, claim) => {
    const result = checkSpecification({ load: only(textOf(module, claim)), spec: "M", config: "" });
    expect(result.violations.map(({ message }) => message)).toEqual([]);
  });

  it.each(Object.keys(claims))("no operator of %s is left out", (module) => {
    const claimed = claims[module]!.flatMap(([operators]) => operators.split(" "));
    expect(namesOf(module).filter((name) => !claimed.includes(name))).toEqual([]);
  });
});

describe("what is missing", () => {
  const refusal = (text: string): string => {
    try {
      checkSpecification({ load: only(text), spec: "M", config: "" });
      return "accepted";
    } catch (error) {
      if (!(error instanceof TlaError)) throw error;
      return describeError(error);
    }
  };

  const operators = Object.entries(missingOperators).flatMap(([module, names]) =>
    names.map((name) => [module, name] as const),
  );
  it.each(operators)("%s!%s is refused by name", (module, name) => {
    expect(namesOf(module)).not.toContain(name);
    expect(refusal(`---- MODULE M ----\nEXTENDS ${module}\nASSUME ${name} = 1\n====`)).toBe(
      `line 3, column 8 of module M: unknown name ${name}: this operator of ${module} is not built in (docs/simulation/tla.md lists those that are); define it in the specification`,
    );
  });

  it.each(missingModules)("module %s is refused by name, and a copy is taken", (name) => {
    expect(refusal(`---- MODULE M ----\nEXTENDS ${name}\n====`)).toMatch(
      new RegExp(
        `^line 2, column 9 of module M: module ${name} cannot be found: this community module is not built in`,
      ),
    );
    const load = (module: string): string | undefined =>
      ({
        M: `---- MODULE M ----\nEXTENDS ${name}\nASSUME Own = 3\n====`,
        [name]: `---- MODULE ${name} ----\nOwn == 3\n====`,
      })[module];
    expect(checkSpecification({ load, spec: "M", config: "" }).verdict).toBe("held");
  });

  it("a copy of a community module wins over the one that is built in", () => {
    const load = (module: string): string | undefined =>
      ({
        M: "---- MODULE M ----\nEXTENDS Folds, SequencesExt\nASSUME MapThenFoldSet(1, 2) = 3 /\\ Last(<<>>) = 4\n====",
        Folds: "---- MODULE Folds ----\nMapThenFoldSet(a, b) == 3\n====",
        SequencesExt: "---- MODULE SequencesExt ----\nLast(s) == 4\n====",
      })[module];
    expect(checkSpecification({ load, spec: "M", config: "" }).verdict).toBe("held");
  });

  it.each(["EXTENDS Own, SequencesExt", "EXTENDS Own\nINSTANCE SequencesExt"])(
    "a specification's own operator wins over one of a community module: %s",
    (imports) => {
      const load = (module: string): string | undefined =>
        ({
          M: `---- MODULE M ----\n${imports}\nASSUME IsSorted(1) = 3\n====`,
          Own: "---- MODULE Own ----\nIsSorted(s) == 3\n====",
        })[module];
      expect(checkSpecification({ load, spec: "M", config: "" }).verdict).toBe("held");
    },
  );

  it("files are not written, and that is an error", () => {
    const text = '---- MODULE M ----\nEXTENDS Json\nASSUME JsonSerialize("f", <<>>)\n====';
    const { verdict, violations } = checkSpecification({ load: only(text), spec: "M", config: "" });
    expect([verdict, violations[0]!.kind]).toEqual(["failed", "evaluation"]);
    expect(violations[0]!.message).toMatch(/"f" is not written: this engine reads files but writes none/);
  });

  it("an SVG element is told as the text it stands for", () => {
    const text = `---- MODULE M ----\nEXTENDS SVG
ASSUME SVGElemToString(SVGElem("use", [id |-> "a", to |-> "b"], <<>>, "")) = "<use id='a' to='b'></use>"
ASSUME SVGElemToString(Group(<<Text(1, 2, "<<1>>", <<>>)>>, <<>>)) = "<g><text x='1' y='2'>&lt;&lt;1&gt;&gt;</text></g>"\n====`;
    expect(checkSpecification({ load: only(text), spec: "M", config: "" }).violations).toEqual([]);
  });
});

describe("docs/simulation/tla.md", () => {
  const page = readFileSync(fileURLToPath(new URL("../../docs/simulation/tla.md", import.meta.url)), "utf8");
  const section = page.slice(
    page.indexOf("### Library modules"),
    page.indexOf("### ", page.indexOf("### Library modules") + 4),
  );
  const rowOf = (module: string): string[] | undefined =>
    section
      .split("\n")
      .find((line) => line.startsWith(`| ${module} |`))
      ?.split(/ (?<!\\)\| ?/)
      .map((cell) => cell.trim());
  const listed = (cell: string | undefined): string[] =>
    [...(cell ?? "").matchAll(/`([^`]+)`/g)].map(([, name]) => name!.replaceAll("\\|", "|")).sort();

  const complete = /Complete modules: ([^.]*)/.exec(section)![1]!.split(/,\s/);

  const modules = [...new Set([...Object.keys(claims), ...Object.keys(missingOperators), "Json"])];
  const incomplete = modules.filter((module) => missingOperators[module]?.length);

  it("lists the modules that lack no operator", () => {
    expect(complete.toSorted()).toEqual(modules.filter((module) => !incomplete.includes(module)).sort());
  });

  it.each(incomplete)("lists what %s lacks", (module) => {
    expect(listed(rowOf(module)?.[1])).toEqual([...missingOperators[module]!].sort());
  });

  it("lists the modules that are missing", () => {
    const line = section.split("\n\n").find((text) => text.startsWith("Missing modules: "));
    expect(listed(line)).toEqual([...missingModules].sort());
  });
});
