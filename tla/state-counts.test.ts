/**
 * Small specifications whose results are known without a model checker: by counting, or by a plain graph search.
 * `total` is the number of initial states plus the successors of every distinct state.
 */
import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { checkText } from "./testing.fixture.ts";

const PLAIN = "INIT Init NEXT Next CHECK_DEADLOCK FALSE";

const SUBSETS = String.raw`CONSTANT Item
VARIABLE s
Init == s = {}
Next == \E e \in Item \ s : s' = s \cup {e}
Symmetry == Permutations(Item)`;

const QUEUE = String.raw`CONSTANT HasRoom(_)
VARIABLE q
Short(s) == Len(s) < 3
Always(s) == TRUE
Init == q = <<>>
Next == \/ HasRoom(q) /\ \E v \in {"a", "b"} : q' = Append(q, v)
        \/ q # <<>> /\ q' = Tail(q)
Bounded == Len(q) <= 3
Grows == Len(q') > Len(q)`;

const LOCK = String.raw`(* --algorithm lock { process (p \in 1..3) { step: skip } } *)
\* BEGIN TRANSLATION
VARIABLE pc
Go(p, from, to) == pc[p] = from /\ pc' = [pc EXCEPT ![p] = to]
Enter(p) == (\A o \in 1..3 : pc[o] # "holding") /\ Go(p, "waiting", "holding")
Leave(p) == Go(p, "holding", "idle")
Init == pc = [p \in 1..3 |-> "idle"]
Next == \E p \in 1..3 : Go(p, "idle", "waiting") \/ Enter(p) \/ Leave(p)
\* END TRANSLATION
Safe == Init /\ [][Next]_pc /\ \A p \in 1..3 : WF_pc(Leave(p))
Weak == Safe /\ \A p \in 1..3 : WF_pc(Enter(p))
Strong == Safe /\ \A p \in 1..3 : SF_pc(Enter(p))
Served == \A p \in 1..3 : pc[p] = "waiting" ~> pc[p] = "holding"
---- MODULE Bit ----
VARIABLE bit
Flips == bit = 0 /\ [][bit' = 1 - bit]_bit
====
Busy == INSTANCE Bit WITH bit <- Cardinality({p \in 1..3 : pc[p] = "holding"})
Refines == Busy!Flips
THEOREM Safe => Refines
<1>1. Init => TRUE OBVIOUS
<1> QED BY <1>1 DEF Safe`;

type Counts = { readonly distinct: number; readonly total: number; readonly depth: number };

