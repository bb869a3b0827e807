/**
 * Determines which earlier steps the request under test (A) depends on, and copies or swaps the objects and accounts
 * that those steps create.
 */
import { isSetup, namesOf, referencesOf } from "../../flows/flow.ts";
import { cookiesOf } from "../../flows/session.ts";
import { isFiles, uses } from "../footprints.ts";
import type { Profile } from "../profile.ts";
import { formOf, type Move, nameOf, renamed, type Renaming, renewed, wordsIn } from "./moves.ts";

export class Lineage {
  readonly steps: readonly Move[];
  readonly a: Move;
  readonly profiles: readonly Profile[];
  /** The steps that request A depends on or whose data it uses, except those about other objects of the same kind. */
  readonly relevant: readonly Move[];
  /** For each account, its sign-up step followed by the steps that give it credentials. */
  readonly accounts: readonly (readonly Move[])[];
  readonly #ancestors: Map<Move, ReadonlySet<Move>> = new Map();

  /** `steps` are the steps sent before request `a`. `flow` and `profiles` are indexed by a step's `origin`. */
  constructor(steps: readonly Move[], a: Move, flow: readonly Move[], profiles: readonly Profile[]) {
    this.steps = steps;
    this.a = a;
    this.profiles = profiles;
    const inHeaders = flow.flatMap(({ headers = {} }) => referencesOf({ request: "", headers }));
    const givers = steps.filter((each) => inHeaders.includes(each.name) || this.#setsCookie(each));
    const entries = givers.flatMap((each) => [...this.ancestorsOf(each)]);
    const all = steps.filter((each) => entries.some((entry) => areAlike(entry, each)));
    const roots = all.filter((each) => this.ancestorsOf(each).size === 1);
    this.accounts = roots.map((root) => all.filter((each) => this.ancestorsOf(each).has(root)));
    const own = [...this.ancestorsOf(a)].filter((each) => each !== a && !all.includes(each));
    const isForeign = (move: Move): boolean => !own.includes(move) && own.some((each) => areAlike(each, move));
    const feeds = (move: Move): boolean =>
      !all.includes(move) &&
      ![...this.ancestorsOf(move)].some(isForeign) &&
      profiles[move.origin]!.change.changed.some(({ collection }) =>
        profiles[a.origin]!.messages.some(
          (each) => each.statement.isUnknown || isFiles(collection) || uses(each, collection),
        ),
      );
    const needed = new Set([a, ...steps.filter(feeds)].flatMap((each) => [...this.ancestorsOf(each)]));
    this.relevant = steps.filter((each) => needed.has(each));
  }

  /**
   * Returns variants of `move` in which one of request A's objects or accounts is replaced by another of the same kind.
   * The sender stays the same.
   */
  exchanged(move: Move): Move[] {
    return this.steps
      .filter((each) => this.ancestorsOf(this.a).has(each))
      .flatMap((each) =>
        this.steps.filter((twin) => twin !== each && areAlike(each, twin)).map((twin) => exchanging([[each, twin]])),
      )
      .map((renaming) => ({ ...renamed(move, renaming), headers: move.headers ?? {} }))
      .filter((each) => formOf(each) !== formOf(move));
  }

  /** The relevant steps that create an object to which a later step refers, latest first. Accounts are excluded. */
  get objects(): Move[] {
    const isNamed = (move: Move): boolean =>
      [...this.relevant, this.a].some((each) => each !== move && this.ancestorsOf(each).has(move));
    return this.relevant
      .filter((each) => this.profiles[each.origin]!.change.changed.length > 0 && !isSetup(each))
      .filter((each) => !this.accounts.flat().includes(each) && isNamed(each))
      .reverse();
  }

  /**
   * Returns the step itself and all earlier steps that it depends on, through references, shared identifiers or
   * cookies.
   */
  ancestorsOf(move: Move): ReadonlySet<Move> {
    if (!this.#ancestors.has(move)) {
      const earlier = this.#before(move);
      const names = referencesOf(move);
      const parents = [
        ...earlier.filter((each) => names.includes(each.name) || (each.as === move.as && this.#setsCookie(each))),
        ...wordsIn(move).flatMap((word) => earlier.find((each) => wordsIn(each).includes(word)) ?? []),
      ];
      this.#ancestors.set(move, new Set([move, ...parents.flatMap((each) => [...this.ancestorsOf(each)])]));
    }
    return this.#ancestors.get(move)!;
  }

  /** Returns the identifiers in a step, such as `$id` values, that no earlier step contains. */
  ownWords(move: Move): string[] {
    const known = this.#before(move).flatMap(wordsIn);
    return wordsIn(move).filter((word) => !known.includes(word));
  }

  /**
   * Returns copies of the `roots` steps with new values, and of the steps that depend on them except for `shared`. The
   * last element is the copy of request A.
   */
  forked(roots: readonly Move[], shared: readonly Move[], tag: string): Move[] {
    const entries = this.accounts.flat();
    const kept = shared.flatMap((each) => [...this.ancestorsOf(each)]).filter((each) => !entries.includes(each));
    const copied = this.relevant.filter(
      (each) => !kept.includes(each) && roots.some((root) => this.ancestorsOf(each).has(root)),
    );
    const renaming = new Map<string, string>();
    return [...copied, this.a].map((move) => {
      const words =
        roots.includes(move) && !entries.includes(move)
          ? wordsIn(move).filter((word) => !entries.flatMap(wordsIn).includes(word))
          : this.ownWords(move);
      for (const word of words) renaming.set(word, tag + word);
      const copy = renewed(renamed(move, renaming), tag);
      renaming.set(nameOf(move), nameOf(copy));
      const hasNewSender = roots.some((root) => entries.includes(root) && root.as === move.as);
      return hasNewSender ? { ...copy, as: `${move.as ?? "account"}-${tag}` } : copy;
    });
  }

  /**
   * Returns the request as sent by each other account, in two forms: with the two accounts also swapped in its path and
   * body, and with those unchanged.
   */
  mirrored(move: Move): Move[] {
    const credentials = this.ancestorsOf({ ...move, request: "", body: null });
    const own = this.accounts.find(([root]) => credentials.has(root!));
    if (own === undefined) return [];
    return this.accounts
      .filter((other) => other !== own)
      .flatMap((other) => {
        const pairs = own.flatMap((each) =>
          other.filter((twin) => areAlike(each, twin)).map((twin) => [each, twin] as const),
        );
        const mirror = { ...renamed(move, exchanging(pairs)), as: other[0]!.as ?? "" };
        return [mirror, { ...move, as: mirror.as, headers: mirror.headers ?? {} }];
      });
  }

  #before(move: Move): readonly Move[] {
    return this.steps.includes(move) ? this.steps.slice(0, this.steps.indexOf(move)) : this.steps;
  }

  #setsCookie({ origin }: Move): boolean {
    // Count only cookies that the request did not send, since a rolling session sets its cookie again in every
    // response.
    const { request } = this.profiles[origin]!.sent;
    return newCookiesOf(this.profiles[origin]!).some((value) => !request!.headers["cookie"]?.includes(value));
  }
}

export function newCookiesOf({ sent: { response } }: Profile): string[] {
  return response!.status === null ? [] : Object.values(cookiesOf(response!));
}

export function areAlike(one: Move, other: Move): boolean {
  return one.route === other.route && namesOf(one).join() === namesOf(other).join();
}

/** Returns the renaming that swaps the names and identifiers of the two steps in each pair. */
export function exchanging(pairs: readonly (readonly [Move, Move])[]): Renaming {
  const renaming = new Map<string, string>();
  for (const pair of pairs) {
    const [left, right] = pair.map((each) => [nameOf(each), ...wordsIn(each)]) as [string[], string[]];
    for (const [i, word] of left.slice(0, right.length).entries()) renaming.set(word, right[i]!).set(right[i]!, word);
  }
  return renaming;
}
