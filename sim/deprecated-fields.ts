/**
 * The fields through which programs configured a World before it took options and hooks. They were released, so each
 * can still be read and assigned. Seedbed itself uses none of them, and this file can be skipped.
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
  /** @deprecated Pass it in the constructor's second argument. */
  declare onUncaught: Hooks["onUncaught"];
  /** @deprecated Pass it in the constructor's second argument. */
  declare onPaused: Hooks["onPaused"];

  static {
    for (const name of CONFIG_FIELDS) forward(DeprecatedFields.prototype, name, "config");
    for (const name of HOOK_FIELDS) forward(DeprecatedFields.prototype, name, "hooks");
  }

  /** The world's behaviours before `hasFixes07` is applied to them. Null until a field below is assigned. */
  #assigned: Behaviours | null = null;
  #hasFixes07 = true;

  /** @deprecated False in repros of 0.4.0. Seedbed reads the behaviour of this name. */
  get followsLinux(): boolean {
    return behavioursOn(this).followsLinux;
  }

  set followsLinux(followsLinux: boolean) {
    this.#change({ followsLinux });
  }

  /** @deprecated False in repros of 0.5.0 and earlier. Seedbed reads the behaviour of this name. */
  get spreadsStalls(): boolean {
    return behavioursOn(this).spreadsStalls;
  }

  set spreadsStalls(spreadsStalls: boolean) {
    this.#change({ spreadsStalls });
  }

  /** @deprecated Null in repros of 0.5.0 and earlier. Seedbed reads `config.stableSeed` and `followsRedis`. */
  get redisSeed(): string | null {
    return behavioursOn(this).followsRedis ? this.config.stableSeed : null;
  }

  set redisSeed(stableSeed: string | null) {
    if (stableSeed !== null) Object.assign(this.config, { stableSeed });
    this.#change({ followsRedis: stableSeed !== null });
  }

  /** @deprecated False in repros of 0.6.0 and earlier. Seedbed reads the behaviours instead. */
  get hasFixes07(): boolean {
    return this.#hasFixes07;
  }

  set hasFixes07(value: boolean) {
    this.#change({}, value);
  }

  /** Replaces the behaviours that the world carries. `hasFixes07` has no effect on the other three fields. */
  #change(changes: Partial<Behaviours>, hasFixes07: boolean = this.#hasFixes07): void {
    this.#assigned = { ...(this.#assigned ?? behavioursOn(this)), ...changes };
    this.#hasFixes07 = hasFixes07;
    const { followsLinux, spreadsStalls, followsRedis } = this.#assigned;
    const limited = behavioursOn({ ...carrying(this.#assigned), hasFixes07 });
    // Assigning the carrier's own `hasFixes07` would call the setter again.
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

/** The deprecated members of a host's globals, which repeat those of its world. */
export function deprecatedGlobals(world: DeprecatedFields): Partial<HostGlobals> {
  return { followsLinux: world.followsLinux, spreadsStalls: world.spreadsStalls, redisSeed: world.redisSeed };
}

/** The members that a program's own Kernel, which it may pass to `Network`, has in place of `config` and `hooks`. */
export type DeprecatedKernelFields = {
  /** @deprecated Use `hooks`. */
  readonly tap?: Hooks["tap"];
  /** @deprecated Use `config`. */
  readonly hasCommandPoints?: boolean;
  /** @deprecated Use `config`. */
  readonly isCopying?: boolean;
  /** @deprecated False in repros of 0.4.0. Seedbed reads the behaviour of this name. */
  readonly followsLinux?: boolean;
  /** @deprecated False in repros of 0.6.0 and earlier. Seedbed reads the behaviours instead. */
  readonly hasFixes07?: boolean;
};
