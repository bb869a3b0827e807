/** Lists the fields and enum values of etcd's requests, to measure which of them the workloads use. */
import type { Json } from "../../systems/etcd/json.ts";
import { ENUMS, fieldsOf, isEnum, isMessage, type MessageName } from "../../systems/etcd/messages.ts";

/**
 * Adds to `seen` each field that the request sets and each enum value that it uses, including those of nested messages.
 */
export function note(seen: Set<string>, message: MessageName, request: Json): void {
  const given = request as { readonly [name: string]: Json };
  for (const { name, type, isList } of fieldsOf(message)) {
    const value = given[name];
    if (isEnum(type) && !isList) seen.add(`${message}.${name}=${value ?? ENUMS[type][0]}`);
    if (value === undefined) continue;
    seen.add(`${message}.${name}`);
    for (const item of isList ? (value as readonly Json[]) : [value]) {
      if (isMessage(type)) note(seen, type, item);
      else if (isEnum(type)) seen.add(`${message}.${name}=${item}`);
    }
  }
}

/** Returns every field and enum value that requests of these types can use, including those of nested messages. */
export function expectedOf(messages: readonly MessageName[], expected: Set<string> = new Set()): Set<string> {
  for (const message of messages) {
    for (const { name, type } of fieldsOf(message)) {
      if (expected.has(`${message}.${name}`)) continue;
      expected.add(`${message}.${name}`);
      if (isEnum(type)) for (const value of ENUMS[type]) expected.add(`${message}.${name}=${value}`);
      if (isMessage(type)) expectedOf([type], expected);
    }
  }
  return expected;
}
