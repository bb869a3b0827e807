/**
 * Anti-entropy: a node offers each neighbour exactly the keys that changed since their last complete exchange, on
 * time, and asks for exactly what it lacks. It forgets an exchange only if the peer restarted or stayed unreachable.
 */
import type { KvKnown } from "../record.ts";
import type { EntropyWire, Names, Numbers } from "./boundary.ts";
import type { Duties } from "./duties.ts";
import type { Expected, NodeModel, Rules } from "./node.ts";
import { covers, without } from "./values.ts";

export type EntropyLimits = Numbers<
  | "entropyStartUs"
  | "entropyEveryUs"
  | "pageUsMin"
  | "pageUsMax"
  | "pageKeysMax"
  | "pageAgainUs"
  | "pageTriesMax"
  | "passOnUs"
  | "purgeUs"
>;

type Page = Extract<EntropyWire, { readonly type: "page" }>;
type Answer = Extract<EntropyWire, { readonly type: "answer" }>;
type Walk = {
  readonly number: number;
  readonly through: number;
  keys: Names;
  boot: number | null;
  page: number;
  tries: number;
};

type Link = {
  walk: Walk | null;
  /** The next page must not come before this. */
  earliestUs: number;
  /** Whether news came during the walk. The sender of some news is ambiguous. */
  news: "none" | "perhaps" | "certain";
};

export function entropyRules(node: NodeModel, limits: EntropyLimits): void {
  new EntropyRules(node, limits).attach();
}

class EntropyRules {
  readonly #node: NodeModel;
  readonly #limits: EntropyLimits;
  readonly #rules: Rules;
  readonly #pages: Duties;
  readonly #reports: Duties;
  readonly #links: Map<string, Link> = new Map();
  /** The number of the last change of each key; keys from the disk have none. */
  readonly #changes: Map<string, number> = new Map();
  readonly #watermarks: Map<string, { readonly boot: number; readonly through: number }> = new Map();
  readonly #purgeUs: Map<string, number> = new Map();
  /** Peers for which a message and a timer coincided, so that the node's state is unknown. */
  readonly #unknown: Set<string> = new Set();
  #lastChange = 0;

  constructor(node: NodeModel, limits: EntropyLimits) {
    this.#node = node;
    this.#limits = limits;
    this.#rules = node.rules("membership-entropy");
    this.#pages = this.#rules.duties((peer) => `offer its keys to ${peer}`);
    this.#reports = this.#rules.duties((peer) => `note its complete exchange with ${peer}`);
  }