const MODELS: readonly (readonly [name: string, text: string, config: string, counts: Counts])[] = [
  [
    "three counters to 2: each can step in two thirds of the states",
    String.raw`VARIABLE c
Init == c = [i \in 1..3 |-> [n |-> 0]]
Next == \E i \in DOMAIN c : c[i].n < 2 /\ c' = [c EXCEPT ![i].n = @ + 1]
Typed == c \in [1..3 -> [n : 0..2]]`,
    `${PLAIN} INVARIANT Typed`,
    { distinct: 27, total: 1 + 3 * 18, depth: 7 },
  ],
  [
    "subsets of five: the edges of a hypercube",
    SUBSETS,
    `${PLAIN} CONSTANT Item = {a, b, c, d, e}`,
    { distinct: 32, total: 1 + 5 * 16, depth: 6 },
  ],
  [
    "subsets of five under symmetry: one state for each size",
    SUBSETS,
    `${PLAIN} CONSTANT Item = {a, b, c, d, e} SYMMETRY Symmetry`,
    { distinct: 6, total: 1 + 5 + 4 + 3 + 2 + 1, depth: 6 },
  ],
  [
    "a queue of up to three: 7 states have room, 14 are not empty",
    QUEUE,
    `${PLAIN} CONSTANT HasRoom <- Short INVARIANT Bounded`,
    { distinct: 15, total: 1 + 7 * 2 + 14, depth: 4 },
  ],
  [
    "the queue under a constraint: successors outside it are generated, but not kept",
    QUEUE,
    `${PLAIN} CONSTANT HasRoom <- Always CONSTRAINT Bounded`,
    { distinct: 15, total: 1 + 15 * 2 + 14, depth: 4 },
  ],
  [
    "the queue under an action constraint: forbidden steps are generated too",
    QUEUE,
    `${PLAIN} CONSTANT HasRoom <- Short ACTION_CONSTRAINT Grows`,
    { distinct: 15, total: 1 + 7 * 2 + 14, depth: 4 },
  ],
  [
    "adjacent swaps of four: the reversal has six inversions",
    String.raw`VARIABLE p
Init == p = <<1, 2, 3, 4>>
Next == \E <<i, j>> \in (1..4) \X (1..4) : j = i + 1 /\ p' = [p EXCEPT ![i] = p[j], ![j] = p[i]]`,
    PLAIN,
    { distinct: 24, total: 1 + 24 * 3, depth: 7 },
  ],
  [
    "prefixes of three balanced pairs of brackets: a tree",
    String.raw`VARIABLE w
RECURSIVE Count(_, _)
Count(s, P(_)) == IF s = <<>> THEN 0 ELSE Count(Tail(s), P) + (CASE P(Head(s)) -> 1 [] OTHER -> 0)
Init == w = <<>>
Next == LET opened == Count(w, LAMBDA c : c = "(")
            closed[i \in 0..Len(w)] == IF i = 0 THEN 0 ELSE closed[i - 1] + (IF w[i] = ")" THEN 1 ELSE 0)
        IN \/ opened < 3 /\ w' = w \o <<"(">>
           \/ closed[Len(w)] < opened /\ w' = w \o <<")">>`,
    PLAIN,
    { distinct: 1 + 1 + 2 + 3 + 5 + 5 + 5, total: 22, depth: 7 },
  ],
  [
    "gears of 4 and 6 teeth, as instances with parameters: the least common multiple",
    String.raw`VARIABLES a, b
---- MODULE Gear ----
CONSTANT Teeth
VARIABLE at
Turn == at' = (at + 1) % Teeth
====
Gear(n, v) == INSTANCE Gear WITH Teeth <- n, at <- v
Init == a = 0 /\ b = 0
Next == Gear(4, a)!Turn /\ Gear(6, b)!Turn`,
    "INIT Init NEXT Next",
    { distinct: 12, total: 13, depth: 12 },
  ],
  [
    "a counter that resets when it is disabled, to a model value",
    String.raw`VARIABLE x
None == CHOOSE v : v \notin Nat
Up == x # None /\ x < 4 /\ x' = x + 1
Init == x = 0
Next == Up \/ (~ENABLED Up /\ x' = IF x = None THEN 0 ELSE None)`,
    "INIT Init NEXT Next CONSTANT None = None",
    { distinct: 6, total: 7, depth: 6 },
  ],
  [
    "initial states from a set of records, with Nat replaced",
    String.raw`VARIABLE r
Few == 1..3
Init == r \in [n : Nat, s : SUBSET BOOLEAN]
Next == UNCHANGED r`,
    "INIT Init NEXT Next CONSTANT Nat <- Few",
    { distinct: 3 * 4, total: 24, depth: 1 },
  ],
  [
    "steps of 1 or 3 modulo 7, under a view that hides the history",
    String.raw`VARIABLES x, past
Init == x = 0 /\ past = <<>>
Next == \E d \in {1, 3} : x' = (x + d) % 7 /\ past' = Append(past, x)
View == x`,
    "INIT Init NEXT Next VIEW View",
    { distinct: 7, total: 1 + 7 * 2, depth: 4 },
  ],
  [
    "bags of up to three from two kinds: 6 of the 10 have room",
    String.raw`VARIABLE bag
Init == bag = EmptyBag
Next == BagCardinality(bag) < 3 /\ \E e \in {"a", "b"} : bag' = bag (+) SetToBag({e})`,
    PLAIN,
    { distinct: 10, total: 1 + 6 * 2, depth: 4 },
  ],
  [
    "a fair lock: 8 free states with 3 steps, and 12 held states with 2 on average",
    LOCK,
    "SPECIFICATION Strong PROPERTIES Served Refines",
    { distinct: 20, total: 1 + 8 * 3 + 12 * 2, depth: 5 },
  ],
];

