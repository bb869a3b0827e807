/**
 * Decides which consistency models a register history satisfies when its version orders are unknown.
 *
 * The cycle search (cycles.ts) finds only contradictions of known version orders. Unless the options state guarantees
 * for single keys, few orders are known, so the absence of cycles proves little. This file decides each requested model
 * directly. The model holds if some order of the transactions satisfies it or a stronger model. It is refuted if no
 * order satisfies it or a weaker model that it implies. Otherwise it stays open (undecided).
 */
import { type Budget, BudgetSpent, Meter } from "../budget.ts";
import { checkIsolation, type IsolationLevel } from "./isolation.ts";
import { impliedModels } from "./lattice.ts";
import { eventIndex, type TransactionRecords, title } from "./records.ts";
import type { RegisterIndex } from "./register-index.ts";
import { projectKeys } from "./serial-projection.ts";
import type { SerialProblem } from "./serial-problem.ts";
import { findOrderError } from "./serial-verification.ts";
import type { ForcedPair, OrderKind, SerialQuestion } from "./serial-question.ts";
import type { SerialRelation } from "./serial-relation.ts";
import { saturate } from "./serial-saturation.ts";
import { searchSerialOrder } from "./serial-search.ts";
import { addFinding, type Finding, type Findings } from "./types.ts";

export type DecisionInput = {
  readonly index: RegisterIndex;
  readonly problem: SerialProblem;
  /** The ordering problem without predicate reads. It is the same object as `problem` if the history has none. */
  readonly itemProblem: SerialProblem;
  /**
   * True if the checks of weak isolation levels see every constraint. False if there are others, such as per-key
   * guarantees or predicate reads: those checks can then refute a model, but not prove it.
   */
  readonly isPlain: boolean;
  /**
   * False if the history is a fragment that lacks earlier writes. The checks of weak isolation levels are then skipped,
   * because they would mistake those values for initial ones.
   */
  readonly hasInitialValues: boolean;
  readonly budget: Budget;
};

export type Decision = {
  /** The requested consistency models that could be neither proven nor refuted. */
  readonly open: readonly string[];
  readonly findings: Findings;
};

type Outcome = "holds" | "refuted" | "open";

type DecidableModel = {
  readonly model: string;
  /** The anomaly type that is reported if the model is refuted. */
  readonly anomaly: string;
  readonly question: SerialQuestion | IsolationLevel;
};

const serial = (model: string, isSnapshot: boolean, order: OrderKind): DecidableModel => ({
  model,
  anomaly: `no-${isSnapshot ? "snapshot" : "serial"}-order${order === "none" ? "" : `-${order}`}`,
  question: { isSnapshot, order },
});

/** The consistency models that have a decision procedure, the strongest first. */
const DECIDABLE_MODELS: readonly DecidableModel[] = [
  serial("strict-serializable", false, "realtime"),
  serial("strong-session-serializable", false, "process"),
  serial("serializable", false, "none"),
  { model: "repeatable-read", anomaly: "no-item-order", question: { isSnapshot: false, order: "none" } },
  serial("strong-snapshot-isolation", true, "realtime"),
  serial("strong-session-snapshot-isolation", true, "process"),
  serial("snapshot-isolation", true, "none"),
  { model: "causal-cerone", anomaly: "non-causal-read", question: "causal-consistency" },
  { model: "read-atomic", anomaly: "fractured-read", question: "read-atomic" },
  { model: "monotonic-atomic-view", anomaly: "non-monotonic-read", question: "read-committed" },
];

/** Models that the earlier cycle search has already decided: a commit order exists whenever reads-from has no cycle. */
const DECIDED_BY_CYCLES: ReadonlySet<string> = new Set(["read-committed", "read-uncommitted"]);

/**
 * Each search gets 1/SHARES of the step budget. The fraction is fixed, so that a search's limit does not depend on how
 * many models were requested.
 */
