/** The routes of the configuration API. See systems/gateway/docs/gateway.md. */
import type { ZodType } from "zod";
import { HttpError, parseBody, type Request, type Route } from "../../kit/node/routes.ts";
import type { Cache } from "./cache.ts";
import type { Configuration } from "./configuration.ts";
import { folderOf, keyOf, type Place, type Stored } from "./records.ts";
import { existing, placeOfSpace } from "./rules.ts";
import { type Entry, ID_FIELDS, idOf, KINDS_IN_SPACE, type Kind, NAME, SCHEMAS } from "./schemas.ts";
import type { GatewayStatus } from "./types.ts";

export function configRoutes(configuration: Configuration, cache: Cache, status: () => GatewayStatus): Route[] {
  const health = (): object => {
    const { state } = status();
    if (state !== "serving") throw new HttpError(503, `The gateway is ${state}.`);
    return { status: "ok" };
  };
  // Longer paths come first, because a placeholder in a route also matches slashes.
  return [
    ...KINDS_IN_SPACE.flatMap((kind) => recordRoutes(configuration, kind, `/v1/spaces/<space>/${kind}/<id>`)),
    ...KINDS_IN_SPACE.flatMap((kind) => listRoutes(configuration, kind, `/v1/spaces/<space>/${kind}`)),
    ...recordRoutes(configuration, "spaces", "/v1/spaces/<space>"),
    ...listRoutes(configuration, "spaces", "/v1/spaces"),
    { method: "GET", path: "/v1/status", handle: status },
    { method: "GET", path: "/v1/cache", handle: () => contentsOfCache(cache) },
    { method: "GET", path: "/health", handle: health },
  ];
}

function listRoutes(configuration: Configuration, kind: Kind, path: string): Route[] {
  const list = async ({ parts, query }: Request): Promise<object> => {
    const [space] = namesOf(parts);
    const labels = query.getAll("metadata").map(labelOf);
    const parent = space === undefined ? null : placeOfSpace(space);
    const folder = folderOf(space ?? "", kind);
    const { records } = await configuration.read(parent === null ? [folder] : [folder, keyOf(parent)]);
    if (parent !== null) existing(records, parent);
    const ofKind = records.filter(({ place }) => place?.kind === kind);
    const wanted = ofKind.filter(
      ({ entry }) => entry !== null && labels.every(([name, text]) => entry.value.metadata[name] === text),
    );
    const malformed = ofKind.flatMap(({ entry, place }) => (entry === null ? [place!.id] : []));
    return { [kind]: wanted.map(shown), ...(malformed.length > 0 ? { malformed } : {}) };
  };
  const create = async ({ parts, body }: Request): Promise<object> => {
    const entry = entryOf(kind, body);
    const id = idOf(entry);
    const [space = id] = namesOf(parts);
    return { id, ...entry.value, revision: await configuration.create({ space, kind, id }, entry) };
  };
  return [
    { method: "GET", path, query: ["metadata"], handle: list },
    { method: "POST", path, handle: create },
  ];
}

function recordRoutes(configuration: Configuration, kind: Kind, path: string): Route[] {
  const placeOf = (parts: readonly string[]): Place => ({ space: namesOf(parts)[0]!, kind, id: parts.at(-1)! });
  const get = async ({ parts }: Request): Promise<object> => {
    const place = placeOf(parts);
    return shown(existing((await configuration.read([keyOf(place)])).records, place));
  };
  const update = async ({ parts, body }: Request): Promise<object> => {
    const place = placeOf(parts);
    const entry = entryOf(kind, body);
    if (idOf(entry) !== place.id)
      throw new HttpError(400, `${ID_FIELDS[kind].map((field) => `body.${field}`).join(", ")}: cannot be changed.`);
    return { id: place.id, ...entry.value, revision: await configuration.update(place, entry) };
  };
  const remove = async ({ parts }: Request): Promise<object> => {
    const place = placeOf(parts);
    return { id: place.id, revision: await configuration.delete(place) };
  };
  return [
    { method: "GET", path, handle: get },
    { method: "PUT", path, handle: update },
    { method: "DELETE", path, handle: remove },
  ];
}

function entryOf(kind: Kind, body: unknown): Entry {
  return { kind, value: parseBody(SCHEMAS[kind] as ZodType, body) } as Entry;
}

function namesOf(parts: readonly string[]): readonly string[] {
  const wrong = parts.find((part) => !NAME.test(part));
  if (wrong !== undefined) throw new HttpError(404, `path: ${JSON.stringify(wrong)} is not a space or a record.`);
  return parts;
}

function labelOf(filter: string): [name: string, text: string] {
  const at = filter.indexOf("=");
  if (at < 1) throw new HttpError(400, "metadata: expected name=value.");
  return [filter.slice(0, at), filter.slice(at + 1)];
}

function shown({ key, place, entry, revision }: Stored): object {
  if (entry === null) throw new HttpError(500, `${key} is malformed. Replace it with PUT, or delete it.`);
  return { id: place!.id, ...entry.value, revision };
}

function contentsOfCache({ revision, records, malformed }: Cache): object {
  return {
    revision,
    records: Object.fromEntries(records.map((stored) => [stored.key, stored.revision])),
    values: Object.fromEntries(records.map(({ key, entry }) => [key, entry?.value ?? null])),
    malformed,
  };
}
