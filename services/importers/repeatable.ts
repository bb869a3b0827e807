/** Makes the steps of a flow fit to run many times against a new database, and to be committed. */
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

/** Besides accounts, these often have a unique constraint. */
const UNIQUE_NAME = /^(?:title|name|slug|sku|(?:x-)?idempotency[_-]?key|(?:x-)?request[_-]?id)$/i;
/** An account named "admin" must not change `role: "admin"` or `/api/admin`. */
const FIXED_NAME = /^(?:|api|v\d+|roles?|type|kind|status|scopes?)$/i;

/** `signUp` is a request of the same source that creates an account. Names are left only on steps that are referred to. */
export function repeatable(steps: readonly Step[], signUp: Step | undefined, secrets: Secrets): Step[] {
  const complete = signUp === undefined ? steps : withAccounts(steps, signUp);
  return renamed(withUniqueValues(secrets.removedFrom(complete))).map(withEncodedParts);
}

/** A request that creates an account and needs no other. */
export function signUpAmong(steps: readonly Step[]): Step | undefined {
  return steps.find((step) => isSignUp(step) && referencesOf(step).length === 0 && accountsOf(step).length > 0);
}

/** The emails and user names in the body. */
export function accountsOf(step: Step): Field[] {
  return fieldsOf(step).filter((field) => field.place === "body" && ACCOUNT_NAME.test(field.name) && isLiteral(field));
}

/** The logins to accounts that no earlier step creates. */
export function strangeLogins(steps: readonly Step[]): Step[] {
  const known = new Set<unknown>();
  return steps.filter((step) => {
    const accounts = accountsOf(step).map(({ value }) => value);
    const isStrange = isLogin(step) && accounts.length > 0 && !accounts.some((account) => known.has(account));
    if (isLogin(step) || isSignUp(step) || !step.request.startsWith("POST "))
      for (const each of accounts) known.add(each);
    return isStrange;
  });
}

/** Tests insert their users into the database, and a browser logs in to an account that exists. A flow must sign up. */
function withAccounts(steps: readonly Step[], { name: _, as: __, ...signUp }: Step): Step[] {
  const logins = strangeLogins(steps);
  const isEmail = ({ value }: Field): boolean => String(value).includes("@");
  return steps.flatMap((step) => {
    if (!logins.includes(step)) return [step];
    const password = fieldsOf(step).find(({ name }) => PASSWORD_NAME.test(name))!; // a login has one
    const added = mapFields(signUp, (field) => {
      if (PASSWORD_NAME.test(field.name)) return password.value;
      if (field.place !== "body" || !ACCOUNT_NAME.test(field.name)) return field.value;
      const same = accountsOf(step).find((account) => isEmail(account) === isEmail(field));
      return same?.value ?? `${"abcdefghijklmnopqrstuvwxyz"[logins.indexOf(step) % 26]}${field.value}`;
    });
    return [{ ...added, ...(step.as === undefined ? {} : { as: step.as }) }, step];
  });
}

/** Adds `$id` to the values that a write introduces, wherever they appear from then on. */
function withUniqueValues(steps: readonly Step[]): Step[] {
  const variants = new Map<unknown, string>();
  const strange = new Set(strangeLogins(steps).flatMap((step) => accountsOf(step).map(({ value }) => value)));
  return steps.map((step) => {
    const hasAccount = accountsOf(step).length > 0;
    const introduced = fieldsOf(step).filter(({ place, name }) =>
      // The name of a person need not be unique, and may not have digits.
      place === "body" && name === "name" ? !hasAccount : ACCOUNT_NAME.test(name) || UNIQUE_NAME.test(name),
    );
    for (const field of isWrite(step) ? introduced : []) {
      const { place, value } = field;
      if (place === "path" || place === "query" || !isLiteral(field) || value === "" || strange.has(value)) continue;
      if (!variants.has(value) && !String(value).includes("$id"))
        variants.set(value, variantOf(String(value), variants));
    }
    return mapFields(step, ({ name, value }) => (FIXED_NAME.test(name) ? value : (variants.get(value) ?? value)));
  });
}

/** A single word is cut, because user names and codes have low limits of length. */
function variantOf(value: string, variants: ReadonlyMap<unknown, string>): string {
  if (value.includes(" ")) return `${value} $id`;
  const [, start = value, domain = ""] = /^(.+)(@[^@]+)$/.exec(value) ?? [];
  // Tests add the time to make a value unique, which would change the file at each recording.
  const kept =
    domain === "" ? [...start].slice(0, Math.max(10, start.length - 10)).join("") : start.replace(/\d{6}.*/, "");
  const isTaken = [...variants.values()].includes(`${kept}$id${domain}`);
  return `${kept}${isTaken ? variants.size : ""}$id${domain}`;
}

function isLiteral({ value }: Field): boolean {
  return typeof value === "string" && !value.includes("{{");
}

/** Names each step that others refer to by its path. */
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