const SHARES = 16;
/**
 * The quick attempt to prove a model, or a stronger one, gets only 1/TRY_SHARES of the step budget, because it is just
 * a shortcut.
 */
const TRY_SHARES = 32;
/**
 * Minimum steps per transaction that each search gets, within the total budget. That is enough for a long history that
 * needs no backtracking.
 */
const STEPS_PER_TRANSACTION = 300;
/** Maximum memory, in bytes, for the vector clocks of the causal-consistency check. */
const LEVEL_BYTES_MAX = 1 << 28;

export function decideRegisters(models: readonly string[], input: DecisionInput): Decision {
  const decider = new Decider(input);
  const open = models.filter((model) => decider.decide(model) === "open");
  return { open, findings: decider.findings };
}

class Decider {
  readonly #input: DecisionInput;
  readonly #relations: { problem: SerialProblem; question: SerialQuestion; relation?: SerialRelation }[] = [];
  readonly #outcomes = new Map<DecidableModel, Outcome>();
  readonly findings: Findings = new Map();

  constructor(input: DecisionInput) {
    this.#input = input;
  }

  decide(model: string): Outcome {
    const follows = impliedModels(model);
    const stronger = DECIDABLE_MODELS.filter((decidable) => impliedModels(decidable.model).has(model));
    // The implied models are checked weakest first, because those are the cheapest and give the simplest evidence.
    const weaker = DECIDABLE_MODELS.filter((decidable) => follows.has(decidable.model)).toReversed();
    for (const decidable of stronger) if (this.#try(decidable) === "holds") return "holds";
    // Forced orderings alone refute most invalid histories, so try them before searching for a full order.
    for (const decidable of weaker) if (this.#within(() => this.#contradict(decidable)) === "refuted") return "refuted";
    for (const decidable of weaker) {
      const outcome = this.#outcome(decidable);
      if (outcome === "refuted") return "refuted";
      if (outcome === "holds" && decidable.model === model) return "holds";
    }
    return DECIDED_BY_CYCLES.has(model) ? "holds" : "open";
  }

  /**
   * Tries to prove a model with a small budget. It does not report a refutation, which is left to the later checks that
   * give the simplest evidence.
   */
  #try(decidable: DecidableModel): Outcome {
    const known = this.#outcomes.get(decidable);
    if (known !== undefined || typeof decidable.question === "string") return known ?? "open";
    const { question } = decidable;
    if (this.#problemOf(decidable).impossible !== undefined) return "open";
    const outcome = this.#within(() => {
      const relation = this.#relationOf(decidable, question);
      const moments = relation.cycle === undefined ? searchSerialOrder(relation, this.#share(TRY_SHARES)) : undefined;
      if (moments === undefined) return "open";
      requireValidOrder(relation.problem, question, moments);
      return "holds";
    });
    if (outcome === "holds") this.#outcomes.set(decidable, outcome);
    return outcome;
  }

  /**
   * Tries to refute a model by a cycle of forced orderings, without searching. A weak isolation level is checked in
   * full instead.
   */
  #contradict(decidable: DecidableModel): Outcome {
    const { question } = decidable;
    if (typeof question === "string") return this.#outcome(decidable);
    const known = this.#outcomes.get(decidable);
    if (known !== undefined) return known;
    const { impossible } = this.#problemOf(decidable);
    if (impossible !== undefined) return this.#refute(decidable, [impossible], []);
    const relation = this.#relationOf(decidable, question);
    return relation.cycle === undefined ? "open" : this.#refuteByCycle(decidable, relation);
  }