describe("counts that follow from combinatorics", () => {
  it.each(MODELS)("%s", (_name, text, config, counts) => {
    expect(checkText(text, config)).toMatchObject({ violations: [], verdict: "held", ...counts });
  });

  it("weak fairness lets a process starve at the lock", () => {
    expect(checkText(LOCK, "SPECIFICATION Weak PROPERTY Served").violations).toMatchObject([{ kind: "liveness" }]);
  });

  it("the shortest way from 1 to 23 (10111) doubles four times and increments three times", () => {
    const text = String.raw`VARIABLE x Init == x = 1 Next == x' \in {x + 1, 2 * x} Other == x # 23`;
    expect(checkText(text, `${PLAIN} INVARIANT Other`).violations[0]?.counterexample?.states).toHaveLength(8);
  });
});

describe("random graphs, against a plain search", () => {
  const NODES = 7;
  const node = fc.integer({ min: 1, max: NODES });
  const graphs = fc.array(fc.uniqueArray(node, { maxLength: 3 }), { minLength: NODES, maxLength: NODES });
  type Graph = readonly (readonly number[])[];

  const textOf = (graph: Graph, goal: number): string => String.raw`VARIABLE x
Edges == <<${graph.map((targets) => `{${targets.join(", ")}}`).join(", ")}>>
Next == x' \in Edges[x]
Spec == x = 1 /\ [][Next]_x /\ WF_x(Next)
Avoids == x # ${goal}
Reaches == <>(x = ${goal})`;

  /** The level of each reachable node, from 1. */
  function levelsOf(graph: Graph): Map<number, number> {
    const levels = new Map([[1, 1]]);
    for (const [from, level] of levels)
      for (const to of graph[from - 1]!) if (!levels.has(to)) levels.set(to, level + 1);
    return levels;
  }

  /** Under weak fairness a node leads to the goal if it can be left, and every other successor leads there. */
  function alwaysReaches(graph: Graph, goal: number): boolean {
    const leading = new Set([goal]);
    for (let round = 0; round < NODES; round++)
      graph.forEach((targets, i) => {
        const others = targets.filter((to) => to !== i + 1);
        if (others.length > 0 && others.every((to) => leading.has(to))) leading.add(i + 1);
      });
    return leading.has(1);
  }

  it("agree on counts, counterexample length, deadlock and liveness", () => {
    const property = fc.property(graphs, node, (graph, goal) => {
      const check = (config: string) => checkText(textOf(graph, goal), `SPECIFICATION Spec ${config}`);
      const levels = levelsOf(graph);
      const degrees = [...levels.keys()].map((from) => graph[from - 1]!.length);
      expect(check("CHECK_DEADLOCK FALSE PROPERTY Reaches")).toMatchObject({
        verdict: alwaysReaches(graph, goal) ? "held" : "failed",
        distinct: levels.size,
        total: degrees.reduce((sum, degree) => sum + degree, 1),
        depth: Math.max(...levels.values()),
      });
      const [violation] = check("CHECK_DEADLOCK FALSE INVARIANT Avoids").violations;
      expect(violation?.counterexample?.states.length).toBe(levels.get(goal));
      expect(check("").violations[0]?.kind).toBe(degrees.includes(0) ? "deadlock" : undefined);
    });
    fc.assert(property, { seed: 1, numRuns: 40 });
  });
});
