/**
 * The second stage of the state search. It races each code path of the route under test, from the first state in which
 * that path was seen.
 */
import { namesOf } from "../../flows/flow.ts";
import type { Profile } from "../profile.ts";
import { behaviourOf, checksOf, codePathOf, overwrittenBy } from "./behaviour.ts";
import { areAlike, type Lineage } from "./lineage.ts";
import { fieldsOf, formOf, type Move, otherValuesOf, renewed, withFields, withListsReversed } from "./moves.ts";
import { acts, type Position } from "./positions.ts";
import { choicesOf, forksOf, neighboursOf, othersOf, type Rival, variantsOf } from "./rivals.ts";
import type { Tree } from "./tree.ts";

type Stage = {
  readonly tree: Tree;
  readonly flow: readonly Move[];
  readonly lineageOf: (position: Position) => Lineage;
  readonly isRacing: (a: Move, b: Move) => boolean;
  readonly isNew: (facts: readonly unknown[]) => boolean;
  readonly race: (position: Position, b: Move) => Promise<void>;
};

/** The kinds of competing requests that are raced even if their serial orders show no conflict. */
const ALWAYS = ["again", "choice", "reversed"];

export async function racePaths(stage: Stage, start: Position): Promise<void> {
  const { tree, flow, lineageOf } = stage;
  const { steps, a } = start;
  const lineage = lineageOf(start);
  const probeAll = async (position: Position, rivals: readonly Rival[]): Promise<void> => {
    for (const rival of rivals) await probe(stage, position, rival);
  };
  const known = new Set([codePathOf(await tree.last(...steps, a))]);
  const later: Position[] = [];
  const raceNewPaths = async (): Promise<void> => {
    for (const { path, ...position } of tree.paths.values()) {
      if (!areAlike(position.a, a) || known.has(path)) continue;
      known.add(path);
      later.push(position);
      await probeAll(position, closestOf(lineageOf(position)));
    }
  };
  const closest = closestOf(lineage);
  const others = othersOf(lineage, flow);
  const choices = closest.filter(({ kind }) => kind === "choice");
  await probeAll(start, choices);
  for (const { moves } of closest) await tree.last(...steps, a, ...moves);
  await raceNewPaths();
  const overlaps = stage.isRacing(a, a) ? [] : await overlapsOf(tree, lineage);
  await probeAll(start, overlaps);
  // Handle all sibling objects but one beforehand, so that request A's object and that sibling are the last two that
  // remain.
  for (const siblings of siblingsOf(lineage, flow, closest[1]!.moves[0]!).filter(({ length }) => length > 0)) {
    const position = { steps: [...steps, ...siblings.slice(1).flat()], a };
    const moves = siblings[0]!;
    const rivals = [
      moves,
      ...choicesOf(moves.at(-1)!, lineage.profiles).map((b) => moves.with(-1, b)),
      ...others.flatMap((other) => siblingsOf(lineage, flow, other.moves[0]!).flatMap((all) => all.slice(0, 1))),
    ];
    for (const each of rivals) await probe(stage, position, { kind: "sibling", moves: each });
  }
  // Look for new code paths after another route has run, since that may undo request A or close what A has opened.
  const sequels = new Map<string, Rival>();
  for (const each of overlaps.filter(({ moves }) => moves.length === 1).reverse())
    sequels.set(codePathOf(await tree.last(...steps, a, ...each.moves)), each);
  for (const other of others.flatMap(({ moves }) => moves))
    for (const between of [[other], [...flow.slice(a.origin + 1, other.origin), other]]) {
      if (!(await acts(tree, start, a, ...between))) continue;
      for (const { moves } of [...closest, ...sequels.values()]) await tree.last(...steps, a, ...between, ...moves);
      break;
    }
  await raceNewPaths();
  for (const position of later.toReversed())
    if (!stage.isRacing(a, a)) await probeAll(position, await overlapsOf(tree, lineageOf(position)));
  for (const position of later) {
    const there = lineageOf(position);
    await probeAll(position, [...variantsOf(there, flow), ...othersOf(there, flow)]);
    await raceNewPaths();
  }
}

/**
 * Returns facts that are equal for pairs of requests that race in the same way. `all` has the profiles of A alone, A
 * after B, B alone and B after A.
 */
