/**
 * Builds one flow (a sequence of requests). Finds a working request for one route after another, and remembers the
 * tokens and ids in the responses for later requests.
 */
import type { PlainJson } from "../../checkers/history.ts";
import type { Step } from "../flows/flow.ts";
import type { ReceivedResponse } from "../flows/http.ts";
import { jsonOrText } from "../flows/session.ts";
import { filled } from "../default-client/http-request.ts";
import {
  type Account,
  withConfirmedPasswords,
  leavesOf,
  MAIN,
  OTHER,
  type Scheme,
  SEEDED,
  tokensIn,
} from "./accounts.ts";
import type { Call } from "./caller.ts";
import { Guess } from "./guess.ts";
import { updatePool } from "./update-pool.ts";
import type { Field } from "./hints.ts";
import { Journal } from "./journal.ts";
import { type Role, roleOf } from "./order.ts";
import { type Entity, PERSON, Pool } from "./pool.ts";
import { nameOf, type Route, resourceOf } from "./routes.ts";
import { type Attempt, type Encoding, isAccepted, isConflict, isDenied, search, type Target } from "./search.ts";
import type { Sources } from "./sources.ts";
import { IDENTITY, identityHeaders, isWrapperIn, knownValues, type FlowContext } from "./known-values.ts";
import { enlarged, type ValueSource, valuesOf } from "./values.ts";
import { distinct, plain, wordsOf } from "./words.ts";
import { asOperation } from "./graphql.ts";
import { Keys } from "./keys.ts";

export type Visit = {
  /**
   * The only account to send the request as, or null for no account. By default the main account is tried first, then
   * the others if it is denied.
   */
  readonly account?: Account | null;
  readonly role?: Role;
  /** If true, the resulting step stays in the flow only if a later step refers to its response. */
  readonly isOptional?: boolean;
  /** The owner to record for the resource that the request creates. Default: the name of the sending account. */
  readonly owner?: string;
  /** The resource that the request's path must name, if any candidate path does. */
  readonly about?: Entity;
  /** If true, the request should also refer to another object of the same kind, such as a parent. */
  readonly hasPeer?: boolean;
  /** If true, the request sends a new email address and username instead of the account's own. */
  readonly hasNewIdentity?: boolean;
  /** If true, the request sends large amounts instead of the usual 1 or 100. */
  readonly isLarge?: boolean;
  /** Returns the value that the field with this name must have, or undefined to let the search choose. */
  readonly given?: (name: string) => string | undefined;
  readonly edit?: (step: Step) => Step;
};

export type VisitResult = Attempt & { readonly created: Entity | undefined };

const NEW_PASSWORD = "Changed-pass2!";
const FORM = "application/x-www-form-urlencoded";
const VERBS: { readonly [method: string]: string } = { GET: "get", PUT: "put", PATCH: "patch", DELETE: "delete" };

export class Explorer {
  readonly journal: Journal;
  readonly optional: Set<Step> = new Set();
  readonly pool: Pool = new Pool();
  readonly accounts: Account[] = [];
  /** Flow references to the ids that external HTTP services returned to the application. */
  readonly outsideIds: string[] = [];
  readonly sources: Sources;
  #schemes: readonly Scheme[];
  readonly #secrets: Map<string, string> = new Map();
  /** The body fields of requests that succeeded, keyed both by route and by kind of resource. */
  readonly #fields: Map<Route | string, readonly Field[]> = new Map();
  readonly #deadEnds: Set<string> = new Set();
  readonly #tags: Map<string, number> = new Map();
  readonly #keyHeader: string | undefined;
  readonly #csrfHeader: string;
  readonly #identities: readonly string[];
  #anonymousCsrf: string | undefined;

  constructor(call: Call, sources: Sources, schemes: readonly Scheme[]) {
    this.journal = new Journal(call, new Keys(sources));
    this.sources = sources;
    this.#schemes = schemes;
    this.#identities = sources.headers(IDENTITY);
    this.#keyHeader = sources.headers(/^(?:x-)?idempotency-key$/)[0];
    this.#csrfHeader = sources.headers(/^(?:x-)?[cx]srf-token$/)[0] ?? "x-csrf-token";
  }

