/**
 * Searches for states in which the request under test (A) conflicts with another request: each has an effect alone, and
 * one acts differently after the other. Every state is reached by sending requests. The search only proposes pairs, and
 * races.ts checks them (docs/services/episodes.md).
 *
 * A request is repeated up to 11 times until its behaviour changes, or up to 101 times if it reads its own effects.
 */
import { type Flow, isWriteStep, namesOf, referencesOf, routeOfStep } from "../../flows/flow.ts";
import type { Context } from "../episode.ts";
import { mayRead } from "../footprints.ts";
import type { Snapshots } from "../harness.ts";
import type { Profile } from "../profile.ts";
import { accumulates, behaviourOf, checksOf, isDivisible, outcomeOf, overwrittenBy } from "./behaviour.ts";
import { areAlike, Lineage, newCookiesOf } from "./lineage.ts";
import { formOf, type Move, numbersOf, renewed } from "./moves.ts";
import { pairingOf, racePaths } from "./paths.ts";
import { acts, editableOf, edited, extremesOf, type Position } from "./positions.ts";
import {
  choicesOf,
  forksOf,
  mistakesOf,
  othersOf,
  type Rival,
  repetitionsOf,
  type Series,
  variantsOf,
} from "./rivals.ts";
import { BudgetError, Tree } from "./tree.ts";

/**
 * A pair of requests to race, as a flow in which request A is at `index` and request B comes next. The steps of the
 * original flow follow, to show which data requests read.
 */
export type Conflict = {
  readonly flow: Flow;
  readonly profiles: readonly Profile[];
  readonly index: number;
  /**
   * True if the state was reached by scaling numbers or repeating requests, and so is likely one request short of a
   * limit.
   */
  readonly isAtLimit: boolean;
};

type Parts = {
  readonly initial: Snapshots;
  readonly flows: readonly Flow[];
  /** Returns true if this pair of routes already has a race finding, which another state would only show again. */
  readonly isRacing: (a: Move, b: Move) => boolean;
  readonly race: (conflict: Conflict) => Promise<void>;
};

/**
 * The request budget of each search stage, including its races. The write routes share `total`, and each gets between
 * `min` and `max`, or `exhaustive` with that flag.
 */
const REQUESTS = { total: 2_000, min: 100, max: 500, exhaustive: 5_000 };
const REPEATS = { few: 11, many: 101 };
/** Maximum number of behaviour changes to follow in one series of repetitions, since a toggle changes forever. */
const TURNS_MAX = 3;

export async function searchStates(context: Context, parts: Parts): Promise<void> {
  const { executor, isExhaustive, onGap } = context;
  const route = namesOf(executor.step).join(", ");
  if (executor.alwaysBoots)
    return onGap({ subject: route, kind: "limit", reason: "other states, since it depends on the program's memory" });
  const routes = new Set(parts.flows.flatMap(({ steps }) => steps.filter(isWriteStep).flatMap(namesOf)));
  const share = Math.min(REQUESTS.max, Math.max(REQUESTS.min, Math.floor(REQUESTS.total / routes.size)));
  const requestsMax = isExhaustive ? REQUESTS.exhaustive : share;
  const tree = new Tree(executor.harness, parts.initial, executor.profiles);
  const search = new Search(context, parts, tree);
  for (const stage of [() => search.raceConflicts(), () => search.racePaths()])
    try {
      tree.allow(requestsMax);
      await stage();
    } catch (error) {
      if (!(error instanceof BudgetError)) throw error;
      if (executor.harness.isOverdue()) break;
      onGap({
        subject: route,
        kind: "limit",
        reason: `the states beyond a search of ${requestsMax} requests${isExhaustive ? "" : " (use --exhaustive)"}`,
      });
    }
  executor.harness.hasStoredLimit = false;
}

class Search {
  readonly #context: Context;
  readonly #parts: Parts;
  readonly #tree: Tree;
  readonly #flow: readonly Move[];
  readonly #start: Position;
  /** Keys of the request pairs that were already probed, and of the kinds of conflict that were already seen. */
  readonly #seen: Set<string> = new Set();
  /**
   * Races with low priority: of pairs that merely write the same rows, or that conflict in the same way as an earlier
   * pair.
   */
  readonly #deferred: (() => Promise<void>)[] = [];
  /**
   * The series of repetitions in which the request's reads reflect its own accumulated writes, so that it may reach a
   * limit.
   */
  readonly #growing: [Position, Series][] = [];
  #hasFoundLimit = false;

  constructor(context: Context, parts: Parts, tree: Tree) {
    const { flow, step, profiles } = context.executor;
    this.#context = context;
    this.#parts = parts;
    this.#tree = tree;
    this.#flow = flow.steps.map((each, origin) => ({ name: `--${origin}`, ...each, route: routeOfStep(each), origin }));
    const index = flow.steps.indexOf(step);
    const names = flow.steps.flatMap(referencesOf);
    const matters = (move: Move, profile = profiles[move.origin]!): boolean =>
      !profile.crashesOrLeaks &&
      (isWriteStep(move) ||
        names.includes(move.name) ||
        profile.change.changed.length + newCookiesOf(profile).length > 0);
    this.#start = { steps: this.#flow.slice(0, index).filter((each) => matters(each)), a: this.#flow[index]! };
  }

