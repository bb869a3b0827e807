/** Formats MongoDB commands as `update users {name: "a"} {$inc: {n: 1}}`, and replies as "matched 1, modified 1". */
import { at, type Document, documentsIn, numberOf, type Value } from "./bson.ts";
import { jsonOf } from "./json.ts";
import { isOk, nameOf } from "./wire.ts";

/** The command fields whose values are shown without the field's name. */
const OPERANDS = ["filter", "query", "q", "u", "update", "pipeline", "documents", "indexes"];
const OPTIONS = ["key", "sort", "skip", "upsert", "multi", "remove"];
const DOCUMENTS_SHOWN = 20;

export function commandText(command: Document): string {
  const name = nameOf(command);
  const collection = command.get(name === "getMore" ? "collection" : name);
  const statements = [...documentsIn(command.get("updates")), ...documentsIn(command.get("deletes"))];
  const operands = (statements.length > 0 ? statements.slice(0, DOCUMENTS_SHOWN) : [command]).map((each) =>
    [
      ...OPERANDS.filter((field) => field !== name && each.has(field)).map((field) =>
        field === "documents" ? listText(each.get(field)!) : textOf(each.get(field)!),
      ),
      ...OPTIONS.filter((field) => each.get(field)).map((field) =>
        each.get(field) === true ? field : `${field} ${textOf(each.get(field)!)}`,
      ),
    ].join(" "),
  );
  return [name, typeof collection === "string" ? collection : "", operands.join(", ")].filter(Boolean).join(" ");
}

/** Formats the reply to the command called `name`. */
export function replyText(name: string, reply: Document): string {
  const error = isOk(reply) ? documentsIn(reply.get("writeErrors"))[0] : reply;
  const count = (field: string): number => numberOf(reply.get(field));
  if (error !== undefined) {
    const before = count("n") > 0 ? ` (${count("n")} written)` : "";
    return `ERROR ${numberOf(error.get("code"))}${before}: ${error.get("errmsg")}`;
  }
  const upserted = documentsIn(reply.get("upserted")).length;
  if (name === "insert") return `inserted ${count("n")}`;
  if (name === "delete") return `deleted ${count("n")}`;
  if (name === "update")
    return `matched ${count("n") - upserted}, modified ${count("nModified")}${upserted > 0 ? `, upserted ${upserted}` : ""}`;
  if (at(reply, "lastErrorObject", "upserted") !== undefined && reply.get("value") === null) return "upserted 1";
  const batch = at(reply, "cursor", "firstBatch") ?? at(reply, "cursor", "nextBatch");
  if (batch !== undefined || reply.get("value") === null) return listText(batch ?? []);
  const result = reply.get("value") ?? reply.get("values") ?? reply.get("n");
  return result === undefined ? "ok" : textOf(result);
}

function listText(list: Value): string {
  if (!Array.isArray(list)) return textOf(list);
  const more = list.length > DOCUMENTS_SHOWN ? ", …" : "";
  return list.length === 0 ? "no documents" : list.slice(0, DOCUMENTS_SHOWN).map(textOf).join(", ") + more;
}

function textOf(value: Value): string {
  if (Array.isArray(value)) return `[${value.map(textOf).join(", ")}]`;
  if (value instanceof Map) return `{${[...value].map(([name, each]) => `${name}: ${textOf(each)}`).join(", ")}}`;
  return JSON.stringify(jsonOf(value));
}
