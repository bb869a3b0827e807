/**
 * Library operators on arguments for which their definitions in TLA+ would not finish, and on strings. No test is
 * timed: an implementation of the wrong complexity exceeds the limit on sets, the stack or the heap.
 */
import { describe, expect, it } from "vitest";
import { checkSpecification } from "../index.ts";

const MODULES =
  "Integers, Sequences, FiniteSets, TLC, Bags, Functions, FiniteSetsExt, SequencesExt, UndirectedGraphs, Randomization, Bitwise, Json, IOUtils, SVG";

function outcome(expression: string): string {
  const text = `---- MODULE M ----\nEXTENDS ${MODULES}\nASSUME PrintT(${expression})\n====`;
  const lines: string[] = [];
  const { violations } = checkSpecification({
    load: (name) => (name === "M" ? text : undefined),
    spec: "M",
    config: "",
    surroundings: { print: (line) => lines.push(line), readText: () => '{"a": 1}\n\n{"a": }\n' },
  });
  return violations[0]?.message ?? lines.join("\n");
}

const lines = (text: TemplateStringsArray): string[] => text.raw[0]!.trim().split("\n");

describe("operators that build a set", () => {
  it.each(lines`
Cardinality(kSubset(2, 1..33)) = 528
Cardinality({s \in kSubset(39, 1..40) : 1 \in s}) = 39
Cardinality(kSubset(20, 1..40)) = 137846528820
1..20 \in kSubset(20, 1..40) /\ 1..19 \notin kSubset(20, 1..40) /\ 30..49 \notin kSubset(20, 1..40)
kSubset(-1, 1..3) = {} /\ kSubset(4, 1..3) = {} /\ kSubset(0, {}) = {{}} /\ {3, 9} \in kSubset(2, Nat)
Cardinality(Permutations(1..15)) = 1307674368000 /\ Permutations({}) = {<<>>}
Cardinality(SetToSeqs(1..12)) = 479001600 /\ \E s \in SetToSeqs(1..12) : s[12] = 10
Cardinality(Injection(1..3, 1..1000)) = 997002000 /\ Injection(1..30, 1..29) = {} /\ <<4, 2>> \in Injection(1..2, Nat)
Surjection(1..29, 1..30) = {} /\ \E f \in Surjection(1..30, 1..29) : f[30] = 28
ExistsBijection(1..50, 51..100) /\ ~ExistsInjection(1..50, 1..49) /\ ~ExistsSurjection(1..50, {})
Cardinality(Choices({{2 * i, 2 * i + 1} : i \in 1..10})) = 1024 /\ Choices({}) = {{}} /\ Choices({{}, {1}}) = {}
Cardinality(SubBag([i \in 1..5 |-> IF i = 1 THEN 99 ELSE 1])) = 1600 /\ SubBag(EmptyBag) = {EmptyBag}
BagCardinality(BagOfAll(LAMBDA x : x % 7, SetToBag(1..20000))) = 20000
BagUnion({(0 :> 1) @@ (i :> 2) : i \in 1..5000})[0] = 5000
FlattenSet({{i} : i \in 1..20000}) = 1..20000
Len(FlattenSeq([i \in 1..20000 |-> <<i, i>>])) = 40000
Max({2 * i : i \in 1..50000}) = 100000 /\ Min(7..2000000000) = 7
Quantify(1..1000001, LAMBDA n : TRUE) = 1000001
IsInjective([i \in 1..50000 |-> -i]) /\ AntiFunction([i \in 1..50000 |-> -i])[-77] = 77
Cardinality(ConnectedComponents([node |-> 1..3000, edge |-> {{i, i + 3} : i \in 1..2997}])) = 3
Nat \cap -2..2 = 0..2 /\ 1^4000000000000 = 1 /\ (-1)^4000000000001 = -1
~IsFiniteSet(Nat \ {0}) /\ ~IsFiniteSet(SUBSET Int) /\ ~IsFiniteSet(Seq({1})) /\ ~IsFiniteSet([1..2 -> Nat])
IsFiniteSet(Seq({})) /\ IsFiniteSet({} \X Nat) /\ IsFiniteSet([{} -> Nat]) /\ IsFiniteSet(SUBSET (1..99))
SelectInSeq(<<1, "a">>, LAMBDA x : x = 1) = 1 /\ SelectLastInSeq(<<"a", 1>>, LAMBDA x : x = 1) = 2
`)("%s", (claim) => expect(outcome(claim)).toBe("TRUE"));

  it("generates the same functions, in the same order, as a filter of all functions", () => {
    const claim = String.raw`\A n, k \in 0..4 : LET S == 1..n  T == 5..4 + k
      I == {f \in [S -> T] : \A a, b \in S : f[a] = f[b] => a = b}
      O == {f \in [S -> T] : \A t \in T : \E s \in S : f[s] = t}
      IN /\ Injection(S, T) = I /\ Surjection(S, T) = O /\ Bijection(S, T) = I \cap O
         /\ Cardinality(Injection(S, T)) = Cardinality(I) /\ Cardinality(Bijection(S, T)) = Cardinality(I \cap O)
         /\ ExistsInjection(S, T) = (I # {}) /\ ExistsSurjection(S, T) = (O # {})`;
    expect(outcome(claim)).toBe("TRUE");
  });
});

