/**
 * Rewrites a MongoDB command so that its result depends only on the data and the simulation. Refuses commands that
 * cannot be made deterministic.
 */
import { Random } from "../../../sim/random.ts";
import { at, type Document, document, documentsIn, isRaw, type Raw, TYPE, type Value } from "../bson.ts";
import { nameOf } from "../wire.ts";
import { ServerError } from "../../kit/channel.ts";
import { SYSTEM_DATABASES } from "./mongod.ts";
import { orderedArray, orderingStages } from "./order.ts";

/**
 * The simulated time and ObjectIds that replace those of the real server. `now` is null in a view or validator
 * definition, which would otherwise keep that time forever.
 */
export type Simulated = {
  readonly now: Raw | null;
  readonly newId: () => Raw;
  /**
   * The salt of the hash by which unordered results are sorted (order.ts). It is the same throughout a run, so that the
   * replies of repeated executions of a request can be compared.
   */
  readonly salt: string;
};

const words = (text: string): ReadonlySet<string> => new Set(text.split(/\s+/));

/** The commands that change the catalogue. They must wait for open transactions on their collections. */
export const DEFINITIONS: ReadonlySet<string> = words(
  "create createIndexes collMod drop dropIndexes deleteIndexes dropDatabase renameCollection",
);
const ON_DATA = words(`find getMore killCursors count distinct aggregate insert update delete findAndModify
  findandmodify listCollections listIndexes ${[...DEFINITIONS].join(" ")}`);
const ON_SERVER = words(
  "ping buildInfo buildinfo connectionStatus logout listDatabases commitTransaction abortTransaction endSessions",
);
const STAGES =
  words(`$addFields $bucket $bucketAuto $count $densify $documents $facet $fill $geoNear $graphLookup $group
  $limit $lookup $match $project $redact $replaceRoot $replaceWith $set $setWindowFields $skip $sort $sortByCount
  $unionWith $unset $unwind`);
const OPERATORS_REFUSED = words("$rand $sampleRate $where $function $accumulator $createUUID $createObjectId");
/** The operators whose results come from hash tables, in an order that differs between processes. */
const SET_OPERATORS = words("$setUnion $setIntersection");
const OPTIONS_REFUSED = {
  tailable: "a tailable cursor",
  timeseries: "a time series",
  clusteredIndex: "a clustered collection",
};

/**
 * Makes `command` deterministic, in place. Throws ServerError for unsupported features. Invalid parts are left for the
 * server to reject.
 */
export function rewrite(command: Document, simulated: Simulated): void {
  const name = nameOf(command);
  requireSupported(name, command);
  const context = DEFINITIONS.has(name) ? { ...simulated, now: null } : simulated;
  for (const each of [command, ...documentsIn(command.get("updates")), ...documentsIn(command.get("deletes"))]) {
    for (const field of ["filter", "query", "q", "validator"]) rewriteFilter(each.get(field), context);
    for (const field of ["let", "projection", "fields"]) change(each, field, (value) => expression(value, context));
    change(each, "pipeline", (stages) => pipeline(stages, context));
  }
  const sort = command.get("sort") ?? new Map<string, Value>();
  if (/^find/.test(name) && searchesText(command.get("filter") ?? command.get("query")) && sort instanceof Map)
    command.set("sort", sort.set("_id", sort.get("_id") ?? directionOf(context.salt)));
  for (const each of documentsIn(command.get("documents"))) if (!each.has("_id")) each.set("_id", context.newId());
  for (const each of documentsIn(command.get("updates")))
    change(each, "u", (value) => update(value, each.get("upsert") ? each.get("q") : undefined, context));
  if (/^findandmodify$/i.test(name))
    change(command, "update", (value) =>
      update(value, command.get("upsert") ? (command.get("query") ?? new Map()) : undefined, context),
    );
}

function directionOf(salt: string): 1 | -1 {
  return new Random(salt, "direction").pick([1, -1] as const);
}

export function refuse(what: string): never {
  throw new ServerError(
    `Seedbed cannot simulate ${what} of MongoDB`,
    "Avoid it in the scenario; see docs/servers/mongodb.md.",
  );
}

function requireSupported(name: string, command: Document): void {
  if (!ON_DATA.has(name) && !ON_SERVER.has(name)) refuse(`the command ${name}`);
  const places = name === "renameCollection" ? [command.get(name), command.get("to")] : [command.get("$db")];
  const system = places.map((each) => String(each).split(".")[0]!).find((each) => SYSTEM_DATABASES.includes(each));
  if (ON_DATA.has(name) && system !== undefined) refuse(`${name} in the database ${system}`);
  for (const [option, what] of Object.entries(OPTIONS_REFUSED)) if (command.get(option)) refuse(what);
  if (at(command, "readConcern", "level") === "snapshot" && !command.has("autocommit"))
    refuse("a snapshot read outside of a transaction");
}

function change(fields: Value | undefined, name: string, make: (value: Value) => Value): void {
  if (fields instanceof Map && fields.has(name)) fields.set(name, make(fields.get(name)!));
}

function rewriteFilter(filter: Value | undefined, context: Simulated): void {
  if (!(filter instanceof Map)) return;
  for (const name of filter.keys()) if (OPERATORS_REFUSED.has(name)) refuse(`the operator ${name}`);
  for (const name of ["$and", "$or", "$nor"])
    for (const each of documentsIn(filter.get(name))) rewriteFilter(each, context);
  change(filter, "$expr", (value) => expression(value, context));
}

