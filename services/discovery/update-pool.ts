/** Updates the pool of known resources after a successful request. */
import type { ReceivedResponse } from "../flows/http.ts";
import { jsonOrText } from "../flows/session.ts";
import { filled, wordOf } from "../default-client/http-request.ts";
import { leavesOf } from "./accounts.ts";
import type { Role } from "./order.ts";
import type { Entity, Pool } from "./pool.ts";
import type { Attempt } from "./search.ts";
import { plain } from "./words.ts";

/**
 * `kind` is the kind of resource that the route is about. `number` is the session number, from which placeholders such
 * as `$id` are filled.
 */
type RequestContext = { readonly role: Role; readonly kind: string; readonly owner: string; readonly number: number };

/**
 * Records the resources in a response, or forgets a deleted resource. Returns the resource that the request created, if
 * any.
 */
export function updatePool(
  pool: Pool,
  { step, target, outcome }: Attempt,
  { role, kind, owner, number }: RequestContext,
): Entity | undefined {
  const response = outcome.response as ReceivedResponse;
  const isCreation = ["create", "sign-up", "login"].includes(role) || (role === "action" && response.status === 201);
  const found = pool.collect(step.name!, kind, jsonOrText(response.text), isCreation ? owner : null, wordOf(number));
  const named = target.filled.entities.at(-1) ?? null;
  if (role === "delete" || role === "delete-account") {
    if (named !== null && /:\w+(?:\/(?:delete|remove|destroy))?$/.test(step.route!) && named.kinds.includes(kind))
      pool.remove(named);
    return undefined;
  }
  // An update may change the resource's keys, as a new title changes the slug.
  if (role === "update" && named !== null && found[0]?.kinds.some((each) => named.kinds.includes(each)))
    for (const [key, each] of found[0].keys) if (named.keys.get(key)?.value !== each.value) named.keys.set(key, each);
  if (isCreation && role !== "login") {
    // Unique values in the request body also identify the new resource, even if the response does not repeat them.
    const main = found[0] ?? { kinds: [kind], keys: new Map(), owner, step: step.name! };
    for (const { path, value } of leavesOf(step.body ?? {}))
      if (typeof value === "string" && value.includes("$id") && path.length > 0 && !main.keys.has(plain(path.at(-1)!)))
        main.keys.set(plain(path.at(-1)!), { template: value, value: filled(value, number) });
    if (main.keys.size > 0) found[0] = { ...main, isUnnamed: role === "action" };
  }
  pool.add(found);
  return isCreation ? found[0] : undefined;
}
