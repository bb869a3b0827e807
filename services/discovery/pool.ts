/**
 * Keeps the resources that responses have revealed, so that later requests can refer to them in path parameters and
 * foreign keys.
 */
import type { PlainJson } from "../../checkers/history.ts";
import { parametersOf, type Route, resourceOf } from "./routes.ts";
import { distinct, kindOf, plain } from "./words.ts";

export type Entity = {
  readonly kinds: readonly string[];
  /**
   * The resource's scalar fields, by normalized name. Each has a template that later steps use to refer to it, and the
   * value that was seen.
   */
  readonly keys: Map<string, { readonly template: PlainJson; readonly value: PlainJson }>;
  /** The name of the account that created the resource, or null if the resource only appeared in a response. */
  readonly owner: string | null;
  /** The name of the step whose response revealed the resource. */
  readonly step: string;
  /**
   * True if an action created the resource, as a checkout creates an order. The route's path then does not reveal the
   * resource's kind.
   */
  readonly isUnnamed?: boolean;
};

/**
 * A route's path with each parameter replaced by a template. `entities` has the resource for each parameter, or null
 * for a literal id.
 */
export type FilledPath = { readonly path: string; readonly entities: readonly (Entity | null)[] };

type Choice = { readonly template: PlainJson; readonly entity: Entity | null };

const IDS = ["id", "uuid", "uid", "publicid"];
/** Matches normalized field names such as "orderid". Such a field may be all that a response contains of a resource. */
const NAMED_ID = /[a-z](?:id|code)$/;
const HANDLES = ["slug", "key", "code", "username", "name"];
/** Matches keys that only wrap a result, such as "data", and so do not name its kind of resource. */
const ENVELOPE =
  /^(?:\d+|data|results?|items|rows|payload|docs|records|response|body|list|content|node|edges|value|attributes)$/;
export const PERSON: RegExp =
  /^(?:user|profile|author|member|owner|assignee|friend|follower|followee|following|recipient|receiver|sender|customer|me)$/;
const DEPTH_MAX = 4;
const CHOICES_MAX = 3;
const PATHS_MAX = 6;

export class Pool {
  #entities: Entity[] = [];

  get size(): number {
    return this.#entities.length;
  }

