/**
 * Isolates each boot's changes to the built-in objects that all guests share. The changes are removed when another host
 * runs, and reapplied afterwards. Comparing all objects at every switch is too slow, so that happens only after a
 * module was loaded. Otherwise, additions to the language's objects are detected by counting keys, and definitions by
 * wrapping `defineProperty`.
 */
import type { HostGlobals } from "../../sim/engine.ts";
import { current, proxied } from "../guards/kit.ts";
import { isOwnValue } from "../guards/own-values.ts";

type Properties = Map<PropertyKey, PropertyDescriptor>;
type Shared = {
  readonly name: string;
  readonly object: object;
  readonly first: Properties;
  /**
   * The properties seen by a host that has not changed this object: the originals, plus changes not attributed to any
   * boot.
   */
  readonly common: Properties;
  readonly slots: Map<PropertyKey, Slot>;
};
type Slot = { readonly shared: Shared; readonly key: PropertyKey };
/** One boot's values for the shared properties that it has changed. Undefined means that it deleted the property. */
type Own = Map<Slot, PropertyDescriptor | undefined>;

/**
 * A change to a shared object that was detected too late to attribute to a boot. All hosts see it until the run ends.
 */
export type UnattributedChange = { readonly name: string; readonly value: unknown };

// Keep references to the original functions, because guests may replace them.
const { defineProperty, deleteProperty, getOwnPropertyDescriptor, ownKeys } = Reflect;
const { keys, is } = Object;

export class OwnProperties {
  readonly #shared = new Map<object, Shared>();
  readonly #counted: { readonly shared: Shared; readonly listed: object; count: number }[] = [];
  readonly #ofBoots = new WeakMap<HostGlobals, Own>();
  readonly #unattributedChanges: UnattributedChange[] = [];
  /** The changes currently applied to the shared objects, which belong to the boot that ran last. */
  #own: Own = new Map();
  #hasLoaded = false;

  /** Must be called in an event of a host. */
  constructor() {
    this.#ofBoots.set(current()!, this.#own);
  }

  has(object: object): boolean {
    return this.#shared.has(object);
  }

  add(name: string, object: object, isCounted = false): void {
    const first = propertiesOf(object);
    const shared = { name, object, first, common: new Map(first), slots: new Map() };
    this.#shared.set(object, shared);
    if (isCounted) this.#counted.push({ shared, listed: proxied.get(object) ?? object, count: keys(object).length });
  }

  /**
   * Attributes a property definition to the current boot. Returns the descriptor made configurable, so that it can be
   * removed later.
   */
  beforeDefinition(object: object, key: PropertyKey, descriptor: PropertyDescriptor): PropertyDescriptor {
    const shared = this.#shared.get(object);
    if (shared === undefined || current() === null || Object(descriptor) !== descriptor) return descriptor;
    if (getOwnPropertyDescriptor(object, key)?.configurable === false) return descriptor;
    this.#claim(shared, typeof key === "symbol" ? key : String(key));
    return Object.create(descriptor, { configurable: { value: true } });
  }

  beforeModule(): void {
    if (!this.#hasLoaded) this.unattributedChanges();
    this.#hasLoaded = true;
  }

  switchTo(boot: HostGlobals): void {
    const own = this.#own;
    const next = this.#ofBoots.get(boot) ?? new Map();
    if (own === next) return;
    this.#ofBoots.set(boot, next);
    this.#collect();
    this.#own = next;
    if (own.size + next.size === 0) return;
    for (const slot of own.keys()) {
      own.set(slot, getOwnPropertyDescriptor(slot.shared.object, slot.key));
      if (!next.has(slot)) write(slot.shared.object, slot.key, slot.shared.common.get(slot.key));
    }
    for (const [{ shared, key }, descriptor] of next) write(shared.object, key, descriptor);
    for (const each of this.#counted) each.count = keys(each.listed).length;
  }

  /**
   * Compares all shared objects, and returns every change in this run so far that could not be attributed to a boot.
   */
  unattributedChanges(): readonly UnattributedChange[] {
    this.#collect();
    for (const [{ name, object, common }, key] of this.#unclaimed()) {
      const found = getOwnPropertyDescriptor(object, key);
      if (found === undefined) common.delete(key);
      else common.set(key, found);
      this.#unattributedChanges.push({ name: `${name}.${String(key)}`, value: found?.get ?? found?.value });
    }
    return this.#unattributedChanges;
  }

  /**
   * Returns the names of changes that cannot be attributed to a boot. It has no side effects, so runs need not all call
   * it.
   */
  pendingUnattributedNames(): string[] {
    const isAdded = (shared: Shared, key: PropertyKey): boolean =>
      typeof key === "string" && !shared.common.has(key) && this.#counted.some((each) => each.shared === shared);
    return (this.#hasLoaded ? [] : this.#unclaimed())
      .filter(([shared, key]) => !isAdded(shared, key))
      .map(([{ name }, key]) => `${name}.${String(key)}`);
  }

  restore(): void {
    for (const { object, first, slots } of this.#shared.values())
      for (const key of [...slots.keys(), ...changedKeys(first, object)]) write(object, key, first.get(key));
  }

  #collect(): void {
    if (this.#hasLoaded) for (const [shared, key] of this.#unclaimed()) this.#claim(shared, key);
    this.#hasLoaded = false;
    for (const each of this.#counted) {
      const { shared } = each;
      const now = keys(each.listed);
      if (now.length === each.count && this.#own.size === 0) continue;
      each.count = now.length;
      for (const key of now) if (!shared.common.has(key)) this.#claim(shared, key);
    }
  }

  #unclaimed(): (readonly [Shared, PropertyKey])[] {
    const found: (readonly [Shared, PropertyKey])[] = [];
    for (const shared of this.#shared.values())
      for (const key of changedKeys(shared.common, shared.object))
        if (!this.#own.has(shared.slots.get(key)!) && !isOwnValue(shared.object, key)) found.push([shared, key]);
    return found;
  }

  #claim(shared: Shared, key: PropertyKey): void {
    if (isOwnValue(shared.object, key)) return;
    const slot = shared.slots.get(key) ?? { shared, key };
    shared.slots.set(key, slot);
    // Store a placeholder. The property's real value is saved at the next switch to another boot.
    this.#own.set(slot, undefined);
  }
}

function write(object: object, key: PropertyKey, descriptor: PropertyDescriptor | undefined): void {
  if (descriptor === undefined) deleteProperty(object, key);
  else defineProperty(object, key, descriptor);
}

export function propertiesOf(object: object): Properties {
  return new Map(ownKeys(object).map((key) => [key, getOwnPropertyDescriptor(object, key)!]));
}

/**
 * Returns the keys added, changed or deleted since `before`. Former accessors never count as changed, because Node
 * replaces many with their value on first read.
 */
export function changedKeys(before: Properties, object: object): PropertyKey[] {
  const changed: PropertyKey[] = [];
  let kept = 0;
  for (const key of ownKeys(object)) {
    const old = before.get(key);
    const now = getOwnPropertyDescriptor(object, key)!;
    if (old !== undefined) kept++;
    if (old === undefined || (old.get === undefined && !is(old.value, now.get ?? now.value))) changed.push(key);
  }
  if (kept < before.size)
    for (const key of before.keys()) if (getOwnPropertyDescriptor(object, key) === undefined) changed.push(key);
  return changed;
}
