/** Messages of etcd's protocol out of what plans say of them. */
import type { PlainJson } from "../../checkers/history.ts";
import { fieldsOf, type Message, type MessageName } from "../../systems/etcd/messages.ts";

/** The whole message again. Fields that it does not have are left out. */
export function messageOf<N extends MessageName>(message: N, record: PlainJson): Message<N> {
  const given = record as { readonly [name: string]: PlainJson };
  const values: { [name: string]: unknown } = {};
  for (const { name, type, kind, isList, zero } of fieldsOf(message)) {
    const value = given[name];
    if (value === undefined) values[name] = zero;
    else if (kind !== "message") values[name] = value;
    else if (isList) values[name] = (value as readonly PlainJson[]).map((item) => messageOf(type as MessageName, item));
    else values[name] = messageOf(type as MessageName, value);
  }
  return values as Message<N>;
}
