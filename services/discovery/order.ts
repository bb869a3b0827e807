/**
 * Infers the role of each route (sign-up, create, delete and so on) from its method and path, and sorts routes into an
 * order in which their requests can succeed.
 */
import { parametersOf, type Route, resourceOf } from "./routes.ts";

export type Role =
  | "read"
  | "sign-up"
  | "login"
  | "create"
  | "update"
  /** A write that fits no other role, such as a like, a payment or a request for a password reset. */
  | "action"
  | "delete"
  /** A write that may lock an account out, such as a ban, or that reverses this. */
  | "sanction"
  | "refresh"
  | "credentials"
  | "logout"
  | "delete-account";

const SOCIAL = /google|facebook|apple|github|twitter|oauth|saml|sso|magic/;
const ACCOUNT = /^(?:user|me|profile|account|self|auth)$/;
const ACTION =
  /(?:^|[/_-])(?:un\w+|cancel|refund|close|archive|block|reject|revoke|complete|finish|checkout|withdraw\w*|transfers?|forgot|reset|verify|confirm|resend|clear|release|return)(?:$|[/_-])/;
/**
 * Matches the paths of actions that undo or end something, such as a cancellation. They are sent after the other
 * actions.
 */
export const ENDING: RegExp =
  /(?:^|[/_-])(?:un[a-z]+|cancel|refund|close|archive|block|reject|revoke|clear|release|return)(?:$|[/_-])/;
const ROLES: readonly Role[] = [
  ...(["sign-up", "login", "create", "read", "update", "action", "delete"] as const),
  ...(["refresh", "credentials", "logout", "sanction", "delete-account"] as const),
];

export function roleOf({ method, path: given }: Pick<Route, "method" | "path">): Role {
  const path = given.toLowerCase().replace(/\/$/, "");
  const isPlain = !path.includes(":");
  if (/log-?_?out|sign-?_?out/.test(path) || (method === "DELETE" && /\/sessions?$/.test(path))) return "logout";
  if (method === "GET") return "read";
  if (method === "DELETE" || /\/(?:delete|remove|destroy)(?:\/:\w+)?$/.test(path))
    return ACCOUNT.test(resourceOf(path)) && !/accounts\/:/.test(path) ? "delete-account" : "delete";
  if (/(?:^|[/_-])(?:(?:un)?(?:ban|suspend)|[dr]eactivate)(?:$|[/_-])/.test(path)) return "sanction";
  if (/refresh/.test(path)) return "refresh";
  if (
    /(?:change|update)[-_/]?(?:password|email)|(?:me|user|profile|account|:\w+)\/(?:password|email)$|password[-_/]?(?:change|update)/.test(
      path,
    )
  )
    return "credentials";
  if (method !== "POST") return ENDING.test(path) ? "action" : "update";
  if (
    isPlain &&
    /\/(?:sign[-_]?up|register|registrations?|(?:create|setup)[-_]?admin)(?:\/(?:email|local|user))?$/.test(path)
  )
    return "sign-up";
  if (
    isPlain &&
    /\/(?:log[-_]?in|sign[-_]?in|authenticate|auth|sessions?|(?:auth\/|access[-_]?)?tokens?)(?:\/(?:email|local|password))?$/.test(
      path,
    ) &&
    !SOCIAL.test(path)
  )
    return "login";
  return ACTION.test(path) || /:\w+(?:\/\w*[^s/])?$/.test(path) ? "action" : "create";
}

/**
 * Sorts routes by role, so that parents are created before their children and deleted after them. Other ties keep the
 * order of declaration, which is reversed for deletions.
 */
export function ordered<R extends Pick<Route, "method" | "path">>(routes: readonly R[]): R[] {
  const keyOf = (route: R): number[] => {
    const role = roleOf(route);
    const depth = parametersOf(route.path).length;
    const index = routes.indexOf(route);
    // Delete in reverse order of declaration, because later resources tend to refer to earlier ones. A route that
    // deletes a whole collection comes last.
    if (role === "delete") return [ROLES.indexOf(role), -depth, -route.path.split("/").length, -index];
    if (role === "sanction") return [ROLES.indexOf(role), Number(/\b(?:un|re)/.test(route.path)), 0, index];
    if (role === "delete-account") return [ROLES.indexOf(role), -depth, 0, index];
    return [ROLES.indexOf(role), role === "action" ? Number(ENDING.test(route.path)) : depth, 0, index];
  };
  const keys = new Map(routes.map((route) => [route, keyOf(route)]));
  return routes.toSorted(
    (x, y) =>
      keys
        .get(x)!
        .map((key, i) => key - keys.get(y)![i]!)
        .find((each) => each !== 0) ?? 0,
  );
}