describe("operators that sample a set", () => {
  const small = lines`
-2..3
SUBSET (1..5)
[1..3 -> {"a", "b"}]
[{} -> 1..2]
[a : 1..2, b : SUBSET {1, 2}]
(1..2) \X {} \X (1..2)
(1..2) \X BOOLEAN \X (4..6)
kSubset(3, 1..7)
Injection(1..3, 1..5)
Surjection(1..3, 1..2)
`;
  it.each(small)("every position of %s is the element that enumeration gives there", (set) => {
    expect(outcome(`RandomSubset(1000, ${set}) = {x : x \\in ${set}}`)).toBe("TRUE");
  });

  const large = lines`
1..2000000000
SUBSET (1..100)
[1..20 -> 1..10]
[a : SUBSET (1..40), b : [1..30 -> BOOLEAN]]
(1..5000) \X (1..5000)
kSubset(10, 1..100)
Permutations(1..20)
`;
  it.each(large)("%s is sampled without being enumerated", (set) => {
    const claim = String.raw`\A R \in {RandomSubset(50, ${set})} : Cardinality(R) = 50 /\ R \subseteq (${set}) /\ RandomElement(${set}) \in (${set}) \ R`;
    expect(outcome(claim)).toBe("TRUE");
  });

  it.each(lines`
Quantify(RandomSubset(1000, [1..40 -> BOOLEAN]), LAMBDA f : f[1]) \in 430..570
Quantify(RandomSubset(1000, [1..40 -> BOOLEAN]), LAMBDA f : f[40]) \in 430..570
Quantify(RandomSubset(500, 1..1000), LAMBDA n : n > 500) \in 210..290
MapThenSumSet(Cardinality, RandomSetOfSubsets(100, 10, 1..200)) \in 880..1120
`)("draws evenly: %s", (claim) => expect(outcome(claim)).toBe("TRUE"));
});

describe("operators that take a string", () => {
  it.each(lines`
Tail("ab") = "b" /\ Tail("a") = "" /\ Len("Möller") = 6 /\ "a" \o "b" = "ab"
SubSeq("abcd", 2, 3) = "bc" /\ SubSeq("abcd", 9, 3) = "" /\ Front("abc") = "ab" /\ RemoveAt("abc", 2) = "ac"
IsPrefix("ab", "abc") /\ ~IsStrictPrefix("ab", "ab") /\ IsSuffix("bc", "abc") /\ ~IsSuffix("abc", "bc")
Prefixes("ab") = {"", "a", "ab"} /\ Suffixes("ab") = {"", "b", "ab"} /\ SubSeqs("ab") = {"", "a", "b", "ab"}
LongestCommonPrefix({"node1", "node22", "nod"}) = "nod" /\ CommonPrefixes({"xy", "xz"}) = {"", "x"}
atoi("+7") = 7 /\ atoi("-007") = -7 /\ zeroPadN(31, 4) = "0031" /\ IOEnvGet("constructor") = ""
ToJsonObject(<<5, 6>>) = "{\"0\":5,\"1\":6}" /\ ToJsonObject(<<>>) = "{}" /\ ToJsonArray({2, 1}) = "[1,2]"
SVGElemToString(Group(<<>>, [stroke_width |-> "2"])) = "<g stroke-width='2'></g>"
shiftR(2^40, 60) = 0 /\ "/\\" # "\\/"
`)("%s", (claim) => expect(outcome(claim)).toBe("TRUE"));

  it("Print shows both values as TLC does", () => expect(outcome('Print("n", 1)')).toBe('"n"  1\n1'));
});

it.each([
  ['SubSeq("abc", 2, 9)', "out of range for the sequence"],
  ['SubSeq("abc", 0, 2)', "out of range for the sequence"],
  ['Tail("")', "Tail of the empty sequence"],
  ['Head("ab")', "Head needs a sequence"],
  ['atoi("99999999999999999999")', "outside the supported integer range"],
  ["Cardinality((1..99999999) \\X (1..999999999))", "outside the supported integer range"],
  ["Cardinality(kSubset(50, 1..100))", "outside the supported integer range"],
  ["IsFiniteSet({n \\in Nat : n < 3})", "cannot decide"],
  ["IsFiniteSet(3)", "needs a set"],
  ["Max({})", "Max of the empty set"],
  ['Min({"a"})', "Min needs a number"],
  ["LongestCommonPrefix({})", "of the empty set"],
  ["RandomElement(1..0)", "of the empty set"],
  ["RandomSubset(1, Nat)", "is infinite"],
  ["RandomSubset(-1, 1..3)", "not negative"],
  ["RandomSetOfSubsets(2, 4, 1..3)", "cannot have 4 elements"],
  ["RandomSetOfSubsets(9, 1, 1..3)", "fewer than 9 subsets"],
  ["shiftL(1, -1)", "not negative"],
  ["ToJsonArray([a |-> 1])", "needs a sequence or a set"],
  ['ndJsonDeserialize("log.ndjson")', "line 3 of log.ndjson is not JSON"],
])("%s is an error", (expression, message) => expect(outcome(expression)).toContain(message));