export function pairingOf(a: Move, b: Move, all: readonly Profile[]): unknown[] {
  const paths = all.map(codePathOf);
  const sides = [a, b].map((move, i) => JSON.stringify([namesOf(move), paths.slice(2 * i, 2 * i + 2)]));
  return [
    sides.sort((x, y) => (x < y ? -1 : 1)),
    formOf(a) === formOf(b),
    a.request === b.request,
    (a.as ?? "") === (b.as ?? ""),
  ];
}

async function probe(stage: Stage, from: Position, { kind, moves, a = from.a }: Rival): Promise<void> {
  const { tree } = stage;
  const steps = [...from.steps, ...moves.slice(0, -1)];
  const b = moves.at(-1)!;
  if (stage.isRacing(a, b) || !(await acts(tree, { steps, a }, a))) return;
  const actsAlone = await acts(tree, { steps, a }, b);
  // Also race a B that has an effect only after A, since the next state transition may arrive before A has ended.
  if (!actsAlone && !(kind === "choice" && (await acts(tree, { steps, a }, a, b)))) return;
  const all = await tree.orders(steps, a, b);
  const differences = [codePathOf, behaviourOf, overwrittenBy, checksOf].map((summary) =>
    [0, 2].some((i) => summary(all[i]!) !== summary(all[i + 1]!)),
  );
  if (!ALWAYS.includes(kind) && !differences.includes(true)) return;
  if (!stage.isNew([...pairingOf(a, b, all), ...(kind === "reversed" ? [kind] : [])])) return;
  await stage.race({ steps, a }, b);
  const isSymmetric = areAlike(a, b) && [0, 1].every((i) => codePathOf(all[i]!) === codePathOf(all[i + 2]!));
  if (actsAlone && !isSymmetric) await stage.race({ steps, a: b }, a);
}

/**
 * Returns the competing requests most like request A: A unchanged, A with new identifiers, and each with other enum
 * values.
 */
function closestOf(lineage: Lineage): Rival[] {
  const { a, profiles } = lineage;
  const both = [{ ...a }, renewed(a, "y", lineage.ownWords(a))];
  return [
    ...both.map((b) => ({ kind: "again", moves: [b] })),
    ...both.flatMap((each) => choicesOf(each, profiles)).map((b) => ({ kind: "choice", moves: [b] })),
  ];
}

/**
 * Returns competing requests that share only some of request A's values, such as a new tag that both have to find or
 * create.
 */
async function overlapsOf(tree: Tree, lineage: Lineage): Promise<Rival[]> {
  const a = renewed(lineage.a, "x");
  const free: ReturnType<typeof otherValuesOf> = [];
  for (const field of otherValuesOf(a)) if (await acts(tree, lineage, withFields(a, [field]))) free.push(field);
  const agreeing = free.map((_, i) => withFields(a, free.toSpliced(i, 1)));
  const differing = free.map((field) => withFields(a, [field]));
  const unlisted = free.filter(({ path }) => !path.some((key) => /^\d+$/.test(key)));
  const reversed = [withFields(a, unlisted), ...lineage.mirrored(a)].flatMap(withListsReversed);
  const elsewhere = [a, ...agreeing].flatMap((b) => [...lineage.mirrored(b), ...lineage.exchanged(b)]);
  const kept = fieldsOf(a).filter(({ path }) => free.some((each) => each.path.join() === path.join()));
  const forks = forksOf(lineage).map((series) => series(1).moves);
  return [
    ...[...agreeing, ...differing].map((b) => ({ kind: "shared", moves: [b] })),
    ...reversed.map((b) => ({ kind: "reversed", moves: [b] })),
    ...elsewhere.map((b) => ({ kind: "shared", moves: [b] })),
    ...(free.length === 0 ? [] : forks).map((moves) => ({
      kind: "shared",
      moves: moves.with(-1, withFields(moves.at(-1)!, kept)),
    })),
  ];
}

/**
 * For each group of sibling objects to which the request's object belongs, returns the step sequences that send the
 * request for each other member.
 */
function siblingsOf(lineage: Lineage, flow: readonly Move[], move: Move): Move[][][] {
  return [...neighboursOf(move, lineage.profiles, flow), lineage.exchanged(move).map((each) => [each])];
}