  attach(): void {
    const node = this.#node;
    node.on("opened", ({ layer }) => layer === "entropy" && this.#relink(node.active, []));
    node.on("view", ({ added, dropped }) => node.openedUs.entropy !== undefined && this.#relink(added, dropped));
    node.on("taken", ({ key }) => this.#changes.set(key, ++this.#lastChange));
    node.on("known", (record) => this.#checkKnown(record));
    node.on("news", (senders) => {
      for (const peer of this.#links.keys()) {
        const bringing = senders.filter((sender) => sender !== null && sender !== peer);
        if (bringing.length > 0) this.#hurry(peer, bringing.length === senders.length);
      }
    });
    node.on("reach", ({ before, after }) => {
      if (node.openedUs.entropy === undefined) return;
      for (const peer of without(before, after)) this.#purgeUs.set(peer, node.nowUs + this.#limits.purgeUs);
      for (const peer of without(after, before)) {
        this.#linkOf(peer);
        this.#purgeUs.delete(peer);
      }
    });
    node.onSent("entropy", (message, peer) => message.type === "page" && this.#checkPage(message, peer));
    node.onReceived("entropy", (message, peer) => {
      if (message.type === "entry") return undefined;
      const expected = message.type === "page" ? this.#receivePage(message, peer) : this.#receiveAnswer(message, peer);
      return expected === null ? undefined : (step) => this.#rules.replies(step, expected);
    });
  }

  #relink(added: Names, dropped: Names): void {
    const { entropyStartUs } = this.#limits;
    for (const peer of dropped) {
      this.#links.delete(peer);
      this.#pages.settle(peer);
    }
    for (const peer of added.filter((other) => !this.#unknown.has(other))) {
      const link: Link = { walk: null, earliestUs: 0, news: "none" };
      this.#links.set(peer, link);
      this.#expect(peer, link, entropyStartUs / this.#node.agenda.slack, 2 * entropyStartUs);
    }
  }

  #expect(peer: string, link: Link, minUs: number, maxUs: number): void {
    link.earliestUs = this.#node.nowUs + minUs;
    this.#pages.renew(maxUs, peer);
  }

  /** Applies the timeouts that pass without a message. Returns the link, unless there is none or its state is unknown. */
  #linkOf(peer: string): Link | undefined {
    const hasPassed = (dueUs: number): boolean => {
      if (this.#node.hasFired(dueUs)) return true;
      if (!this.#node.mayHaveFired(dueUs)) return false;
      this.#unknown.add(peer);
      this.#relink([], [peer]);
      return false;
    };
    if (hasPassed(this.#purgeUs.get(peer) ?? Number.POSITIVE_INFINITY)) {
      this.#purgeUs.delete(peer);
      this.#watermarks.delete(peer);
    }
    const link = this.#links.get(peer);
    if (link?.walk?.tries === this.#limits.pageTriesMax && hasPassed(link.earliestUs)) {
      link.walk = null;
      if (link.news === "none") link.earliestUs += this.#limits.entropyEveryUs / this.#node.agenda.slack;
    }
    return this.#links.get(peer);
  }

  #hurry(peer: string, isCertain: boolean): void {
    const link = this.#linkOf(peer);
    if (link === undefined) return;
    if (link.walk !== null) link.news = isCertain || link.news === "certain" ? "certain" : "perhaps";
    else {
      link.earliestUs = Math.min(link.earliestUs, this.#node.nowUs + this.#limits.passOnUs);
      if (isCertain) this.#pages.owe(this.#limits.passOnUs, peer);
    }
  }

  #checkPage(message: Page, peer: string): void {
    const node = this.#node;
    const { pageKeysMax, pageTriesMax, pageAgainUs, entropyEveryUs, passOnUs } = this.#limits;
    const link = this.#linkOf(peer);
    if (!node.active.includes(peer)) this.#rules.fail(`offered its keys to ${peer}, which is no neighbour`);
    if (link === undefined) return;
    if (!node.mayHaveFired(link.earliestUs))
      this.#rules.fail(`offered its keys to ${peer} ${link.earliestUs - node.nowUs} us too early`);
    if (link.walk === null) {
      const mark = this.#watermarks.get(peer);
      const keys = [...node.held.keys()].filter(
        (key) => mark === undefined || (this.#changes.get(key) ?? 0) > mark.through,
      );
      link.walk = {
        number: message.walk,
        through: this.#lastChange,
        keys,
        boot: mark?.boot ?? null,
        page: 0,
        tries: 0,
      };
      link.news = "none";
    }
    const { walk } = link;
    if (node.hasSlack && walk.tries === 0) walk.keys = movedUp(walk.keys, walk.page * pageKeysMax, message);
    const keys = walk.keys
      .slice(walk.page * pageKeysMax, (walk.page + 1) * pageKeysMax)
      .map((key) => ({ key, clock: node.held.get(key) }));
    this.#rules.equal(
      message,
      { boot: node.incarnation, walk: walk.number, page: walk.page, keys },
      `sent ${peer} a wrong page`,
    );
    walk.tries += 1;
    const thenUs = walk.tries < pageTriesMax ? 0 : Math.max(2 * entropyEveryUs, passOnUs);
    this.#expect(peer, link, pageAgainUs, pageAgainUs + thenUs);
  }

  /** The monitor of the map holds the peer to this record, so it must be complete. */
  #checkKnown({ peer, boot, entries }: KvKnown): void {
    if (this.#unknown.has(peer)) return;
    const mark = this.#reports.settle(peer) ? this.#watermarks.get(peer) : undefined;
    const unchanged = [...this.#node.held].filter(([key]) => (this.#changes.get(key) ?? 0) <= (mark?.through ?? 0));
    const expected = { boot: mark?.boot, entries: unchanged.map(([key, clock]) => ({ key, clock })) };
    this.#rules.equal({ boot, entries }, expected, `noted wrongly what ${peer} has`);
  }

  #hasRestarted(peer: string, boot: number): boolean {
    return (this.#watermarks.get(peer)?.boot ?? boot) !== boot && this.#watermarks.delete(peer);
  }

  #receivePage({ boot, walk, page, keys }: Page, peer: string): Expected[] {
    const { held, incarnation } = this.#node;
    this.#linkOf(peer);
    if (this.#hasRestarted(peer, boot)) this.#hurry(peer, true);
    const wanted = keys.filter(({ key, clock }) => !covers(held.get(key), clock)).map(({ key }) => key);
    return [{ to: peer, message: { type: "answer", boot: incarnation, walk, page, wanted } }];
  }

  #receiveAnswer(answer: Answer, peer: string): Expected[] | null {
    const { pageKeysMax, pageUsMin, pageUsMax, entropyEveryUs, passOnUs } = this.#limits;
    const link = this.#linkOf(peer);
    if (this.#unknown.has(peer)) return null;
    const walk = link?.walk;
    if (link === undefined || walk?.number !== answer.walk) return [];
    if (this.#hasRestarted(peer, answer.boot) || (walk.boot ?? answer.boot) !== answer.boot) {
      link.walk = null;
      this.#expect(peer, link, 0, 0);
      return [{ to: peer, message: { type: "page" } }];
    }
    walk.boot = answer.boot;
    if (answer.page !== walk.page) return [];
    const { held } = this.#node;
    if (answer.wanted.length > 0)
      return answer.wanted
        .filter((key) => held.has(key))
        .map((key) => ({ to: peer, message: { type: "entry", key, clock: held.get(key) } }));
    walk.page += 1;
    walk.tries = 0;
    if (walk.page * pageKeysMax < walk.keys.length) this.#expect(peer, link, pageUsMin, pageUsMax);
    else {
      this.#watermarks.set(peer, { boot: answer.boot, through: walk.through });
      this.#reports.owe(0, peer);
      link.walk = null;
      this.#expect(
        peer,
        link,
        link.news === "none" ? entropyEveryUs / this.#node.agenda.slack : passOnUs,
        link.news === "certain" ? passOnUs : 2 * entropyEveryUs,
      );
    }
    return [];
  }
}

/** A walk may offer its keys in any order, so those of the page come next. */
function movedUp(keys: Names, done: number, page: Page): Names {
  const next = [...new Set(page.keys.map(({ key }) => key))].filter((key) => keys.includes(key, done));
  return [...keys.slice(0, done), ...next, ...without(keys.slice(done), next)];
}
