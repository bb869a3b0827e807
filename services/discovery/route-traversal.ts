/**
 * Sends requests to all routes of a service in an order in which they can succeed, from signing up to deleting the
 * account.
 */
import { referencesOf, type Step } from "../flows/flow.ts";
import { type Account, accountNamed, CSRF, MAIN, OTHER, SEEDED } from "./accounts.ts";
import type { Explorer, Visit, VisitResult } from "./explorer.ts";
import { ENDING, ordered, type Role, roleOf } from "./order.ts";
import type { Entity } from "./pool.ts";
import { type Route, resourceOf } from "./routes.ts";
import { isAccepted, isDenied } from "./search.ts";
import type { SeededAccount } from "./sources.ts";
import { enlarged, PEER } from "./values.ts";
import { redeemMail } from "./mails.ts";
import { deliverEvents, isWebhook } from "./webhooks.ts";
import { enable } from "./enable.ts";

const ROUNDS_MAX = 3;
const SOURCES_MAX = 5;
const SHORTAGE = /insufficient|enough|exceed|balance|funds|credits|too low|higher|minimum|stock|\bfull\b|limit/i;
const READS_MAX = 40;
/** Matches paths that return no application data, such as health checks, documentation and static files. */
const TECHNICAL = /health|ready|live(?:ness)?z?$|metrics|swagger|openapi|docs?\b|documentation|\.\w{2,4}$|^\/$|ping$/;

export class RouteTraversal {
  /** For each route, the first successful request, or else the last failed request. */
  readonly results: Map<Route, VisitResult> = new Map();
  /** The GET routes that work without an account or an earlier request. */
  readonly open: Map<Route, VisitResult> = new Map();
  readonly #explorer: Explorer;
  readonly #routes: readonly Route[];
  readonly #creators: Map<Entity, Route> = new Map();
  #login: Route | undefined;
  /** Maps a route that emails a link or a code to the route that redeems it. */
  readonly #redeemers: Map<Route, Route> = new Map();
  /** The routes that created an object without its optional parent. They are sent again later with a parent. */
  readonly #nestable: Route[] = [];
  #hasEvents = false;

  constructor(explorer: Explorer, routes: readonly Route[]) {
    this.#explorer = explorer;
    this.#routes = ordered(routes);
  }

