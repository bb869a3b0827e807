/** Each object of a store by key has actors of its own, named `<key>|<actor>`. */
import type { Actor } from "../crdt/index.ts";

/** Builds each name once: keys may be long, and every map has to hash a new string. */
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
