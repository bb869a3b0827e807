/**
 * Prepares the steps of a flow to run many times against a fresh database, and to be committed to a repository without
 * secrets.
 */
import { referencesOf, type Step } from "../flows/flow.ts";
import { BOUNDARY, multipartOf } from "../flows/form.ts";
import {
  ACCOUNT_NAME,
  type Field,
  fieldsOf,
  isLogin,
  isSignUp,
  isWrite,
  mapFields,
  PASSWORD_NAME,
  resourceOf,
} from "./fields.ts";
import { MULTIPART } from "./requests.ts";
import type { Secrets } from "./secrets.ts";

/** Matches the names of fields, other than email addresses and usernames, that often have a unique constraint. */
const UNIQUE_NAME = /^(?:title|name|slug|sku|(?:x-)?idempotency[_-]?key|(?:x-)?request[_-]?id)$/i;
/**
 * Matches the names of fields and path prefixes whose values are never made unique. Renaming an account "admin" must
 * not change `role: "admin"` or `/api/admin`.
 */
const FIXED_NAME = /^(?:|api|v\d+|roles?|type|kind|status|scopes?)$/i;

/**
 * Returns the steps with missing sign-ups added, secrets replaced and values made unique. `signUp` is a request from
 * the same source that creates an account. Only steps that others refer to keep a name.
 */
export function repeatable(steps: readonly Step[], signUp: Step | undefined, secrets: Secrets): Step[] {
  const complete = signUp === undefined ? steps : withAccounts(steps, signUp);
  return renamed(withUniqueValues(secrets.removedFrom(complete))).map(withEncodedParts);
}

/** Returns the first step that creates an account and refers to no other step. */
export function signUpAmong(steps: readonly Step[]): Step | undefined {
  return steps.find((step) => isSignUp(step) && referencesOf(step).length === 0 && accountsOf(step).length > 0);
}

/** Returns the literal email addresses and usernames in the step's body. */
export function accountsOf(step: Step): Field[] {
  return fieldsOf(step).filter((field) => field.place === "body" && ACCOUNT_NAME.test(field.name) && isLiteral(field));
}

/** Returns the steps that log in to an account that no earlier step creates. */
export function loginsWithoutSignUp(steps: readonly Step[]): Step[] {
  const known = new Set<unknown>();
  return steps.filter((step) => {
    const accounts = accountsOf(step).map(({ value }) => value);
    const lacksSignUp = isLogin(step) && accounts.length > 0 && !accounts.some((account) => known.has(account));
    if (isLogin(step) || isSignUp(step) || !step.request.startsWith("POST "))
      for (const each of accounts) known.add(each);
    return lacksSignUp;
  });
}

/**
 * Inserts a sign-up before each login to an account that the flow does not create. Tests often insert their users
 * directly into the database, and a browser logs in to an existing account.
 */
function withAccounts(steps: readonly Step[], { name: _, as: __, ...signUp }: Step): Step[] {
  const logins = loginsWithoutSignUp(steps);
  const isEmail = ({ value }: Field): boolean => String(value).includes("@");
  return steps.flatMap((step) => {
    if (!logins.includes(step)) return [step];
    const password = fieldsOf(step).find(({ name }) => PASSWORD_NAME.test(name))!; // a login step always has a password
    const added = mapFields(signUp, (field) => {
      if (PASSWORD_NAME.test(field.name)) return password.value;
      if (field.place !== "body" || !ACCOUNT_NAME.test(field.name)) return field.value;
      const same = accountsOf(step).find((account) => isEmail(account) === isEmail(field));
      return same?.value ?? `${"abcdefghijklmnopqrstuvwxyz"[logins.indexOf(step) % 26]}${field.value}`;
    });
    return [{ ...added, ...(step.as === undefined ? {} : { as: step.as }) }, step];
  });
}

/**
 * Adds the placeholder `$id` to the emails, titles and similar values that a write introduces, wherever they appear
 * from then on, so that each run uses unique values.
 */
function withUniqueValues(steps: readonly Step[]): Step[] {
  const variants = new Map<unknown, string>();
  const existingAccounts = new Set(
    loginsWithoutSignUp(steps).flatMap((step) => accountsOf(step).map(({ value }) => value)),
  );
  return steps.map((step) => {
    const hasAccount = accountsOf(step).length > 0;
    const introduced = fieldsOf(step).filter(({ place, name }) =>
      // Leave `name` unchanged in a request about an account: a person's name need not be unique, and digits may be
      // invalid in it.
      place === "body" && name === "name" ? !hasAccount : ACCOUNT_NAME.test(name) || UNIQUE_NAME.test(name),
    );
    for (const field of isWrite(step) ? introduced : []) {
      const { place, value } = field;
      if (place === "path" || place === "query" || !isLiteral(field) || value === "" || existingAccounts.has(value))
        continue;
      if (!variants.has(value) && !String(value).includes("$id"))
        variants.set(value, variantOf(String(value), variants));
    }
    return mapFields(step, ({ name, value }) => (FIXED_NAME.test(name) ? value : (variants.get(value) ?? value)));
  });
}

/**
 * Returns the value with `$id` inserted. A long single word is shortened first, because usernames and codes have tight
 * length limits.
 */
function variantOf(value: string, variants: ReadonlyMap<unknown, string>): string {
  if (value.includes(" ")) return `${value} $id`;
  const [, start = value, domain = ""] = /^(.+)(@[^@]+)$/.exec(value) ?? [];
  // Remove a timestamp from an email address. Tests add one for uniqueness, and it would change the flows file at each
  // recording.
  const kept =
    domain === "" ? [...start].slice(0, Math.max(10, start.length - 10)).join("") : start.replace(/\d{6}.*/, "");
  const isTaken = [...variants.values()].includes(`${kept}$id${domain}`);
  return `${kept}${isTaken ? variants.size : ""}$id${domain}`;
}

function isLiteral({ value }: Field): boolean {
  return typeof value === "string" && !value.includes("{{");
}

/**
 * Renames each step that others refer to after its path, such as "comments", and removes the names of the other steps.
 */
export function renamed(steps: readonly Step[]): Step[] {
  const used = new Set(steps.flatMap(referencesOf));
  const names = new Map<string | undefined, string>();
  const counts = new Map<string, number>();
  return steps.map(({ name, ...step }) => {
    const text = JSON.stringify(step).replace(/(?<=\{\{)[\w-]+(?=\.)/g, (old) => names.get(old) ?? old);
    if (!used.has(name!)) return JSON.parse(text) as Step;
    const word = resourceOf(step) || "step";
    counts.set(word, (counts.get(word) ?? 0) + 1);
    names.set(name, counts.get(word) === 1 ? word : `${word}${counts.get(word)}`);
    return { name: names.get(name)!, ...(JSON.parse(text) as Step) };
  });
}

function withEncodedParts(step: Step): Step {
  if (step.headers?.["content-type"] !== MULTIPART || Array.isArray(step.body)) return step;
  const headers = { ...step.headers, "content-type": `${MULTIPART}; boundary=${BOUNDARY}` };
  return { ...step, headers, body: String(multipartOf(step.body ?? {})) };
}
