/**
 * Supplies the field values that depend on the route and on earlier steps of the flow: account details, tokens and
 * foreign keys.
 */
import type { PlainJson } from "../../checkers/history.ts";
import { type Account, identityOf, MAIN, OTHER } from "./accounts.ts";
import type { Role } from "./order.ts";
import { PERSON, type Pool } from "./pool.ts";
import { type Route, resourceOf } from "./routes.ts";
import type { Sources } from "./sources.ts";
import { OWN_ID, PEER, REFERRING, type ValueSource } from "./values.ts";
import { distinct, kindOf, plain } from "./words.ts";

export type FlowContext = {
  readonly route: Route;
  readonly role: Role;
  /** The account that sends the request, or that the request signs up. Null if there is none. */
  readonly account: Account | null;
  readonly other: Account | null;
  readonly pool: Pool;
  readonly sources: Sources;
  readonly outsideIds: readonly string[];
  readonly hasPeer?: boolean;
  readonly hasNewIdentity?: boolean;
  readonly given?: ((name: string) => string | undefined) | undefined;
  /**
   * Flow references to the tokens and codes (for a password reset, for example) in earlier responses, by normalized
   * field name.
   */
  readonly secrets: ReadonlyMap<string, string>;
};

/** Matches the headers in which a gateway identifies the caller, such as x-user-id. */
export const IDENTITY: RegExp = /^x-(?:user|account|customer|member|actor|tenant|org|organization|workspace)(?:-id)?$/;
const OTHERS_MAX = 6;
const SENDER_FIELD = /^(?:from|source|src|sender|payer|debit)/;
const RECIPIENT_FIELD =
  /^(?:to(?![a-z])|toaccount|touser|towallet|target|dest(?:ination)?|recipient|receiver|payee|credit|friend|follow(?:ee|ing|ed)?|member|assignee|invitee)/;
const ABOUT_OTHERS = /invit|share|member|transfer|friend|follow|send|collaborator/i;
const ABOUT_SELF = /auth|forgot|reset|resend|verif|recover|password/i;

export function knownValues(context: FlowContext, path: readonly string[]): ReturnType<ValueSource["known"]> {
  const { route, role, account, other, secrets, pool, hasPeer } = context;
  const field = path.findLast((part) => part !== "0") ?? "";
  const name = plain(field);
  const given = context.given?.(field);
  if (given !== undefined) return { values: [given], isFinal: true };
  const own = account === null ? [] : identityOf(account, field);
  if (role === "login" && own.length > 0 && name !== "user") return { values: own, isFinal: true };
  if (/token$|^(?:hash|otp|refresh)$|(?:verification|reset|invite)code$/.test(name)) {
    const isRefresh = name.includes("refresh") || role === "refresh" || role === "logout";
    const found = [
      isRefresh ? account?.tokens.refresh : undefined,
      secrets.get(name),
      ...(isRefresh ? [] : secrets.values()),
    ];
    return { values: found.filter((each) => each !== undefined).slice(0, 2) };
  }
  if (role === "sign-up" && /mail|^(?:user)?name$/.test(name)) return { values: [] };
  if (/pass|pwd/.test(name)) return { values: role === "sign-up" || role === "create" ? [] : own };
  if (/mail|^username$/.test(name) && !REFERRING.test(field)) {
    // An update of the account keeps its email address and username, because a change would break the next login.
    const isAccount = PERSON.test(resourceOf(route.path)) || /\/account$/.test(route.path);
    if (role === "update")
      return isAccount && own.length > 0 && !context.hasNewIdentity
        ? { values: own.slice(0, 1), isFinal: true }
        : { values: [] };
    if (role !== "credentials" && ABOUT_SELF.test(route.path)) return { values: own.slice(0, 1) };
    const isForOther = other !== null && (ABOUT_OTHERS.test(route.path) || RECIPIENT_FIELD.test(name));
    return { values: isForOther ? identityOf(other, /mail/.test(name) ? "email" : "username").slice(0, 1) : [] };
  }
  // Omit a field such as parentId on creation. Objects then start as siblings, so that either can be moved below the
  // other.
  if (PEER.test(field) && role === "create" && !hasPeer && !pool.has(name.slice(0, -2)))
    return { values: [], isFinal: true };
  const values = referencesFor(context, field, path);
  if (values.length > 0 || name === "id") return { values };
  const same = /ref|code|key|sku|slug|number/.test(name) ? pool.templatesOf((key) => key === name).slice(0, 1) : [];
  if (!REFERRING.test(field) || OWN_ID.test(field)) return { values, others: same };
  const idsOf = (kind: string): PlainJson[] => pool.valuesOf("id", kind, [MAIN]);
  const peers = idsOf(
    route.path
      .split("/")
      .map(kindOf)
      .findLast((each) => pool.has(each)) ?? "",
  );
  const declared = context.sources.kindReferredBy(field);
  const isPeer = PEER.test(field) || (hasPeer === true && route.path.includes(":") && !PERSON.test(name.slice(0, -2)));
  const others = [...peers, ...context.outsideIds.slice(-1), ...pool.kinds.flatMap((kind) => idsOf(kind).slice(0, 1))];
  return {
    values: declared !== undefined ? idsOf(declared) : isPeer ? peers : [],
    others: declared === undefined ? distinct(others).slice(0, OTHERS_MAX) : [],
  };
}