  /**
   * Returns the orderings that every solution must have, cached for each problem and question. If computing them
   * exceeds the budget, this call and all later ones throw BudgetSpent.
   */
  #relationOf(decidable: DecidableModel, question: SerialQuestion): SerialRelation {
    const problem = this.#problemOf(decidable);
    const known = this.#relations.find(
      ({ problem: other, question: { isSnapshot, order } }) =>
        other === problem && isSnapshot === question.isSnapshot && order === question.order,
    );
    if (known !== undefined) {
      if (known.relation === undefined) throw new BudgetSpent("the ordering constraints exceed the budget");
      return known.relation;
    }
    const entry: { problem: SerialProblem; question: SerialQuestion; relation?: SerialRelation } = {
      problem,
      question,
    };
    this.#relations.push(entry);
    entry.relation = saturate(problem, question, this.#share(SHARES));
    return entry.relation;
  }

  #share(shares: number): Meter {
    const { budget } = this.#input;
    const least = this.#input.problem.transactions.length * STEPS_PER_TRANSACTION;
    const stepsMax = Math.min(budget.stepsMax, Math.max(Math.ceil(budget.stepsMax / shares), least));
    return new Meter({ ...budget, stepsMax });
  }

  #outcome(decidable: DecidableModel): Outcome {
    let outcome = this.#outcomes.get(decidable);
    if (outcome === undefined) {
      outcome = this.#within(() => this.#solve(decidable));
      this.#outcomes.set(decidable, outcome);
    }
    return outcome;
  }

  #problemOf({ model }: DecidableModel): SerialProblem {
    return model === "repeatable-read" ? this.#input.itemProblem : this.#input.problem;
  }

  #within(solve: () => Outcome): Outcome {
    try {
      return solve();
    } catch (error) {
      if (error instanceof BudgetSpent) return "open";
      throw error;
    }
  }

  #solve(decidable: DecidableModel): Outcome {
    if (typeof decidable.question === "string") return this.#checkWeakLevel(decidable, decidable.question);
    // Without predicate reads, serializable equals repeatable-read. Report the latter, since it is the weaker model.
    if (decidable.model === "serializable" && this.#input.itemProblem === this.#input.problem) {
      return this.#outcome(DECIDABLE_MODELS.find(({ model }) => model === "repeatable-read")!);
    }
    const { question } = decidable;
    const problem = this.#problemOf(decidable);
    if (problem.impossible !== undefined) return this.#refute(decidable, [problem.impossible], []);
    const whole = this.#within(() => {
      const relation = this.#relationOf(decidable, question);
      return this.#order(decidable, relation, this.#share(SHARES));
    });
    if (whole !== "open") return whole;
    return this.#within(() => this.#solveByKey(decidable, problem, question));
  }

  /**
   * Tries to refute a model on each key separately. If one key's accesses have no valid order, neither does the whole
   * history.
   */
  #solveByKey(decidable: DecidableModel, problem: SerialProblem, question: SerialQuestion): Outcome {
    const meter = this.#share(SHARES);
    for (const part of projectKeys(problem)) {
      meter.spend(1 + (part.versions >> 3)); // the cost of building the projection
      if (this.#order(decidable, saturate(part, question, meter), meter) === "refuted") return "refuted";
    }
    return "open";
  }

  #refuteByCycle(decidable: DecidableModel, { problem, cycle }: SerialRelation): Outcome {
    const { lines, rows } = describeForcedCycle(this.#input.index.records, problem, cycle!);
    return this.#refute(decidable, lines, rows);
  }

  #order(decidable: DecidableModel, relation: SerialRelation, meter: Meter): Outcome {
    if (relation.cycle !== undefined) return this.#refuteByCycle(decidable, relation);
    const { problem, question } = relation;
    const moments = searchSerialOrder(relation, meter);
    if (moments === undefined) {
      const rows = problem.transactions.map(({ row }) => row).filter((row) => row >= 0);
      return this.#refute(
        decidable,
        [`no order of the ${rows.length} transactions explains every read; all were tried`],
        rows,
      );
    }
    requireValidOrder(problem, question, moments);
    return "holds";
  }

  #checkWeakLevel(decidable: DecidableModel, level: IsolationLevel): Outcome {
    const { index, isPlain, hasInitialValues, budget } = this.#input;
    if (!hasInitialValues) return "open";
    const { records } = index;
    // Erase the processes, because these models of the lattice do not constrain session order.
    const alone = { ...records, process: new Int32Array(records.count).fill(-1) };
    const result = checkIsolation(alone, level, {
      ...budget,
      bytesMax: Math.min(budget.bytesMax, LEVEL_BYTES_MAX),
    });
    if (result.holds) return isPlain ? "holds" : "open";
    const rows = new Set<number>();
    const lines: string[] = result.base.slice(0, 3).map(({ sentence }) => sentence.replace(/\.$/, ""));
    for (const { op } of result.base.slice(0, 3)) rows.add(records.opRow[op]!);
    const order: string[] = [];
    for (const hop of result.cycle) {
      for (const row of [hop.from, hop.to]) if (row < records.count) rows.add(row);
      const read = result.demandOf(hop)?.read;
      if (read !== undefined) rows.add(records.opRow[read]!);
      order.push(hop.from < records.count ? title(records, hop.from) : "the initial state");
    }
    if (order.length > 0)
      lines.push(`each of these would have to commit before the next, in a cycle: ${order.slice(0, 6).join(", ")}`);
    return this.#refute(decidable, lines, [...rows]);
  }

  #refute({ model, anomaly }: DecidableModel, lines: readonly string[], rows: readonly number[]): Outcome {
    const { records } = this.#input.index;
    const shown = [...new Set(rows)].slice(0, 32);
    addFinding(
      this.findings,
      anomaly,
      (): Finding => ({
        sentence: `${lines.join("; ")}. So ${model} does not hold.`,
        transactions: shown,
        details: { model, txns: shown.map((row) => eventIndex(records, row)) },
      }),
    );
    return "refuted";
  }
}

