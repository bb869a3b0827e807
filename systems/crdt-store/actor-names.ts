/** Names the actors of a keyed store as `<key>|<actor>`, because each of its objects counts updates separately. */
import type { Actor } from "../crdt/index.ts";

/**
 * Caches the `<key>|<actor>` names. Keys may be long, and a newly built string would have to be hashed again for every
 * map lookup.
 */
export class ActorNames {
  readonly #byKey: Map<string, Map<Actor, Actor>> = new Map();

  within(key: string, actor: Actor): Actor {
    let names = this.#byKey.get(key);
    if (names === undefined) this.#byKey.set(key, (names = new Map()));
    let name = names.get(actor);
    if (name === undefined) names.set(actor, (name = `${key}|${actor}`));
    return name;
  }
}