function expression(value: Value, context: Simulated): Value {
  if (value === "$$CLUSTER_TIME") refuse(value);
  if (value === "$$NOW" || at(value, "$currentDate") !== undefined)
    return document({ $literal: context.now ?? refuse("the current time in a view or validator") });
  if (Array.isArray(value)) return value.map((each) => expression(each, context));
  if (!(value instanceof Map) || value.has("$literal")) return value;
  for (const [name, each] of value) {
    if (OPERATORS_REFUSED.has(name)) refuse(`the operator ${name}`);
    // The operand of a projection's $elemMatch is a filter, in which "$$NOW" is text.
    if (name !== "$elemMatch") value.set(name, expression(each, context));
  }
  const operator = nameOf(value);
  if (!SET_OPERATORS.has(operator) && operator !== "$setDifference") return value;
  return orderedArray(value, context.salt);
}

function pipeline(stages: Value, context: Simulated): Value {
  if (!Array.isArray(stages)) return stages;
  return stages.flatMap((each) => (each instanceof Map && each.size === 1 ? stage(each, context) : [each]));
}

function stage(given: Document, context: Simulated): Value[] {
  const name = nameOf(given);
  const body = given.get(name)!;
  if (!STAGES.has(name)) refuse(`the stage ${name}`);
  if (name === "$sortByCount") {
    const group = document({ $group: document({ _id: body, count: document({ $sum: 1 }) }) });
    return [...stage(group, context), document({ $sort: document({ count: -1 }) })];
  }
  if (name === "$match") rewriteFilter(body, context);
  else if (name === "$facet" && body instanceof Map)
    for (const facet of body.keys()) change(body, facet, (stages) => pipeline(stages, context));
  else if (["$lookup", "$unionWith", "$graphLookup", "$geoNear"].includes(name)) {
    change(body, "pipeline", (stages) => pipeline(stages, context));
    for (const field of ["let", "startWith", "near"]) change(body, field, (value) => expression(value, context));
    for (const field of ["restrictSearchWithMatch", "query"]) rewriteFilter(at(body, field), context);
  } else given.set(name, expression(body, context));
  return [given, ...orderAfter(name, body, context)];
}

/** Returns the stages to add after a pipeline stage, to order results that MongoDB returns in arbitrary order. */
function orderAfter(name: string, body: Value, { salt }: Simulated): Document[] {
  const output = name === "$group" ? body : at(body, "output");
  const sets = output instanceof Map ? [...output].filter(([, each]) => at(each, "$addToSet") !== undefined) : [];
  const fields = name === "$graphLookup" ? [String(at(body, "as"))] : sets.map(([field]) => field);
  const ordered = (field: string): Document => orderedArray(`$${field}`, salt);
  const stages = fields.length === 0 ? [] : [document({ $set: new Map(fields.map((it) => [it, ordered(it)])) })];
  if (name === "$match" && searchesText(body)) return orderingStages(salt);
  if (name !== "$group") return stages;
  // A constant key, as in countDocuments, gives a single group.
  const key = at(body, "_id");
  return [...stages, ...orderingStages(key === null || typeof key === "number" ? null : salt)];
}

/** True if the filter contains a `$text` search, whose matches come from a hash table in arbitrary order. */
function searchesText(filter: Value | undefined): boolean {
  const parts = ["$and", "$or"].flatMap((name) => documentsIn(at(filter, name)));
  return at(filter, "$text") !== undefined || parts.some(searchesText);
}

/**
 * Rewrites an update to use simulated time, and to give an upserted document a simulated `_id`, which the server would
 * derive from the real clock. `upserted` is the filter of an upsert, and otherwise undefined.
 */
function update(given: Value, upserted: Value | undefined, context: Simulated): Value {
  const needsId = upserted instanceof Map && !fixesId(upserted);
  const withId = (): Document => document({ _id: document({ $ifNull: ["$_id", context.newId()] }) });
  if (Array.isArray(given))
    return [...(pipeline(given, context) as Value[]), ...(needsId ? [document({ $set: withId() })] : [])];
  if (!(given instanceof Map)) return given;
  if (!nameOf(given).startsWith("$")) {
    if (!needsId || given.has("_id")) return given;
    return [document({ $replaceWith: document({ $mergeObjects: [withId(), document({ $literal: given })] }) })];
  }
  const add = (operator: string, field: string, value: Value): boolean => {
    const fields = given.get(operator) ?? new Map<string, Value>();
    if (!(fields instanceof Map) || fields.has(field)) return false;
    return given.set(operator, fields.set(field, value)).size > 0;
  };
  const dates = given.get("$currentDate");
  for (const [field, how] of dates instanceof Map ? dates : []) {
    if (at(how, "$type") === "timestamp") refuse("$currentDate with a timestamp");
    const isDate = typeof how === "boolean" || at(how, "$type") === "date";
    if (isDate && add("$set", field, context.now!)) (dates as Document).delete(field);
  }
  const setsId = [...given.values()].some((fields) => fields instanceof Map && [...fields.keys()].some(isOfId));
  if (needsId && !setsId) add("$setOnInsert", "_id", context.newId());
  return given;
}

/** True if an upsert with this filter takes the new document's `_id` from the filter. */
function fixesId(filter: Document): boolean {
  const isOnly = (list: Value | undefined): boolean => Array.isArray(list) && list.length === 1 && isEquality(list[0]!);
  const isEquality = (value: Value): boolean => {
    if (!(value instanceof Map && nameOf(value).startsWith("$"))) return !isRaw(value) || value.type !== TYPE.regex;
    return value.has("$eq") || isOnly(value.get("$in")) || isOnly(value.get("$all"));
  };
  const either = documentsIn(filter.get("$or"));
  const parts = [...documentsIn(filter.get("$and")), ...(either.length === 1 ? either : [])];
  return [...filter].some(([name, value]) => isOfId(name) && isEquality(value)) || parts.some(fixesId);
}

function isOfId(path: string): boolean {
  return path === "_id" || path.startsWith("_id.");
}
