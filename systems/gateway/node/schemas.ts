/** The five kinds of records: their fields and their ids. */
import { createHash } from "node:crypto";
import * as z from "zod";
import { isPattern } from "./paths.ts";
import type { CorsRule, EventType, HttpFunction, Space, Subscription } from "./types.ts";

export type Values = {
  readonly spaces: Space;
  readonly eventtypes: EventType;
  readonly functions: HttpFunction;
  readonly subscriptions: Subscription;
  readonly cors: CorsRule;
};

export type Kind = keyof Values;

/** A record with its kind. */
export type Entry = { [K in Kind]: { readonly kind: K; readonly value: Values[K] } }[Kind];

export const KINDS_IN_SPACE: readonly Kind[] = ["eventtypes", "functions", "subscriptions", "cors"];

/** The event type given to a plain HTTP request that is not a CloudEvent. */
export const HTTP_REQUEST = "http.request";
export const SYSTEM_PREFIX = "eventgateway.";

export const SYSTEM_EVENTS = {
  received: "eventgateway.event.received",
  invoking: "eventgateway.function.invoking",
  invoked: "eventgateway.function.invoked",
  failed: "eventgateway.function.invocationFailed",
} as const;

export const NAME: RegExp = /^[A-Za-z0-9][\w.:-]{0,127}$/;

const name = z
  .string()
  .regex(NAME, 'expected up to 128 letters, digits, ".", ":", "_" or "-", first a letter or digit');
const metadata = z.record(name, z.string()).default({});
const method = z.enum(["GET", "POST", "PUT", "PATCH", "DELETE"]).default("POST");
const path = z
  .string()
  .max(256)
  .refine(isPattern, "expected a path such as /, /users/:id or /files/*rest")
  .default("/");
const url = z
  .string()
  .refine(
    (text) => /^https?:\/\/[^/@\s]+([/?]\S*)?$/.test(text) && URL.canParse(text),
    "expected an http or https URL without a user name",
  );
const origin = z
  .string()
  .refine(
    (text) => text === "*" || (URL.canParse(text) && new URL(text).origin === text),
    'expected "*" or an origin such as https://example.com',
  );

export const SCHEMAS: { readonly [K in Kind]: z.ZodType<Values[K]> } = {
  spaces: z.strictObject({ name, metadata }),
  eventtypes: z.strictObject({
    name: name.refine((text) => !text.startsWith(SYSTEM_PREFIX), `"${SYSTEM_PREFIX}" is reserved for system events`),
    authorizerId: name.optional(),
    metadata,
  }),
  functions: z.strictObject({ functionId: name, url, metadata }),
  subscriptions: z
    .strictObject({ type: z.enum(["sync", "async"]), eventType: name, functionId: name, method, path, metadata })
    .refine((it) => !isSystemEvent(it.eventType) || (it.type === "async" && it.method === "POST" && it.path === "/"), {
      path: ["eventType"],
      message: 'a system event needs the type "async", the method "POST" and the path "/"',
    }),
  cors: z
    .strictObject({
      method,
      path,
      allowedOrigins: z.array(origin).min(1),
      allowedHeaders: z.array(z.string().regex(/^[\w-]+$/, "expected the name of a header")).default([]),
      allowCredentials: z.boolean().default(false),
      metadata,
    })
    .refine((it) => !it.allowCredentials || !it.allowedOrigins.includes("*"), {
      path: ["allowCredentials"],
      message: 'credentials cannot be allowed for the origin "*"',
    }),
};

/** The fields from which a record's id is derived, and which an update therefore cannot change. */
export const ID_FIELDS: { readonly [K in Kind]: readonly (keyof Values[K])[] } = {
  spaces: ["name"],
  eventtypes: ["name"],
  functions: ["functionId"],
  subscriptions: ["type", "eventType", "functionId", "method", "path"],
  cors: ["method", "path"],
};

export function idOf({ kind, value }: Entry): string {
  const parts = ID_FIELDS[kind].map((field) => (value as Record<string, unknown>)[field]);
  if (parts.length === 1) return parts[0] as string;
  // Hash the fields as JSON, because a plain separator could also occur inside a field.
  return createHash("sha256").update(JSON.stringify(parts)).digest("hex").slice(0, 24);
}

export function isSystemEvent(type: string): boolean {
  return Object.values<string>(SYSTEM_EVENTS).includes(type);
}
