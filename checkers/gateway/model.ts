/**
 * A reference model of the gateway's configuration. It follows systems/gateway/docs/gateway.md, and shares no code with
 * the gateway.
 */

/** The fields that a configuration record of any kind may have. */
export type Fields = {
  readonly name?: string;
  readonly authorizerId?: string;
  readonly functionId?: string;
  readonly url?: string;
  readonly type?: string;
  readonly eventType?: string;
  readonly method?: string;
  readonly path?: string;
  readonly allowedOrigins?: readonly string[];
  readonly metadata?: { readonly [label: string]: string };
};

/** Identifies a configuration record. In the record of a space itself, `space` is that space's name. */
export type Place = { readonly space: string; readonly kind: string; readonly id: string };
/** A configuration record with its fields. `isMalformed` is true if the gateway cannot decode the stored value. */
export type Entry = Place & { readonly fields: Fields; readonly isMalformed?: boolean };
export type Stored = Entry & { readonly revision: number };

/** The configuration records, by their key in etcd without the gateway's prefix. */
export type Records = ReadonlyMap<string, Stored>;

/** The space, HTTP method and path to which an event was sent, and the event's type. */
export type Route = Readonly<Record<"space" | "method" | "path" | "type", string>>;

export const SYSTEM_PREFIX = "eventgateway.";

export function keyOf({ space, kind, id }: Place): string {
  return kind === "spaces" ? `spaces/${id}` : `in/${space}/${kind}/${id}`;
}

export function find(records: Records, space: string, kind: string, id: string): Stored | undefined {
  return records.get(keyOf({ space, kind, id }));
}

export function ofKind(records: Records, space: string, kind: string): Stored[] {
  return [...records.values()].filter((each) => each.kind === kind && (kind === "spaces" || each.space === space));
}

/** Returns the keys of the records that a record refers to, and that must therefore exist. */
export function referencesOf({ space, kind, fields }: Entry): string[] {
  if (kind === "spaces") return [];
  const called = kind === "subscriptions" ? fields.functionId : fields.authorizerId;
  const keys = [`spaces/${space}`];
  if (called !== undefined) keys.push(keyOf({ space, kind: "functions", id: called }));
  if (fields.eventType?.startsWith(SYSTEM_PREFIX) === false)
    keys.push(keyOf({ space, kind: "eventtypes", id: fields.eventType }));
  return keys;
}

function segmentsOf(path: string): string[] {
  return path.split("/").filter((segment) => segment !== "");
}

/**
 * Matches a path against a pattern. Returns the path parameters as a query string, or null if the path does not match.
 */
export function paramsOf(pattern: string, path: string): string | null {
  const names: string[] = [];
  const parts = segmentsOf(pattern).map((part) => {
    if (!/^[:*]/.test(part)) return `/${part}`;
    names.push(part.slice(1));
    return part.startsWith(":") ? "/([^/]+)" : "(?:/(.*))?";
  });
  const found = new RegExp(`^${parts.join("")}/?$`).exec(path);
  return found && names.map((name, i) => `${name}=${encodeURIComponent(found[i + 1] ?? "")}`).join("&");
}

/**
 * True if two records conflict: both are synchronous subscriptions, or both CORS rules, and one request can match both.
 */
export function conflict(a: Entry, b: Entry): boolean {
  const isExclusive = ({ kind, fields, isMalformed }: Entry): boolean =>
    isMalformed !== true && (kind === "cors" || fields.type === "sync");
  if (!isExclusive(a) || !isExclusive(b) || a.space !== b.space || keyOf(a) === keyOf(b)) return false;
  if (a.fields.eventType !== b.fields.eventType || a.fields.method !== b.fields.method) return false;
  // Merge the two patterns by taking each literal segment from either. If any path matches both patterns, then a prefix
  // of the merged path does too.
  const x = segmentsOf(a.fields.path!);
  const y = segmentsOf(b.fields.path!);
  const length = Math.max(x.length, y.length);
  const merged = Array.from({ length }, (_, i) => [x[i], y[i]].find((part) => /^[^:*]/.test(part ?? "")) ?? "any");
  const paths = Array.from({ length: length + 1 }, (_, i) => `/${merged.slice(0, i).join("/")}`);
  return paths.some((path) => [a, b].every(({ fields }) => paramsOf(fields.path!, path) !== null));
}

/**
 * Returns the subscriptions or CORS rules that match the route's space, method and path. A subscription must also match
 * the event type.
 */
export function matching(records: Records, kind: "subscriptions" | "cors", route: Route): Stored[] {
  return ofKind(records, route.space, kind).filter(
    ({ fields }) =>
      (kind === "cors" || fields.eventType === route.type) &&
      fields.method === route.method &&
      paramsOf(fields.path!, route.path) !== null,
  );
}

/**
 * True if the record `user` prevents the deletion of `held` by referring to it. A malformed record is assumed to refer
 * to every record of its space that its kind can refer to.
 */
function holds(user: Entry, held: Entry): boolean {
  if (referencesOf(user).includes(keyOf(held))) return true;
  const kinds = { subscriptions: ["functions", "eventtypes"], eventtypes: ["functions"] }[user.kind] ?? [];
  return user.isMalformed === true && user.space === held.space && kinds.includes(held.kind);
}

/** Returns the HTTP statuses with which a POST, PUT or DELETE may be refused. If there are none, it must succeed. */
export function refusalStatuses(records: Records, method: string, entry: Entry): number[] {
  const key = keyOf(entry);
  const others = [...records.values()];
  const found = records.has(key) === (method === "POST") ? [method === "POST" ? 409 : 404] : [];
  if (method === "DELETE") return records.has(key) && others.some((other) => holds(other, entry)) ? [409] : found;
  for (const needed of referencesOf(entry))
    if (!records.has(needed)) found.push(needed.startsWith("spaces/") ? 404 : 400);
    else if (records.get(needed)!.isMalformed === true) found.push(409);
  return others.some((other) => conflict(entry, other)) ? [...found, 409] : found;
}