  /**
   * The first stage of the search: finds and races conflicting pairs. The likeliest come first, since the budget may
   * end it.
   */
  async raceConflicts(): Promise<void> {
    const { profile, route } = this.#context.executor;
    const start = await this.#shortened(this.#start);
    const lineage = this.#lineageOf(start);
    for (const a of [start.a, ...mistakesOf(lineage)])
      await this.#repeatAll({ ...start, a, isMistake: true }, (each) => repetitionsOf(each).slice(0, 1));
    if (!isDivisible(profile)) return;
    const repetitions = firstOf(repetitionsOf);
    const forks = firstOf(forksOf);
    const variants = (each: Lineage): Rival[] => variantsOf(each, this.#flow);
    const others = (each: Lineage): Rival[] => othersOf(each, this.#flow);
    await this.#probeAll([start], repetitions);
    const scaled: Position[] = [];
    for (const move of editableOf(lineage))
      for (const field of numbersOf(move)) {
        scaled.push(...(await extremesOf(this.#tree, start, move, field)));
        await this.#probeAll(scaled, (each) => repetitions(each).slice(0, 2));
      }
    await this.#repeatAll(start, repetitionsOf);
    const limits = scaled.filter(({ isAtLimit }) => isAtLimit);
    const chosen = this.#choicesAt(start);
    // Also try another object of the same kind, which the flow may have prepared better than the one that request A
    // uses.
    const moved = this.#lineageOf(this.#start)
      .exchanged(start.a)
      .slice(0, 1)
      .flatMap((a) => this.#choicesAt({ steps: this.#start.steps, a }));
    await this.#probeAll([this.#start, ...limits, ...chosen, ...moved], variants);
    await this.#probeAll([...limits, start], forks);
    await this.#probeAll([this.#start], others);
    // Add one more of each object that request A uses without naming it, since A may take it from a pool.
    const supplied = editableOf(lineage)
      .filter((move) => !lineage.ancestorsOf(start.a).has(move))
      .map((move) => ({ a: start.a, steps: [...start.steps, renewed(move, "zz", lineage.ownWords(move))] }));
    await this.#probeAll([...chosen, ...supplied], repetitions);
    await this.#repeatAll(start, forksOf);
    for (const race of this.#deferred.splice(0)) await race();
    for (const rivals of [others, forks, variants]) await this.#probeAll([...chosen, ...scaled], rivals);
    for (const position of [...limits, ...chosen])
      if (!this.#hasFoundLimit) await this.#repeatAll(position, repetitionsOf);
    for (const race of this.#deferred.splice(0)) await race();
    for (const [position, series] of this.#hasFoundLimit ? [] : this.#growing.slice(0, 1))
      if (await this.#repeat(position, series, REPEATS.many))
        this.#context.onGap({
          subject: route,
          kind: "limit",
          reason: `the states after more than ${REPEATS.many} repetitions`,
        });
  }

  racePaths(): Promise<void> {
    const stage = {
      tree: this.#tree,
      flow: this.#flow,
      isRacing: this.#parts.isRacing,
      lineageOf: this.#lineageOf.bind(this),
      isNew: this.#isNew.bind(this),
      race: this.#raceFrom.bind(this),
    };
    return racePaths(stage, this.#start);
  }

  #lineageOf({ steps, a }: Position): Lineage {
    return new Lineage(steps, a, this.#flow, this.#context.executor.profiles);
  }

  /**
   * Removes the earlier steps that do not affect the outcome of request A, since every variation has to send them
   * again.
   */
  async #shortened(position: Position): Promise<Position> {
    const { relevant, accounts } = this.#lineageOf(position);
    const steps = position.steps.filter((each) => relevant.includes(each) || accounts.flat().includes(each));
    const isSame = outcomeOf(await this.#tree.last(...steps, position.a)) === outcomeOf(this.#context.executor.profile);
    return isSame ? { ...position, steps } : position;
  }

  #choicesAt(position: Position): Position[] {
    const lineage = this.#lineageOf(position);
    return editableOf(lineage).flatMap((move) =>
      choicesOf(move, lineage.profiles).map((each) => edited(position, move, each)),
    );
  }

  /**
   * Repeats the request in each series, to find a limit. Once a series has met none, the others of its kind are
   * skipped.
   */
  async #repeatAll(position: Position, seriesOf: (lineage: Lineage) => Series[]): Promise<void> {
    if (!(await acts(this.#tree, position, position.a))) return;
    const alone = await this.#tree.last(...position.steps, position.a);
    if (!accumulates(alone) || !alone.change.changed.some(({ collection }) => mayRead(alone.messages, collection)))
      return;
    const unlimited = new Set<string>();
    for (const series of seriesOf(this.#lineageOf(position))) {
      const { kind, moves } = series(1);
      if (unlimited.has(kind) || !(await this.#repeat(position, series, REPEATS.few))) continue;
      if (moves.length === 1) return;
      unlimited.add(kind);
    }
  }

  /**
   * Sends up to `countMax` requests of a series, and probes the last two for a conflict wherever the behaviour changes.
   * Returns true if all had an effect.
   */
  async #repeat(first: Position, series: Series, countMax: number): Promise<boolean> {
    let position = first;
    for (let count = 1, turns = 0; count <= countMax; count++) {
      const { steps, a } = position;
      const rival = series(count);
      if (this.#parts.isRacing(a, a)) return false;
      const before = await this.#tree.last(...steps, a);
      const after = await this.#tree.last(...steps, a, ...rival.moves);
      const hasTurned = behaviourOf(before) !== behaviourOf(after);
      if (hasTurned || count <= 2) await this.#probe(position, rival);
      if (!(await acts(this.#tree, position, a, ...rival.moves)) || (hasTurned && ++turns > TURNS_MAX)) return false;
      if (count === countMax && rival.moves.length === 1 && checksOf(before) !== checksOf(after))
        this.#growing.push([first, series]);
      position = {
        ...first,
        steps: [...steps, a, ...rival.moves.slice(0, -1)],
        a: rival.moves.at(-1)!,
        isAtLimit: true,
      };
    }
    return true;
  }

  async #probeAll(positions: readonly Position[], rivalsOf: (lineage: Lineage) => Rival[]): Promise<void> {
    for (const position of positions)
      for (const rival of rivalsOf(this.#lineageOf(position))) await this.#probe(position, rival);
  }

  /** Executes both serial orders of a pair of requests, and races the pair if it conflicts in a new way. */
  async #probe(from: Position, { kind, moves, a = from.a }: Rival): Promise<void> {
    const steps = [...from.steps, ...moves.slice(0, -1)];
    const b = moves.at(-1)!;
    const position = { ...from, steps, a };
    if (this.#parts.isRacing(a, b) || !this.#isNew([...steps, a, b].map(formOf))) return;
    if (!(await acts(this.#tree, from, a))) return;
    if (!(await acts(this.#tree, position, b)) || !(await acts(this.#tree, position, a))) return;
    const all = await this.#tree.orders(steps, a, b);
    const differs = (summary: (profile: Profile) => string): boolean =>
      [0, 2].some((i) => summary(all[i]!) !== summary(all[i + 1]!));
    const outcomes = all.map(outcomeOf);
    const isGuarded = differs(outcomeOf);
    if (!differs(behaviourOf) && !differs(overwrittenBy)) return;
    if (!this.#isNew([kind, formOf(a) === formOf(b), namesOf(b), outcomes, differs(behaviourOf)])) return;
    this.#hasFoundLimit ||= from.isAtLimit === true && all.some(({ works }) => !works);
    // The planned episodes have already raced request A with each unmodified step of the flow.
    const isPlanned =
      from.a === this.#start.a &&
      !from.isMistake &&
      from.steps.every((each) => this.#start.steps.includes(each)) &&
      moves.length === 1 &&
      a === from.a &&
      this.#flow.some((each) => formOf(each) === formOf(b));
    const isSymmetric = areAlike(a, b) && outcomes[0] === outcomes[2] && outcomes[1] === outcomes[3];
    const race = async (): Promise<void> => {
      if (!isPlanned) await this.#raceFrom(position, b);
      if (!isSymmetric && (isGuarded || !isPlanned)) await this.#raceFrom({ ...position, a: b }, a);
      this.#isNew(pairingOf(a, b, all));
    };
    // `isPlanned` is part of the key below, because a safe pair from the flow itself says little about another pair
    // with the same outcomes.
    const isUrgent = isGuarded || from.isMistake || (from.isAtLimit && differs(behaviourOf));
    if (isUrgent && this.#isNew([namesOf(b), outcomes, isPlanned, moves.length > 1, a.as === b.as])) await race();
    else if (isUrgent) this.#deferred.unshift(race);
    else this.#deferred.push(race);
  }

  async #raceFrom({ steps, a, isAtLimit = false }: Position, b: Move): Promise<void> {
    if (this.#parts.isRacing(a, b)) return;
    const { executor } = this.#context;
    const own = [...(await this.#tree.walk([...steps, a])), await this.#tree.last(...steps, b)];
    if (!isDivisible(own[steps.length]!)) return;
    const moves = [...steps, a, b].map((move, i) => ({ ...move, status: own[i]!.status ?? 500 }));
    if (formOf(a) === formOf(b)) moves[steps.length + 1] = moves[steps.length]!;
    const flow = { name: executor.flow.name, steps: [...moves, ...executor.flow.steps] };
    await this.#parts.race({ flow, profiles: [...own, ...executor.profiles], index: steps.length, isAtLimit });
  }

  #isNew(facts: readonly unknown[]): boolean {
    const { size } = this.#seen;
    return this.#seen.add(JSON.stringify(facts)).size > size;
  }
}

function firstOf(seriesOf: (lineage: Lineage) => Series[]): (lineage: Lineage) => Rival[] {
  return (lineage) => seriesOf(lineage).map((series) => series(1));
}