  get kinds(): string[] {
    return distinct(this.#entities.flatMap(({ kinds }) => kinds));
  }

  /**
   * Returns the resources in a response body, the main resource first, without adding them to the pool. `word` is the
   * unique word that this session puts into its values. In a list, rows that contain it are preferred.
   */
  collect(step: string, kind: string, body: PlainJson, owner: string | null, word: string): Entity[] {
    const found: Entity[] = [];
    const visit = (value: PlainJson, at: readonly string[], named: string): void => {
      if (typeof value !== "object" || value === null || at.length > DEPTH_MAX) return;
      const members = Object.entries(value).filter(([key]) => /^[^.{}]+$/.test(key)) as [string, PlainJson][];
      if (Array.isArray(value)) {
        const own = members.filter(([, each]) => JSON.stringify(each).includes(word));
        for (const [key, each] of distinct([...own.slice(0, 2), ...members]).slice(0, 2))
          visit(each, [...at, key], named);
        return;
      }
      const scalars = members.filter(
        ([, each]) => typeof each === "number" || (typeof each === "string" && each !== ""),
      );
      const keys = new Map(
        scalars.map(([key, each]) => [
          plain(key),
          { template: `{{${[step, "body", ...at, key].join(".")}}}`, value: each },
        ]),
      );
      const isEnvelope = members.some(([key, each]) => ENVELOPE.test(key) && typeof each === "object" && each !== null);
      if (
        [...keys.keys()].some(
          (key) => IDS.includes(key) || (!isEnvelope && (HANDLES.includes(key) || NAMED_ID.test(key))),
        )
      ) {
        const isMain = found.length === 0;
        found.push({ kinds: distinct([named, ...(isMain ? [kind] : [])]), keys, owner: isMain ? owner : null, step });
      }
      for (const [key, each] of members) visit(each, [...at, key], ENVELOPE.test(key) ? named : kindOf(key));
    };
    visit(body, [], kind);
    if (owner !== null && /^(?:\d+|[\w-]{16,40})$/.test(typeof body === "object" ? "" : String(body)))
      found.push({
        kinds: [kind],
        keys: new Map([["id", { template: `{{${step}.body}}`, value: body }]]),
        owner,
        step,
      });
    return found;
  }

  /** Adds resources to the pool. A resource that is already known only gains the keys that it lacked. */
  add(entities: readonly Entity[]): void {
    for (const entity of entities) {
      const same = this.#entities.find((other) => isSame(entity, other));
      if (same === undefined) this.#entities.push(entity);
      else for (const [key, each] of entity.keys) if (!same.keys.has(key)) same.keys.set(key, each);
    }
  }

  remove(entity: Entity): void {
    this.#entities = this.#entities.filter((other) => other !== entity);
  }

  /**
   * Returns references to the fields of known resources whose normalized name satisfies `isWanted`. Fields of users
   * come last.
   */
  templatesOf(isWanted: (key: string) => boolean): PlainJson[] {
    const all = this.#entities.toSorted((x, y) => Number(x.kinds.includes("user")) - Number(y.kinds.includes("user")));
    return all.flatMap(({ keys }) => [...keys].flatMap(([key, { template }]) => (isWanted(key) ? [template] : [])));
  }

  has(kind: string): boolean {
    return this.#entities.some(({ kinds }) => kinds.includes(kind));
  }

  /**
   * Returns candidate paths for a route, with its parameters filled in, the likeliest first. For a kind of resource,
   * `owners` returns the accounts whose resources are preferred, in order, and `idsOf` the ids of seeded rows.
   */
  pathsOf(
    { path }: Route,
    owners: (kind: string) => readonly string[],
    idsOf: (kind: string) => readonly string[],
  ): FilledPath[] {
    let all = [{ path, entities: [] as (Entity | null)[], rank: 0 }];
    for (const name of parametersOf(path)) {
      const marker = new RegExp(`:${name}\\b`);
      // Consider each segment before the parameter, because the nearest may name no resource, as "ban" in
      // /users/ban/:id.
      const segments = path
        .slice(0, path.search(marker))
        .replace(/^.*:\w+/, "")
        .split("/")
        .map(kindOf);
      const last = resourceOf(path.slice(0, path.search(marker)));
      const kind = this.has(last) ? last : (segments.findLast((each) => each !== "" && this.has(each)) ?? last);
      const choices = this.#choicesOf(name, kind, owners);
      const literal =
        /id$/i.test(name) || choices.length === 0
          ? [...idsOf(kind).slice(0, 1), "1"].map((template) => ({ template, entity: null }))
          : [];
      all = all.flatMap((before) =>
        [...choices, ...literal].map(({ template, entity }, i) => ({
          path: before.path.replace(marker, () => String(template)),
          entities: [...before.entities, entity],
          rank: before.rank + i,
        })),
      );
      all = all.sort((x, y) => x.rank - y.rank).slice(0, PATHS_MAX);
    }
    return all;
  }

  /**
   * Returns references to known resources that suit a body field such as productId, product or toAccountId. `kind` is
   * used if the field's name implies no kind of resource, as with `id` or `to`.
   */
  valuesOf(name: string, kind: string, owners: readonly string[]): PlainJson[] {
    return this.#choicesOf(name, kind, () => owners, true).map(({ template }) => template);
  }

  #choicesOf(name: string, segment: string, owners: (kind: string) => readonly string[], isStrict = false): Choice[] {
    const word = plain(name);
    const [, stem = "", suffix = word] =
      /^(.+?)(id|uuid|slug|code|key|name)$/.exec(word === "username" || word === "uuid" ? "" : word) ?? [];
    const asKind = (kind: string): string => (PERSON.test(kind) && !this.has(kind) ? "user" : kind);
    const kinds = distinct(
      [stem, kindOf(word), ...(isStrict && stem !== "" ? [] : [segment])].filter(Boolean).map(asKind),
    );
    const keys = distinct([suffix, ...(isStrict ? [] : [word]), ...IDS, `${kinds[0]}id`, ...HANDLES]);
    const ranked = (kind: string): Entity[] => {
      const order = owners(kind);
      const rank = ({ owner }: Entity): number => (order.includes(owner ?? "") ? order.indexOf(owner!) : order.length);
      return this.#entities.toSorted((x, y) => rank(x) - rank(y));
    };
    const choice = (entity: Entity, key: string | undefined): Choice[] =>
      key === undefined || !entity.keys.has(key) ? [] : [{ template: entity.keys.get(key)!.template, entity }];
    const ofKind = kinds.flatMap((kind) =>
      ranked(kind)
        .filter((entity) => entity.kinds.includes(kind))
        .flatMap((entity) =>
          choice(
            entity,
            keys.find((key) => entity.keys.has(key)),
          ),
        ),
    );
    const byKey =
      word === "id" || (isStrict && stem === "")
        ? []
        : ranked(word === "username" ? "user" : "").flatMap((entity) => choice(entity, word));
    const [first] = ofKind;
    // Also try a second key of the best resource, because a parameter named "id" may expect a slug.
    const otherKey =
      first === undefined || isStrict ? [] : keys.flatMap((key) => choice(first.entity!, key)).slice(1, 2);
    const created =
      isStrict || ofKind.length + byKey.length > 0
        ? []
        : this.#entities.filter(({ owner, kinds }) => owner !== null && !kinds.includes("user"));
    created.sort((x, y) => Number(y.isUnnamed === true) - Number(x.isUnnamed === true));
    const anyId = created
      .slice(0, 2)
      .flatMap((entity) =>
        choice(
          entity,
          keys.find((key) => entity.keys.has(key)) ?? [...entity.keys.keys()].find((key) => NAMED_ID.test(key)),
        ),
      );
    const exact = ofKind.filter(({ entity }) => entity!.keys.has(suffix));
    const all = [
      ...[...exact, ...(exact.length === 0 ? byKey : []), ...ofKind].slice(0, CHOICES_MAX),
      ...otherKey,
      ...anyId,
    ];
    return all.filter((each, i) => all.findIndex(({ template }) => template === each.template) === i);
  }
}

function isSame(x: Entity, y: Entity): boolean {
  const key = [...IDS, "slug", "username", "email", "key"].find((each) => x.keys.has(each) && y.keys.has(each));
  const isAlike = x.kinds.some((kind) => y.kinds.includes(kind) || (PERSON.test(kind) && y.kinds.includes("user")));
  return key !== undefined && isAlike && x.keys.get(key)!.value === y.keys.get(key)!.value;
}