  /**
   * Searches for a request that the route accepts, and appends it to the flow. Returns the best failure if none
   * succeeds.
   */
  async visit(route: Route, visit: Visit = {}): Promise<VisitResult> {
    const role = visit.role ?? roleOf(route);
    const account = visit.account === undefined ? (this.accounts[0] ?? null) : visit.account;
    const other = this.accounts.find((each) => each !== account) ?? null;
    const { pool, sources, outsideIds } = this;
    const context = { ...visit, route, role, account, other, pool, sources, outsideIds, secrets: this.#secrets };
    const kind =
      role === "sign-up" || role === "login" || PERSON.test(resourceOf(route.path)) ? "user" : resourceOf(route.path);
    let tag = "";
    const renew = (): void => {
      const [stem, key] = role === "sign-up" ? [account!.name, account!.name] : ["", kind];
      const count = this.#tags.get(key) ?? 0;
      this.#tags.set(key, count + 1);
      tag = stem + lettersOf(count);
    };
    const hasBody = route.method !== "GET" && route.method !== "DELETE";
    if (hasBody) renew();
    const supply: ValueSource = {
      get tag() {
        return tag;
      },
      resource: kind,
      known: (path) => knownValues(context, path),
      idsOf: (name) => this.sources.idsOf(name),
      choicesOf: (name, isSure) => this.sources.choicesOf(name, isSure),
      isWrapper: (name) => isWrapperIn(context, name),
    };
    const fields = this.#fields.get(route) ?? route.fields;
    const guess = route.method === "GET" ? null : new Guess(fields, supply, (name) => this.sources.hintOf(name));
    const query = (route.query ?? []).map(
      ({ path, hint }) => `${encodeURIComponent(path[0]!)}=${valuesOf(path, hint, {}, supply)[0]}`,
    );
    const name = this.#nameFor(route, role, account);
    const { edit = (step: Step) => step } = visit;
    const attempt = await search({
      targets: this.#targetsOf(context, visit),
      guess,
      otherFields: hasBody && route.graphql === undefined ? this.#otherFields(route, role, kind) : [],
      role,
      deadEnds: this.#deadEnds,
      encodings: this.#encodingsOf(route, hasBody),
      send: (target, body, encoding) =>
        this.journal.send(
          route,
          edit(
            asOperation(
              route,
              this.#stepOf({ name, route, query }, target, visit.isLarge && body ? enlarged(body) : body, encoding),
            ),
          ),
          target,
        ),
      sentAs: (template) => String(filled(template, this.journal.number)),
      renew,
    });
    const { scheme } = attempt.target;
    if (scheme !== null && !isDenied(attempt.outcome)) this.#schemes = distinct([scheme, ...this.#schemes]);
    // A conflict suggests that this apparent update of the account creates another account. Retry with a new email and
    // name.
    if (role === "update" && kind === "user" && !visit.hasNewIdentity && isConflict(attempt.outcome))
      return this.visit(route, { ...visit, hasNewIdentity: true });
    if (!isAccepted(attempt.outcome)) return { ...attempt, created: undefined };
    if (guess !== null && !guess.isEmpty) this.#fields.set(route, guess.fields);
    if (guess !== null && !guess.isEmpty && (role === "create" || role === "sign-up"))
      this.#fields.set(kind, guess.fields);
    const choices = (guess?.choices ?? []).map(([path, all]) => [route.graphql ? `variables.${path}` : path, all]);
    const step = choices.length === 0 ? attempt.step : { ...attempt.step, choices: Object.fromEntries(choices) };
    return this.#adopt({ ...attempt, step }, { ...visit, role }, kind);
  }

  /** Appends a successful step to the flow, and records the tokens, credentials and resources that it revealed. */
  #adopt(attempt: Attempt, { role, isOptional, owner }: Visit, kind: string): VisitResult {
    const { target, outcome } = attempt;
    const response = outcome.response as ReceivedResponse;
    const step = { ...attempt.step, status: response.status };
    const { account } = target;
    this.journal.append(step, response);
    const { csrf, ...tokens } = tokensIn(step.name!, response);
    // The token already includes a prefix such as "Bearer ", so prefer sending it without another.
    if (tokens.access !== undefined && /(?:"|^)(?:Bearer|Token|JWT) [\w.-]{8,}(?:"|$)/.test(response.text))
      this.#schemes = distinct([["authorization", ""], ...this.#schemes]);
    if (isOptional === true || (role === "read" && step.body !== undefined)) this.optional.add(step);
    for (const [i, call] of (response.outgoing?.calls() ?? []).entries())
      if ("id" in Object(call)) this.outsideIds.push(`{{${step.name}.calls.${i}.id}}`);
    if (csrf !== undefined && account === null) this.#anonymousCsrf = csrf;
    if (csrf !== undefined && account !== null) account.tokens.csrf = csrf;
    const isAboutAccount = ["sign-up", "login", "refresh", "credentials"].includes(role!);
    if (account !== null && isAboutAccount) Object.assign(account.tokens, tokens);
    if (account !== null && (role === "sign-up" || role === "credentials"))
      for (const { path, value } of leavesOf(step.body ?? {})) {
        const name = plain(path.at(-1) ?? "").replace(/^new/, "");
        const isOld = account.values.get(name) === NEW_PASSWORD && value !== NEW_PASSWORD;
        if (!isOld && !String(value).includes(".mail."))
          account.values.set(/^(?:pass|pwd|passwd)$/.test(name) ? "password" : name, value);
      }
    const body = jsonOrText(response.text);
    for (const { path, value } of leavesOf(body))
      if (
        role !== "read" &&
        typeof value === "string" &&
        /(?:reset|verif\w*|invit\w*|confirm\w*)(?:token|code)$|^(?:token|hash|otp)$/.test(plain(path.at(-1) ?? "")) &&
        !(isAboutAccount && path.at(-1) === "token")
      )
        this.#secrets.set(plain(path.at(-1)!), `{{${[step.name, "body", ...path].join(".")}}}`);
    return {
      ...attempt,
      step,
      created: updatePool(this.pool, attempt, {
        role: role!,
        kind,
        owner: owner ?? account?.name ?? MAIN,
        number: this.journal.number,
      }),
    };
  }