export function identityHeaders(
  names: readonly string[],
  pool: Pool,
  account: Account | null,
): { [name: string]: string } {
  const idOf = (name: string): string =>
    String(pool.valuesOf("id", name.split("-")[1]!, [account?.name ?? MAIN])[0] ?? 1);
  return Object.fromEntries(names.map((name) => [name, idOf(name)]));
}

/**
 * Returns true if a body field probably wraps the other fields: it is named after the route's resource, or has a name
 * such as "data".
 */
export function isWrapperIn({ route, role }: FlowContext, name: string): boolean {
  const isAboutAccount = ["sign-up", "login", "credentials"].includes(role);
  if (/^(?:data|input|payload|attributes|params|credentials)$/.test(name) || (isAboutAccount && name === "user"))
    return true;
  return plain(name) === resourceOf(route.path) && !/^(?:email|password|status|name|token|role|url)$/.test(name);
}

function referencesFor({ route, account, pool }: FlowContext, field: string, path: readonly string[]): PlainJson[] {
  const name = plain(field);
  if (PEER.test(field) && !pool.has(name.slice(0, -2))) return [];
  const side = RECIPIENT_FIELD.exec(name)?.[0] ?? SENDER_FIELD.exec(name)?.[0] ?? "";
  const rest = /^to(?:account|user|wallet)/.test(side) ? name.slice(2) : name.slice(side.length);
  const isReferring = REFERRING.test(field) || /.(?:slug|sku|code|number)$/.test(name);
  const isOwnKind = plain(field) === resourceOf(route.path) && path.length === 1;
  if (
    !isReferring &&
    !(side !== "" && /^(?:account|user|wallet)?$/.test(rest) && side !== "target") &&
    (!pool.has(kindOf(name)) || isOwnKind)
  )
    return [];
  // A request that creates a resource must not reuse the id of an existing resource.
  if (name === "id" && path.length === 1 && route.method === "POST" && !/\/\w*[^s]$/.test(route.path)) return [];
  const parent = kindOf(path.findLast((part, i) => part !== "0" && i < path.lastIndexOf(field)) ?? "");
  const kinds =
    side === "" ? [parent, resourceOf(route.path), "product"] : ["account", "wallet", "user", resourceOf(route.path)];
  const kind = kinds.find((each) => pool.has(each)) ?? "";
  const self = account?.name ?? MAIN;
  const isForOther =
    RECIPIENT_FIELD.test(name) || (PERSON.test(rest.replace(/id$/, "")) && ABOUT_OTHERS.test(route.path));
  const owners = isForOther ? [self === OTHER ? MAIN : OTHER, self] : [self, MAIN, OTHER];
  return pool.valuesOf((side === "" ? name : rest || "id").replace(/ids$/, "id"), kind, owners);
}
