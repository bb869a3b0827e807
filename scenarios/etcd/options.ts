/** What requests can say, and what some have said: every field, and every value of an enum. */
import type { Json } from "../../systems/etcd/json.ts";
import { ENUMS, fieldsOf, isEnum, isMessage, type MessageName } from "../../systems/etcd/messages.ts";

/** Notes each option that a request makes use of, and each value of an enum. */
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

/** All that `note` can find in requests of these types. */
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
