/**
 * Messages in the JSON form of etcd's gateway: bytes in base64, 64-bit integers as decimal strings, enums by name, and
 * zero values left out.
 */
import type { Bytes } from "./bytes.ts";
import { ENUMS, type Field, fieldsOf, isEnum, isMessage, make, type Message, type MessageName } from "./messages.ts";

export type Json = null | boolean | number | string | readonly Json[] | { readonly [name: string]: Json };

export function toJson<N extends MessageName>(message: N, record: Message<N>): Json {
  const values = record as { readonly [field: string]: unknown };
  const json: { [name: string]: Json } = {};
  for (const field of fieldsOf(message)) {
    const value = values[field.name];
    if (field.isList) {
      const items = value as readonly unknown[];
      if (items.length > 0) json[field.name] = items.map((item) => itemToJson(field.type, item));
    } else if (value !== field.zero) json[field.name] = itemToJson(field.type, value);
  }
  return json;
}

function itemToJson(type: string, value: unknown): Json {
  if (type === "bytes") return btoa(value as Bytes);
  if (type === "int64") return String(value);
  return isMessage(type) ? toJson(type, value as Message<typeof type>) : (value as Json);
}

/**
 * Parses a message from JSON. Unknown fields are skipped, as in etcd, so that newer clients can talk to older servers.
 * Throws TypeError for a value of the wrong type.
 */
export function fromJson<N extends MessageName>(message: N, json: Json, path: string = message): Message<N> {
  if (json === null || typeof json !== "object" || Array.isArray(json)) return refuse(path, "an object", json);
  const given = json as { readonly [name: string]: Json };
  const values: { [field: string]: unknown } = {};
  for (const field of fieldsOf(message)) {
    const value = given[field.name] ?? given[camelCase(field.name)];
    if (value === undefined || value === null) continue;
    values[field.name] = valueFromJson(field, value, `${path}.${field.name}`);
  }
  return make(message, values as Partial<Message<N>>);
}

function valueFromJson({ type, isList }: Field, value: Json, path: string): unknown {
  if (!isList) return itemFromJson(type, value, path);
  if (!Array.isArray(value)) return refuse(path, "a list", value);
  return (value as readonly Json[]).map((item, i) => itemFromJson(type, item, `${path}[${i}]`));
}

function itemFromJson(type: string, value: Json, path: string): unknown {
  if (isMessage(type)) return fromJson(type, value, path);
  if (type === "bytes") return bytesFromJson(value, path);
  if (type === "int64" || type === "id") {
    const text = typeof value === "number" ? String(value) : value;
    if (typeof text !== "string" || !/^-?\d{1,20}$/.test(text)) return refuse(path, "an integer", value);
    return type === "id" ? String(BigInt(text)) : Number(text);
  }
  if (isEnum(type)) {
    const names: readonly Json[] = ENUMS[type];
    const name = typeof value === "number" ? names[value] : value;
    return names.includes(name ?? null) ? name : refuse(path, `one of ${names.join(", ")}`, value);
  }
  const expected = type === "bool" ? "boolean" : "string";
  return typeof value === expected ? value : refuse(path, `a ${expected}`, value);
}

function bytesFromJson(value: Json, path: string): Bytes {
  if (typeof value !== "string" || value.length % 4 !== 0 || !/^[A-Za-z0-9+/]*={0,2}$/.test(value))
    return refuse(path, "bytes in base64", value);
  return atob(value);
}

function refuse(path: string, expected: string, found: Json): never {
  throw new TypeError(`${path}: expected ${expected}, found ${JSON.stringify(found).slice(0, 80)}.`);
}

/** Converts a snake_case field name to camelCase. etcd's JSON gateway accepts both forms. */
function camelCase(name: string): string {
  return name.replaceAll(/_([a-z])/g, (_, letter: string) => letter.toUpperCase());
}
