/**
 * The user accounts that discovery creates in a service, and the ways in which a request can authenticate as one of
 * them.
 */
import type { PlainJson } from "../../checkers/history.ts";
import type { ReceivedResponse } from "../flows/http.ts";
import { cookiesOf, jsonOrText } from "../flows/session.ts";
import { distinct, plain } from "./words.ts";

export type Account = {
  readonly name: string;
  /** The values that the account signed up with, keyed by field name in lower case without punctuation. */
  readonly values: Map<string, PlainJson>;
  /** Flow references, such as `{{login.body.token}}`, to the tokens that the service issued to this account. */
  readonly tokens: { access?: string; refresh?: string; csrf?: string };
};

/** A way to send an access token: the name of a header, and the text before the token, such as "Bearer ". */
export type Scheme = readonly [header: string, prefix: string];

export type Leaf = { readonly path: readonly string[]; readonly value: PlainJson };

/**
 * Names of the test accounts. `MAIN` sends most requests, `OTHER` is the second party (of a transfer, for example), and
 * `SEEDED` is an account from the application's seed data.
 */
export const MAIN = "alice";
export const OTHER = "bob";
export const SEEDED = "seeded";
export const CSRF: RegExp = /[cx]srf/i;

const DEPTH_MAX = 5;
const JWT = /^(?:\w+ )?eyJ[\w-]+\.[\w-]+\./;
const PREFIXES = ["Bearer ", "Token ", "JWT ", ""];

export function accountNamed(name: string, values: { readonly [name: string]: string } = {}): Account {
  return { name, values: new Map(Object.entries(values)), tokens: {} };
}

/**
 * Returns the ways to send an access token that are worth trying, the likeliest first. `headers` are the token headers
 * that the source code or the OpenAPI document mentions, and `text` is the source code.
 */
export function schemesOf(headers: readonly string[], text: string): Scheme[] {
  const isNamed = (prefix: string): boolean => new RegExp(`["'\`/^]${prefix.trim()}\\b`).test(text);
  const own = headers.filter((name) => name !== "authorization").map((name): Scheme => [name, ""]);
  const prefixes = PREFIXES.toSorted((x, y) => Number(y !== "" && isNamed(y)) - Number(x !== "" && isNamed(x)));
  const cookies = [...text.matchAll(/[cC]ookies\??(?:\.get\(["']|\.?\[["']|\.)(\w*(?:token|jwt|auth|session)\w*)/gi)]
    .filter(([, name]) => !/refresh|[cx]srf/i.test(name!))
    .map(([, name]): Scheme => ["cookie", `${name}=`]);
  const usual = prefixes.map((prefix): Scheme => ["authorization", prefix]);
  return [...usual, ...distinct(own).slice(0, 4), ...distinct(cookies).slice(0, 2)];
}

export function leavesOf(value: PlainJson, path: readonly string[] = []): Leaf[] {
  if (typeof value !== "object" || value === null) return [{ path, value }];
  const members = path.length >= DEPTH_MAX ? [] : Object.entries(value).filter(([key]) => /^[^.{}]+$/.test(key));
  return members.flatMap(([key, each]) => leavesOf(each as PlainJson, [...path, key]));
}

/**
 * Returns flow references to the access, refresh and CSRF tokens in a response. `step` names the step that received it.
 */
export function tokensIn(step: string, response: ReceivedResponse): Account["tokens"] {
  const parts = {
    body: jsonOrText(response.text),
    headers: Object.fromEntries(response.headers.filter(([name]) => /token|^authorization$|^x-auth/.test(name))),
    cookies: cookiesOf(response),
  };
  const texts = leavesOf(parts).filter(({ value }) => typeof value === "string" && /^(?:\w+ )?[!-~]+$/.test(value));
  const find = (isWanted: (name: string, leaf: Leaf) => boolean): string | undefined => {
    const leaf = texts.find((each) => isWanted(plain(each.path.slice(1).join()), each));
    return leaf && `{{${leaf.path.join(".")}}}`.replace("{{", `{{${step}.`);
  };
  const isAccess = (name: string, { path }: Leaf): boolean =>
    path[0] !== "cookies" && !/refresh|[cx]srf|expir|type$|verif|reset/.test(name);
  const found = {
    access:
      find((name, leaf) => isAccess(name, leaf) && /token$|jwt$|access$/.test(name)) ??
      find((name, leaf) => isAccess(name, leaf) && JWT.test(String(leaf.value))) ??
      find((name, leaf) => isAccess(name, leaf) && /apikey$|session(?:id)?$|auth(?:orization)?$|^sid$/.test(name)),
    refresh: find((name) => /refresh(?:token)?(?:token|value)?$/.test(name)),
    csrf: find((name, { path }) => CSRF.test(name) && path.at(-1) !== "_csrf" && !/secret/.test(name)),
  };
  return JSON.parse(JSON.stringify(found)) as Account["tokens"];
}

/** Returns the values that the account could enter in a field of a login form, the likeliest first. */
export function identityOf({ values }: Account, field: string): PlainJson[] {
  const name = plain(field);
  const others = /pass|pwd/.test(name)
    ? ["password"]
    : /mail/.test(name)
      ? ["email", "username"]
      : /^(?:user(?:name)?|login|identifier|identity|account|name)$/.test(name)
        ? ["username", "email"]
        : [];
  return distinct([name, ...others].flatMap((each) => values.get(each) ?? []));
}

/**
 * Returns the body with each password confirmation field set to the password that it confirms. If the body changes a
 * password (a field name contains "old", "current" or "new"), the new password and its confirmation get `newPassword`.
 */
export function withConfirmedPasswords(body: PlainJson, newPassword: string): PlainJson {
  if (typeof body !== "object" || body === null || Array.isArray(body)) return body;
  const names = Object.keys(body).filter((name) => /pass|pwd/i.test(name));
  const isRepetition = (name: string): boolean => /confirm|repeat|retype|again|verif|2$/i.test(name);
  const isChange = names.some((name) => /old|current|new/i.test(name));
  const firsts = names.filter((name) => !isRepetition(name));
  const fresh = firsts.find((name) => /new/i.test(name)) ?? firsts.find((name) => !/old|current/i.test(name));
  const members = Object.entries(body) as [string, PlainJson][];
  const value = isChange ? newPassword : members.find(([name]) => name === fresh)?.[1];
  const isNew = (name: string): boolean =>
    fresh !== undefined && (name === fresh || (names.includes(name) && isRepetition(name)));
  return Object.fromEntries(
    members.map(([name, each]) => [name, isNew(name) ? value! : withConfirmedPasswords(each, newPassword)]),
  );
}
