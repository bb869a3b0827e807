/** Converts the JSON requests of a plan to messages of etcd's protocol. */
import type { PlainJson } from "../../checkers/history.ts";
import { layoutOf, type Message, type MessageName } from "../../systems/etcd/messages.ts";
import type { Values } from "../../systems/etcd/record-access.ts";

/** Builds a complete message from JSON. Missing fields get their zero values, and unknown fields are dropped. */
export function messageOf<N extends MessageName>(message: N, record: PlainJson): Message<N> {
  const { fields, recordOf, valuesOf } = layoutOf(message);
  const given = valuesOf(record as Values) as (PlainJson | undefined)[];
  const values = fields.map(({ place, type, kind, isList, zero }) => {
    const value = given[place];
    if (value === undefined) return zero;
    if (kind !== "message") return value;
    const inner = (item: PlainJson): unknown => messageOf(type as MessageName, item);
    return isList ? (value as readonly PlainJson[]).map(inner) : inner(value);
  });
  return recordOf(values) as Message<N>;
}