  /**
   * Returns the combinations of account, token and path to try, in order. Only the first account is tried with every
   * way to send its token.
   */
  #targetsOf({ route, role, account }: FlowContext, { account: only, about }: Visit): Target[] {
    const self = account?.name ?? MAIN;
    const isForOthers = ["action", "sanction", "create", "delete", "delete-account"].includes(role);
    const owners = (kind: string): string[] => (PERSON.test(kind) && isForOthers ? [OTHER, self] : [self, OTHER]);
    const all = this.pool.pathsOf(
      route,
      (kind) => (about === undefined ? owners(kind) : [about.owner ?? ""]),
      (kind) => this.sources.idsOf(kind),
    );
    const paths = about === undefined ? all : [all.find(({ entities }) => entities.includes(about)) ?? all[0]!];
    const rank = ({ name }: Account): number => [MAIN, SEEDED, OTHER].indexOf(name as typeof MAIN);
    const mayBeAny = only === undefined && this.accounts.length > 0;
    const accounts = mayBeAny ? this.accounts.toSorted((x, y) => rank(x) - rank(y)) : [account];
    return accounts.flatMap((each, i): Target[] => {
      const { access, refresh } = role === "login" || role === "sign-up" ? {} : (each?.tokens ?? {});
      const tokens = [access, role === "refresh" || role === "logout" ? refresh : undefined].filter(
        (token) => token !== undefined,
      );
      if (tokens.length === 0) return paths.map((filled) => ({ account: each, scheme: null, token: null, filled }));
      const [usual, ...others] = this.#schemes;
      return [
        ...tokens.flatMap((token) => paths.map((filled) => ({ account: each, scheme: usual!, token, filled }))),
        ...(i > 0
          ? []
          : others.flatMap((scheme) =>
              paths.slice(0, 1).map((filled) => ({ account: each, scheme, token: tokens[0]!, filled })),
            )),
      ];
    });
  }

  #stepOf(
    { name, route, query }: { readonly name: string; readonly route: Route; readonly query: readonly string[] },
    { account, scheme, token, filled: { path } }: Target,
    body: PlainJson | undefined,
    encoding: Encoding,
  ): Step {
    const csrf = route.method === "GET" ? undefined : (account?.tokens.csrf ?? this.#anonymousCsrf);
    const isKeyed = route.method === "POST" && this.#keyHeader !== undefined;
    const headers = {
      ...identityHeaders(this.#identities, this.pool, account),
      ...(scheme === null ? {} : { [scheme[0]]: scheme[1] + token }),
      ...(csrf === undefined ? {} : { [csrf.includes("XSRF") ? "x-xsrf-token" : this.#csrfHeader]: csrf }),
      ...(isKeyed ? { [this.#keyHeader!]: `${name}-$id` } : {}),
      ...(encoding === "form" ? { "content-type": FORM } : {}),
    };
    // An ordinary update resends the current password, so that only a route for changing credentials changes it.
    const current = roleOf(route) === "update" ? account?.values.get("password") : undefined;
    const isEmpty = body === undefined || (route.method === "DELETE" && JSON.stringify(body) === "{}");
    return {
      name,
      request: `${route.method} ${path}${query.length === 0 ? "" : `?${query.join("&")}`}`,
      route: nameOf(route),
      ...(account === null || account.name === MAIN ? {} : { as: account.name }),
      ...(Object.keys(headers).length === 0 ? {} : { headers }),
      ...(isEmpty ? {} : { body: withConfirmedPasswords(body, String(current ?? NEW_PASSWORD)) }),
    };
  }

  #encodingsOf(route: Route, hasBody: boolean): Encoding[] {
    if (!hasBody) return ["json"];
    const hasForms = /urlencoded|formbody|parseBody|formData\(|URLSearchParams/.test(this.sources.text);
    if (route.isForm === true) return ["form", "json"];
    return [
      "json",
      ...(hasForms ? (["form"] as const) : []),
      ...(route.mayTakeText === true ? (["text"] as const) : []),
    ];
  }

  /**
   * Returns fallback body fields for a route that does not reveal its own. An update reuses the fields that created the
   * same kind of resource.
   */
  #otherFields(route: Route, role: Role, kind: string): readonly Field[] {
    const named = (...names: string[]): Field[] => names.map((name) => ({ path: [name], hint: {} }));
    if (role === "login" || role === "sign-up") return named("email", "password");
    const similar = (this.#fields.get(kind) ?? []).filter(
      ({ path }) => role !== "update" || !/pass|mail|username|role/i.test(path.at(-1)!),
    );
    if (similar.length > 0 && (role === "update" || role === "create")) return similar;
    const everywhere = route.isGuessed === true ? this.sources.fieldsOf(this.sources.text) : [];
    return everywhere.length > 0
      ? everywhere
      : role === "action"
        ? []
        : named(route.isGuessed === true ? "value" : "name");
  }

  /** Returns a unique name for the step, such as "createArticle" or "loginBob". */
  #nameFor({ method, path }: Route, role: Role, account: Account | null): string {
    const last = path.split("/").findLast((segment) => /^[\w-]+$/.test(segment)) ?? "root";
    const own =
      role === "login" || role === "sign-up"
        ? `${role} ${account!.name}`
        : `${role === "create" ? "create" : (VERBS[method] ?? "")} ${last}`;
    const stem = wordsOf(own).replace(/ (\w)/g, (_, first: string) => first.toUpperCase()) || "step";
    const count = this.journal.steps.filter(({ name }) => name === stem || name!.startsWith(`${stem}-`)).length;
    return count === 0 ? stem : `${stem}-${count + 1}`;
  }
}

/** Writes a count in base 26 with letters as digits, for values that must not contain digits. Returns "" for 0. */
function lettersOf(count: number): string {
  if (count === 0) return "";
  return [...count.toString(26)].map((digit) => String.fromCharCode(97 + Number.parseInt(digit, 26))).join("");
}
