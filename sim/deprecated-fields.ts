/**
 * Keeps the deprecated fields of `World` working. They are public, so programs can still read and assign them instead
 * of passing options and hooks. Seedbed itself uses none of them, so readers can skip this file.
 */
import { type Behaviours, behavioursOn, carrying } from "./behaviours.ts";
import type { HostGlobals } from "./engine.ts";
import type { HostHooks, WorldConfig, WorldHooks } from "./world-options.ts";

type Hooks = WorldHooks & HostHooks;

const CONFIG_FIELDS = [
  "eventsMax",
  "epochUs",
  "isCopying",
  "loopStepsMax",
  "hasObservationPoints",
  "hasCommandPoints",
  "hasCodePoints",
] as const;

const HOOK_FIELDS = [
  "onPoint",
  "onTimer",
  "onDueTimers",
  "watchTimer",
  "onPrint",
  "tap",
  "follower",
  "onObserverError",
  "onUncaught",
  "onPaused",
] as const;

/** The base class of World. Each `declare` field is an accessor for the member of that name in `config` or `hooks`. */
export abstract class DeprecatedFields {
  abstract readonly config: WorldConfig;
  abstract readonly hooks: Hooks;

  /** @deprecated Pass the option `eventsMax`, or call `reconfigure`. */
  declare eventsMax: number;
  /** @deprecated Pass the option `clocks.epochUs` to `Control`. */
  declare epochUs: number;
  /** @deprecated Pass the option `copyingPerMillion`. */
  declare isCopying: boolean;
  /** @deprecated Pass the option `loopStepsMax`. */
  declare loopStepsMax: number | null;
  /** @deprecated Pass the option `points`, or call `reconfigure`. */
  declare hasObservationPoints: boolean;
  /** @deprecated Pass the option `points`, or call `reconfigure`. */
  declare hasCommandPoints: boolean;
  /** @deprecated Pass the option `points`, or call `reconfigure`. */
  declare hasCodePoints: boolean;
  /** @deprecated Pass the option `hooks`, or call `listen`. */
  declare onPoint: Hooks["onPoint"];
  /** @deprecated Pass the option `hooks`, or call `listen`. */
  declare onTimer: Hooks["onTimer"];
  /** @deprecated Pass the option `hooks`, or call `listen`. */
  declare onDueTimers: Hooks["onDueTimers"];
  /** @deprecated Pass the option `hooks`, or call `listen`. */
  declare watchTimer: Hooks["watchTimer"];
  /** @deprecated Pass the option `hooks`, or call `listen`. */
  declare onPrint: Hooks["onPrint"];
  /** @deprecated Pass the option `hooks`, or call `listen`. */
  declare tap: Hooks["tap"];
  /** @deprecated Pass the option `hooks`. */
  declare follower: Hooks["follower"];
  /** @deprecated Pass the option `hooks`. */
  declare onObserverError: Hooks["onObserverError"];
  /** @deprecated Pass `onUncaught` in the second argument of the `World` constructor. */
  declare onUncaught: Hooks["onUncaught"];
  /** @deprecated Pass `onPaused` in the second argument of the `World` constructor. */
  declare onPaused: Hooks["onPaused"];

  static {
    for (const name of CONFIG_FIELDS) forward(DeprecatedFields.prototype, name, "config");
    for (const name of HOOK_FIELDS) forward(DeprecatedFields.prototype, name, "hooks");
  }

  /**
   * The world's behaviours as modified through the deprecated setters below, before `hasFixes07` is applied. Null until
   * one of those setters is called.
   */
  #assigned: Behaviours | null = null;
  #hasFixes07 = true;

  /** @deprecated Seedbed reads the behaviour `followsLinux` (behaviours.ts) instead. False in repros of 0.4.0. */
  get followsLinux(): boolean {
    return behavioursOn(this).followsLinux;
  }

  set followsLinux(followsLinux: boolean) {
    this.#change({ followsLinux });
  }

  /**
   * @deprecated Seedbed reads the behaviour `spreadsStalls` (behaviours.ts) instead. False in repros of 0.5.0 and
   * earlier.
   */
  get spreadsStalls(): boolean {
    return behavioursOn(this).spreadsStalls;
  }

  set spreadsStalls(spreadsStalls: boolean) {
    this.#change({ spreadsStalls });
  }

  /**
   * @deprecated Seedbed reads `config.stableSeed` and the behaviour `followsRedis` instead. Null in repros of 0.5.0 and
   * earlier.
   */
  get redisSeed(): string | null {
    return behavioursOn(this).followsRedis ? this.config.stableSeed : null;
  }

  set redisSeed(stableSeed: string | null) {
    if (stableSeed !== null) Object.assign(this.config, { stableSeed });
    this.#change({ followsRedis: stableSeed !== null });
  }

  /**
   * @deprecated Seedbed reads the individual behaviours (behaviours.ts) instead. False in repros of 0.6.0 and earlier.
   */
  get hasFixes07(): boolean {
    return this.#hasFixes07;
  }

  set hasFixes07(value: boolean) {
    this.#change({}, value);
  }

  /**
   * Applies `changes` to the behaviours attached to this world. Setting `hasFixes07` to false does not affect
   * `followsLinux`, `spreadsStalls` or `followsRedis`.
   */
  #change(changes: Partial<Behaviours>, hasFixes07: boolean = this.#hasFixes07): void {
    this.#assigned = { ...(this.#assigned ?? behavioursOn(this)), ...changes };
    this.#hasFixes07 = hasFixes07;
    const { followsLinux, spreadsStalls, followsRedis } = this.#assigned;
    const limited = behavioursOn({ ...carrying(this.#assigned), hasFixes07 });
    // Omit `hasFixes07` from the assignment, because assigning it would call its setter and recurse.
    const { hasFixes07: _, ...carrier } = carrying({ ...limited, followsLinux, spreadsStalls, followsRedis });
    Object.assign(this, carrier);
  }
}

function forward(prototype: DeprecatedFields, name: string, record: "config" | "hooks"): void {
  Object.defineProperty(prototype, name, {
    configurable: true,
    get(this: DeprecatedFields): unknown {
      return Reflect.get(this[record], name);
    },
    set(this: DeprecatedFields, value: unknown): void {
      Reflect.set(this[record], name, value);
    },
  });
}

/** Returns the deprecated members of a host's globals, which are copies of the world's deprecated fields. */
export function deprecatedGlobals(world: DeprecatedFields): Partial<HostGlobals> {
  return { followsLinux: world.followsLinux, spreadsStalls: world.spreadsStalls, redisSeed: world.redisSeed };
}

/**
 * Deprecated members of `Kernel`. A user's own `Kernel`, such as one passed to `Network`, may have these instead of
 * `config` and `hooks`.
 */
export type DeprecatedKernelFields = {
  /** @deprecated Use `hooks`. */
  readonly tap?: Hooks["tap"];
  /** @deprecated Use `config`. */
  readonly hasCommandPoints?: boolean;
  /** @deprecated Use `config`. */
  readonly isCopying?: boolean;
  /** @deprecated Seedbed reads the behaviour `followsLinux` (behaviours.ts) instead. False in repros of 0.4.0. */
  readonly followsLinux?: boolean;
  /**
   * @deprecated Seedbed reads the individual behaviours (behaviours.ts) instead. False in repros of 0.6.0 and earlier.
   */
  readonly hasFixes07?: boolean;
};
