/**
 * Executes sequences of steps without faults, and caches the results in a tree, so that a common prefix is executed
 * once.
 */
import { changeOf } from "../../../checkers/states/change.ts";
import { Session } from "../../flows/session.ts";
import { POINT_US_MAX } from "../bench.ts";
import { hasSucceeded } from "../execution.ts";
import { type Lab, type Snapshots, stateOf } from "../lab.ts";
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
  readonly #lab: Lab;
  readonly #origins: readonly Profile[];
  readonly #root: Node;
  #costMax = 0;
  #since: Pick<Point, "boots" | "madeUs">;

  constructor(lab: Lab, initial: Snapshots, origins: readonly Profile[]) {
    this.#lab = lab;
    this.#origins = origins;
    this.#root = { snapshots: initial, next: new Map() };
    this.#since = { boots: lab.boots, madeUs: lab.nowUs };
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
    const lab = this.#lab;
    if (this.#cost > this.#costMax || lab.isOverdue()) throw new BudgetError();
    if (lab.boots !== this.#since.boots || lab.nowUs - this.#since.madeUs > POINT_US_MAX) {
      this.#root.next.clear();
      this.#since = { boots: lab.boots, madeUs: lab.nowUs };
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
    return this.#lab.requests + BOOT_COST * this.#lab.boots;
  }

  async #send(move: Move, point: Point, mustBoot = false): Promise<Node & { readonly profile: Profile }> {
    const lab = this.#lab;
    await lab.restore(point.snapshots, mustBoot || (await lab.needsBoot(point.snapshots)));
    const { boots, tap } = lab;
    const { isLate } = this.#origins[move.origin]!;
    tap.begin();
    const sent = lab.send(move, point.session);
    const { status } = await lab.responseOf(sent);
    await lab.untilQuiet();
    if (isLate) await lab.sleep(lab.settleUs);
    const { messages } = tap;
    if (!(await lab.untilClosed())) await lab.kill(lab.programs);
    await lab.untilUp();
    if (status === TOO_MANY_REQUESTS && !lab.hasStoredLimit) {
      if (!mustBoot) return this.#send(move, point, true);
      lab.hasStoredLimit = true;
    }
    const snapshots = sent.request === null ? point.snapshots : await lab.read();
    const change = changeOf(stateOf(point.snapshots), stateOf(snapshots));
    const facts = { works: hasSucceeded(sent), isLate, isHarmful: lab.boots > boots };
    return { snapshots, next: new Map(), profile: { point, sent, status, change, messages, requested: [], ...facts } };
  }
}
