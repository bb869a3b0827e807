/**
 * Finds the request that redeems the link or code in an email: either the link itself, or a route that takes its token.
 */
import { filled } from "../default-client/http-request.ts";
import type { Step } from "../flows/flow.ts";
import type { ReceivedResponse } from "../flows/http.ts";
import type { MailValues } from "../flows/mail.ts";
import { WRITE_SCORE } from "../probe/server-traffic.ts";
import type { Explorer, Visit, VisitResult } from "./explorer.ts";
import { roleOf } from "./order.ts";
import { matches, nameOf, type Route } from "./routes.ts";
import { isAccepted } from "./search.ts";
import { plain, wordsOf } from "./words.ts";

type Visitor = (route: Route, visit: Visit) => Promise<VisitResult>;

const SECRET = /token|code|otp|^(?:pin|hash|key|secret)$/i;
const REDEEMING = /verif|confirm|accept|reset|redeem|activat|callback|consume|claim|join|magic|otp/i;
const CANDIDATES_MAX = 5;

/**
 * Redeems the link or code in the email that the request `origin` triggered, and returns the route that accepted it.
 * Returns undefined if there was no such email, or no route accepts it.
 */
export async function redeemMail(
  explorer: Explorer,
  routes: readonly Route[],
  origin: VisitResult,
  visit: Visitor,
): Promise<Route | undefined> {
  const { journal, accounts } = explorer;
  const { outgoing } = origin.outcome.response as ReceivedResponse;
  await outgoing?.untilMail();
  const mail = outgoing?.mail();
  if (!mail || (mail.token ?? mail.code) === undefined) return;
  const reference = (part: string): string => `{{${origin.step.name}.mail.${part}}}`;
  const given = (name: string): string | undefined => {
    if (/^(?:e-?mail|phone\w*|identifier)$/i.test(name)) return reference("to");
    if (Object.hasOwn(mail.query, name)) return reference(`query.${name}`);
    const isCode = mail.token === undefined || (mail.code !== undefined && /code|otp|pin/i.test(name));
    return SECRET.test(name) ? reference(isCode ? "code" : "token") : undefined;
  };
  const account =
    accounts.find(({ values }) => filled(values.get("email") ?? "", journal.number) === mail.to) ??
    origin.target.account;
  for (const route of candidatesFor(mail, origin.step, routes)) {
    const pattern = nameOf(route).split("/");
    const edit = (step: Step): Step => {
      if (route.graphql !== undefined) return step;
      if (isLinked(route, mail)) return { ...step, request: `GET ${reference("link")}` };
      const parts = step.request
        .split("/")
        .map((part, i) => (pattern[i]?.[0] === ":" && given(pattern[i].slice(1))) || part);
      const query = queryNamesOf(mail).map((name) => `${name}=${given(name)}`);
      return {
        ...step,
        request: parts.join("/") + (route.method === "GET" && !step.request.includes("?") ? `?${query.join("&")}` : ""),
      };
    };
    const isEntry = account?.tokens.access === undefined || /pass|reset/i.test(route.path);
    const { step, outcome } = await visit(route, { account, given, edit, role: isEntry ? "credentials" : "action" });
    if (!isAccepted(outcome) || !/\.mail\.(?!to\})/.test(JSON.stringify(step))) continue;
    // A GET that writes nothing has not redeemed the token. It may only show the form that posts it.
    if (route.method === "GET" && (await outcome.work!()) < WRITE_SCORE) continue;
    return route;
  }
  return undefined;
}

function queryNamesOf({ query, token }: MailValues): string[] {
  return [...new Set([...Object.keys(query), token === undefined ? "code" : "token"])];
}

function isLinked(route: Route, { link = "" }: MailValues): boolean {
  return link !== "" && route.path !== "/" && matches(nameOf(route), `GET ${link.replace(/^\w+:\/\/[^/]*/, "")}`);
}

/**
 * Returns the routes that may redeem an email's token, the likeliest first: the linked route, then routes that take a
 * token or share words with the email and with the request that triggered it.
 */
function candidatesFor(mail: MailValues, origin: Step, routes: readonly Route[]): Route[] {
  const context = plain(`${origin.route} ${mail.link?.split("?")[0]} ${mail.subject}`);
  const takesSecret = ({ path, fields }: Route): boolean =>
    /:\w*(?:token|code)/i.test(path) || fields.some((field) => SECRET.test(field.path.at(-1) ?? ""));
  const rank = (route: Route): number =>
    100 * Number(isLinked(route, mail)) +
    2 * Number(takesSecret(route)) +
    wordsOf(route.path)
      .split(" ")
      .filter((word) => context.includes(word.slice(0, 5))).length;
  return routes
    .filter(
      (route) =>
        nameOf(route) !== origin.route &&
        !/refresh|logout|delete/.test(roleOf(route)) &&
        !/declin|reject|resend/i.test(route.path),
    )
    .filter((route) => isLinked(route, mail) || takesSecret(route) || REDEEMING.test(route.path))
    .sort((x, y) => rank(y) - rank(x))
    .slice(0, CANDIDATES_MAX);
}