  /**
   * The steps of the finished flow. Omits optional steps that no later step refers to, and removes step names that are
   * not needed.
   */
  get steps(): Step[] {
    const used = new Set<string>();
    const kept = this.#explorer.journal.steps.toReversed().flatMap((step) => {
      const { name, ...nameless } = step;
      if (this.#explorer.optional.has(step) && !used.has(name!)) return [];
      for (const each of referencesOf(step)) used.add(each);
      // Steps of the second account always keep their names, because race checks also send requests with that account's
      // credentials.
      return [used.has(name!) || step.as === OTHER ? step : nameless];
    });
    return kept.reverse();
  }

  /**
   * Signs up and logs in, then sends the reads, creations, updates and actions. `tearDown` sends the destructive
   * requests.
   */
  async build(seeded: readonly SeededAccount[]): Promise<void> {
    const lists = this.#with("read").filter(({ path }) => !path.includes(":"));
    for (const route of lists) {
      const visited = await this.#visit(route, { isOptional: true });
      if (isAccepted(visited.outcome)) this.open.set(route, visited);
    }
    await this.#createAccounts(seeded);
    if (this.#explorer.accounts.length > 0)
      for (const route of lists.filter((each) => !this.open.has(each))) await this.#visit(route, { isOptional: true });
    await this.#inRounds(this.#with("create"));
    for (const [i, route] of this.#with("read")
      .filter((each) => ![...this.#redeemers.values()].includes(each))
      .entries())
      if (!TECHNICAL.test(route.path) || route.path.includes(":") || !this.open.has(route) || this.#isWritten(route))
        await this.#visit(route, { isOptional: i >= READS_MAX });
    const writes = [...this.#with("create"), ...this.#with("update"), ...this.#with("action")];
    const hooks = writes.filter((route) => isWebhook(route, this.results.get(route)));
    // Before delivering webhook events, prepare the objects that they refer to, but send no cancellations or similar
    // writes yet.
    if (hooks.length > 0) await this.#inRounds(writes.filter(({ path }) => !ENDING.test(path)));
    for (const route of hooks.filter((each) => this.results.has(each))) {
      const delivered = await deliverEvents(this.#explorer, route, this.results.get(route)!);
      if (delivered !== undefined) this.results.set(route, delivered);
      this.#hasEvents ||= delivered !== undefined;
    }
    await this.#inRounds(writes);
    for (const route of writes) if (!this.#works(route)) await this.#retryWithLargeAmounts(route);
    for (const route of writes) {
      const { outcome, target } = this.results.get(route)!;
      const creator = this.#creators.get(target.filled.entities.at(-1)!);
      const isRefused =
        !this.#works(route) && outcome.response.status !== 401 && (outcome.response.status ?? 500) < 500;
      const enabled = isRefused && creator && (await enable(this.#explorer, route, creator, this.results));
      if (enabled) this.results.set(route, enabled);
    }
    for (const route of this.#nestable) await this.#visit(route, { hasPeer: true, owner: "nested" });
    // Retry the reads that got a 404, because the writes may since have created their objects.
    for (const route of this.#with("read"))
      if (this.results.get(route)?.outcome.response.status === 404) await this.#visit(route);
  }

  async tearDown(): Promise<void> {
    await this.#inRounds(this.#with("delete"));
    const [main] = this.#explorer.accounts;
    const closing = (["refresh", "credentials", "logout", "sanction", "delete-account"] as const).flatMap((role) =>
      this.#with(role),
    );
    let hasLeft = false;
    for (const route of closing) {
      if (hasLeft && main !== undefined) {
        await this.#fetchCsrf(main);
        await this.#logIn(main);
      }
      const isOwn = main !== undefined && !route.path.includes(":");
      // Do not change or delete the account from the seed data, so that the flow can run again.
      if (isOwn && main.name === SEEDED && ["credentials", "delete-account"].includes(roleOf(route))) continue;
      hasLeft = false;
      if (roleOf(route) === "sanction") {
        await this.#write(route);
        continue;
      }
      const { outcome } = await this.#visit(route, isOwn ? { account: main } : {});
      hasLeft = isAccepted(outcome) && roleOf(route) !== "refresh";
    }
  }

  /** Signs up two accounts and logs in with them, and also with one account from the seed data. */
  async #createAccounts(seeded: readonly SeededAccount[]): Promise<void> {
    const { accounts } = this.#explorer;
    const hasLogin = this.#with("login").length > 0;
    const isUsers = ({ path }: Route): boolean =>
      !path.includes(":") &&
      (resourceOf(path) === "user" || (hasLogin && /^(?:account|member|customer)$/.test(resourceOf(path))));
    const signUps = [...this.#with("sign-up"), ...this.#with("create").filter(isUsers)];
    // If there is no sign-up route, try passwordless login, where an emailed link or code creates the account.
    const byMail =
      signUps.length > 0 || !/mail/i.test(this.#explorer.sources.text) ? [] : this.#routes.filter(isPasswordless);
    signUps.push(...byMail);
    for (const name of [MAIN, OTHER]) {
      const account = accountNamed(name);
      if (name !== MAIN) await this.#fetchCsrf(account);
      for (const route of signUps.toSorted((x, y) => Number(this.#works(y)) - Number(this.#works(x)))) {
        if (!isAccepted((await this.#visit(route, { account, role: "sign-up" })).outcome)) continue;
        if (byMail.includes(route) && !this.#redeemers.has(route)) continue;
        await this.#fetchCsrf(account);
        if (!byMail.includes(route)) await this.#logIn(account);
        accounts.push(account);
        break;
      }
      if (accounts.length === 0) break;
    }
    const isLockedOut = hasLogin && this.#login === undefined && accounts[0]?.tokens.access === undefined;
    for (const values of hasLogin ? seeded : []) {
      const account = accountNamed(SEEDED, values);
      await this.#fetchCsrf(account);
      if (!(await this.#logIn(account))) continue;
      accounts.splice(isLockedOut ? 0 : accounts.length, 0, account);
      break;
    }
    for (const route of this.#with("sign-up"))
      if (!this.results.has(route)) await this.#visit(route, { account: accountNamed("carol") });
    for (const route of this.#with("login"))
      if (!this.results.has(route)) await this.#visit(route, { account: accounts[0] ?? accountNamed(MAIN) });
  }

  async #logIn(account: Account): Promise<boolean> {
    for (const route of this.#login === undefined ? this.#with("login") : [this.#login]) {
      if (!isAccepted((await this.#visit(route, { account })).outcome)) continue;
      this.#login = route;
      await this.#fetchCsrf(account);
      return true;
    }
    return false;
  }

  /** Fetches a CSRF token for the account, if a route provides one. Such a token is valid for one session only. */
  async #fetchCsrf(account: Account): Promise<void> {
    const route = [...this.open].find(([{ path }, { outcome }]) =>
      CSRF.test(path + JSON.stringify(outcome.response)),
    )?.[0];
    if (route !== undefined) await this.#visit(route, { account, isOptional: true });
  }

  /**
   * Sends the routes in several rounds. A failed route is retried if a later route succeeded, which may have created
   * what it needs.
   */
  async #inRounds(routes: readonly Route[]): Promise<void> {
    for (let round = 0, left = routes; round < ROUNDS_MAX; round++) {
      const open = left.filter((route) => !this.#works(route));
      for (const route of open) if (!this.#works(route)) await this.#write(route);
      const lastSuccess = open.findLastIndex((route) => this.#works(route));
      left = open.slice(0, Math.max(0, lastSuccess)).filter((route) => !this.#explorer.journal.crashes.has(route));
    }
  }

  async #write(route: Route): Promise<void> {
    const { accounts, pool } = this.#explorer;
    // If no object of the route's kind is known, fetch their list. Another write may have created one without returning
    // it.
    const index = this.#with("read").findLast(({ path }) => route.path.startsWith(`${path}/:`));
    if (index !== undefined && !pool.has(resourceOf(index.path))) await this.#visit(index, { isOptional: true });
    const { outcome, created, target, step } = await this.#visit(route);
    const needsPeer = outcome.reads.paths.some((path) => PEER.test(path.at(-1)!));
    if (isAccepted(outcome) && roleOf(route) === "create") {
      if (needsPeer) this.#nestable.push(route);
      const list = this.#with("read").find(({ path }) => path === route.path);
      if (list !== undefined && created?.keys.has("id") !== true) await this.#visit(list, { isOptional: true });
      if (route.path.includes(":") || !pool.has(resourceOf(route.path)) || resourceOf(route.path) === "user") return;
      // Create a second object, as another user if possible, for actions that are forbidden on a user's own objects.
      const other = target.account?.name === MAIN ? accounts.find(({ name }) => name === OTHER) : undefined;
      await this.#visit(route, { account: other ?? target.account, owner: OTHER, isOptional: true });
      return;
    }
    // Find the route that created the resource, to retry on a fresh resource. An earlier step may have left this one in
    // a state that rules the request out, as paying does for cancelling.
    const creator = this.#creators.get(target.filled.entities.at(-1)!);

    if ((isAccepted(outcome) && !needsPeer) || isDenied(outcome) || outcome.isCrash) return;
    if (this.#hasEvents && creator && !isAccepted(outcome)) this.#explorer.journal.appendRaceCandidate(step, outcome);
    const spare = creator && (await this.#visit(creator, { owner: `spare ${this.#creators.size}`, isOptional: true }));
    if (spare?.created !== undefined) {
      const second = await this.#visit(route, { about: spare.created, hasPeer: true });
      // The second request supersedes the first, which had no other object to refer to.
      if (isAccepted(second.outcome)) this.#explorer.optional.add(step);
    } else if (needsPeer && !this.#works(route)) await this.#visit(route, { hasPeer: true });
    // If the route still fails, try it as the second account. It may be meant for the other party, as accepting an
    // invitation is.
    const account = accounts.find(({ name }) => name === OTHER);
    const about = target.filled.entities.at(-1);
    if (!this.#works(route) && account !== undefined && (outcome.response.status ?? 500) < 500)
      await this.#visit(route, { account, ...(about ? { about } : {}) });
  }

  /**
   * If a route failed for insufficient funds, stock or the like, retries with large amounts: first in the request
   * itself, then in other requests that may top up the balance.
   */
  async #retryWithLargeAmounts(route: Route): Promise<void> {
    const failure = this.results.get(route)?.outcome.response;
    if (!failure?.status || failure.status >= 500 || !(failure.status === 402 || SHORTAGE.test(failure.text))) return;
    const hasAmount = (each: Route, body = this.results.get(each)!.step.body ?? null): boolean =>
      JSON.stringify(enlarged(body)) !== JSON.stringify(body);
    await this.#visit(route, { isLarge: true });
    const sources = [...this.#with("action"), ...this.#with("create").toReversed()].filter(
      (each) => this.#works(each) && hasAmount(each),
    );
    for (const source of sources.slice(0, SOURCES_MAX)) {
      if (this.#works(route)) return;
      const { step, outcome, created } = await this.#visit(source, {
        isLarge: true,
        isOptional: true,
        owner: `spare ${this.#creators.size}`,
      });
      const isNamed = created !== undefined && route.path.startsWith(`${source.path}/:`);
      if (isAccepted(outcome)) await this.#visit(route, isNamed ? { about: created } : {});
      if (this.#works(route)) this.#explorer.optional.delete(step);
    }
  }

  async #visit(route: Route, visit: Visit = {}): Promise<VisitResult> {
    const visited = await this.#explorer.visit(route, visit);
    if (!this.#works(route)) this.results.set(route, visited);
    if (visited.created !== undefined && roleOf(route) === "create") this.#creators.set(visited.created, route);
    if (isAccepted(visited.outcome) && route.method !== "GET" && visit.given === undefined && visit.isOptional !== true)
      await this.#redeem(route, visited);
    return visited;
  }

  async #redeem(origin: Route, visited: VisitResult): Promise<void> {
    const open = this.#routes.filter(
      (each) => !this.#works(each) || each.method === "GET" || this.#redeemers.get(origin) === each,
    );
    const route = await redeemMail(this.#explorer, open, visited, (each, visit) => this.#visit(each, visit));
    if (route === undefined) return;
    this.#redeemers.set(origin, route);
    // Log in again after a password reset, which may have ended the account's sessions.
    const { account } = visited.target;
    if (/reset|password\b/i.test(route.path) && roleOf(origin) !== "login" && account !== null)
      await this.#logIn(account);
  }

  #works(route: Route): boolean {
    return this.results.has(route) && isAccepted(this.results.get(route)!.outcome);
  }

  #isWritten({ path }: Route): boolean {
    return this.#routes.some((each) => each.method !== "GET" && each.path === path);
  }

  #with(role: Role): Route[] {
    return this.#routes.filter((route) => roleOf(route) === role);
  }
}

function isPasswordless({ method, path, fields }: Route): boolean {
  return (
    method === "POST" &&
    /magic|otp|passwordless|(?:auth|log-?in|sign-?in).*(?:link|code|request|start|email)|log-?in$/i.test(path) &&
    !/:|verif/.test(path) &&
    !fields.some((field) => /pass/i.test(field.path.join()))
  );
}