function requireValidOrder(problem: SerialProblem, question: SerialQuestion, moments: readonly number[]): void {
  const fault = findOrderError(problem, question, moments);
  if (fault !== undefined)
    throw new Error(`the search returned an order that is not one: ${fault}; a bug of this checker`);
}

const LINES_MAX = 6;

function describeForcedCycle(
  records: TransactionRecords,
  { transactions }: SerialProblem,
  pairs: readonly ForcedPair[],
): { lines: readonly string[]; rows: readonly number[] } {
  const rowOf = (number: number): number => transactions[number]!.row;
  const name = (number: number): string =>
    rowOf(number) < 0 ? "a writer that precedes the history" : title(records, rowOf(number));
  const rows: number[] = [];
  const lines: string[] = [];
  for (const { from, to, reason } of pairs) {
    rows.push(rowOf(from >> 1), rowOf(to >> 1));
    if ("reader" in reason) rows.push(rowOf(reason.reader), rowOf(reason.other));
    if (reason.kind !== "own" && lines.length < LINES_MAX) {
      lines.push(`${name(from >> 1)} precedes ${name(to >> 1)}: ${why(records, reason, name)}`);
    }
  }
  return { lines: [...lines, "this is a cycle"], rows: rows.filter((row) => row >= 0) };
}

function why(records: TransactionRecords, reason: ForcedPair["reason"], name: (number: number) => string): string {
  const key = "key" in reason ? JSON.stringify(records.keys[reason.key]) : "";
  switch (reason.kind) {
    case "own":
      return "it starts before it commits";
    case "session":
      return "the same process ran it first";
    case "realtime":
      return "it had completed when the other was invoked";
    case "promise":
      return "the version order of a key requires it";
    case "read":
      return `the latter read key ${key} from it`;
    case "initial":
      return `it read the initial value of key ${key}`;
    case "write":
      return `both wrote key ${key}, and the opposite order is impossible`;
    case "overwritten":
      return `${name(reason.reader)} read key ${key} from the latter, and comes after the former, which wrote it too`;
    case "unseen":
      return `it read key ${key} from ${name(reason.other)}, and the latter overwrote that value`;
  }
}
