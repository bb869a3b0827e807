/**
 * Executes sequences of steps without faults, and caches the results in a tree, so that a common prefix is executed
 * once.
 */
import { changeOf } from "../../../checkers/states/change.ts";
import { Session } from "../../flows/session.ts";
import { POINT_US_MAX } from "../executor.ts";
import { hasSucceeded } from "../execution.ts";
import { type Harness, type Snapshots, stateOf } from "../harness.ts";
import { NUMBER, type Point, type Profile, TOO_MANY_REQUESTS } from "../profile.ts";
import { codePathOf } from "./behaviour.ts";
import { formOf, type Move } from "./moves.ts";

/** A node of the tree: the data after a step, and the results of the steps that were sent from that state. */
type Node = { readonly snapshots: Snapshots; readonly next: Map<string, Node & { readonly profile: Profile }> };

export class BudgetError extends Error {}

/** The cost of a restart in the search's budget. A restart takes about as long as this many requests. */
const BOOT_COST = 20;

export class Tree {
  /** For each route and code path, the first sequence of steps in which that path succeeded and changed data. */
  readonly paths: Map<string, { readonly path: string; readonly steps: readonly Move[]; readonly a: Move }> = new Map();
  readonly #harness: Harness;
  readonly #origins: readonly Profile[];
  readonly #root: Node;
  #costMax = 0;
  #since: Pick<Point, "boots" | "madeUs">;

  constructor(harness: Harness, initial: Snapshots, origins: readonly Profile[]) {
    this.#harness = harness;
    this.#origins = origins;
    this.#root = { snapshots: initial, next: new Map() };
    this.#since = { boots: harness.boots, madeUs: harness.nowUs };
  }

  /**
   * Starts a new budget of `requestsMax` requests. All requests and restarts from now on count against it, including
   * races.
   */
  allow(requestsMax: number): void {
    this.#costMax = this.#cost + requestsMax;
  }

  /**
   * Executes a sequence of steps, or takes it from the cache, and returns one profile for each step. Throws BudgetError
   * once the budget is spent.
   */
  async walk(moves: readonly Move[]): Promise<Profile[]> {
    const harness = this.#harness;
    if (this.#cost > this.#costMax || harness.isOverdue()) throw new BudgetError();
    if (harness.boots !== this.#since.boots || harness.nowUs - this.#since.madeUs > POINT_US_MAX) {
      this.#root.next.clear();
      this.#since = { boots: harness.boots, madeUs: harness.nowUs };
    }
    const profiles: Profile[] = [];
    let node = this.#root;
    let session = new Session(NUMBER);
    for (const move of moves) {
      const point = { snapshots: node.snapshots, session, ...this.#since };
      const key = formOf(move);
      if (!node.next.has(key)) node.next.set(key, await this.#send(move, point));
      const next = node.next.get(key)!;
      profiles.push({ ...next.profile, point });
      [node, session] = [next, session.after(move, next.profile.sent.response!)];
    }
    const a = moves.at(-1)!;
    const last = profiles.at(-1)!;
    const path = codePathOf(last);
    if (last.works && last.change.changed.length > 0 && !this.paths.has(a.route + path))
      this.paths.set(a.route + path, { path, steps: moves.slice(0, -1), a: { ...a } });
    return profiles;
  }

  /** Returns the profiles of request A alone, A after B, B alone, and B after A, all following `steps`. */
  async orders(steps: readonly Move[], a: Move, b: Move): Promise<Profile[]> {
    const all: Profile[] = [];
    for (const order of [[a], [b, a], [b], [a, b]]) all.push(await this.last(...steps, ...order));
    return all;
  }

  async last(...moves: readonly Move[]): Promise<Profile> {
    return (await this.walk(moves)).at(-1)!;
  }

  get #cost(): number {
    return this.#harness.requests + BOOT_COST * this.#harness.boots;
  }

  async #send(move: Move, point: Point, mustBoot = false): Promise<Node & { readonly profile: Profile }> {
    const harness = this.#harness;
    await harness.restore(point.snapshots, mustBoot || (await harness.needsBoot(point.snapshots)));
    const { boots, tap } = harness;
    const { isLate } = this.#origins[move.origin]!;
    tap.begin();
    const sent = harness.send(move, point.session);
    const { status } = await harness.responseOf(sent);
    await harness.untilQuiet();
    if (isLate) await harness.sleep(harness.settleUs);
    const { messages } = tap;
    if (!(await harness.untilClosed())) await harness.kill(harness.programs);
    await harness.untilUp();
    if (status === TOO_MANY_REQUESTS && !harness.hasStoredLimit) {
      if (!mustBoot) return this.#send(move, point, true);
      harness.hasStoredLimit = true;
    }
    const snapshots = sent.request === null ? point.snapshots : await harness.read();
    const change = changeOf(stateOf(point.snapshots), stateOf(snapshots));
    const facts = { works: hasSucceeded(sent), isLate, crashesOrLeaks: harness.boots > boots };
    return { snapshots, next: new Map(), profile: { point, sent, status, change, messages, requested: [], ...facts } };
  }
}
