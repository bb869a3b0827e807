/**
 * What each system adds to the package, as plain data in systems/<name>/declaration.ts. Layers, import rules, entry
 * points and the build list follow from it. After a change, run `npm run layers`, which also lists a new system here.
 */
import { DECLARATION as etcd } from "./etcd/declaration.ts";
import { DECLARATION as membership } from "./membership/declaration.ts";
import { DECLARATION as balancer } from "./balancer/declaration.ts";
import { DECLARATION as crdtStore } from "./crdt-store/declaration.ts";
import { DECLARATION as gateway } from "./gateway/declaration.ts";
import { DECLARATION as ranges } from "./ranges/declaration.ts";
import { DECLARATION as supervisor } from "./supervisor/declaration.ts";
import { DECLARATION as mysql } from "./mysql/declaration.ts";
import { DECLARATION as sql } from "./sql/declaration.ts";
import { DECLARATION as storage } from "./storage/declaration.ts";
import { DECLARATION as lsm } from "./lsm/declaration.ts";
import { DECLARATION as blink } from "./blink/declaration.ts";
import { DECLARATION as raft } from "./raft/declaration.ts";
import { DECLARATION as crdt } from "./crdt/declaration.ts";
import { DECLARATION as transactions } from "./transactions/declaration.ts";
import { DECLARATION as organizer } from "./organizer/declaration.ts";
import { DECLARATION as kv } from "./kv/declaration.ts";

export type Declaration = {
  /** The name of the system's folder. */
  readonly name: string;
  /**
   * The system's public entry points. Maps each specifier that users import to the folder of its index.ts, relative to
   * the system's folder.
   */
  readonly entryPoints?: { readonly [specifier: string]: string };
  /** Declares the folder node/, the part of the system that needs Node or a package. It is a layer of its own. */
  readonly node?: {
    /** The layers and files that node/ may import, in addition to `NODE_IMPORTS` in runtime/sources/layers.ts. */
    readonly imports?: readonly string[];
    /** True if node/guest.ts is a guest: an unmodified Node program that runs on a simulated host. */
    readonly hasGuest?: true;
  };
  /** The optional packages that node/ loads with `requirePackages`, or that its guest imports. */
  readonly packages?: { readonly [name: string]: OptionalPackage };
  /**
   * The system's files that the monitors in checkers/<name>/ may import, to decode its formats. checkers/README.md
   * gives the reasons.
   */
  readonly monitorImports?: readonly string[];
  /** Describes scenarios/<name>/. Needed only if those scenarios run guests (unmodified Node programs). */
  readonly scenarios?: {
    /** The layers and files that the system's scenarios may import, in addition to those that every scenario may. */
    readonly imports: readonly string[];
    /**
     * True if all of the system's scenarios run guests. Their tests are then skipped on a version of Node that cannot
     * run guests.
     */
    readonly areAllGuests?: true;
  };
};

/** A package that one feature needs, and that Seedbed does not install. */
export type OptionalPackage = {
  /** The oldest supported version. */
  readonly from: string;
  /** The first version that is not supported. */
  readonly below: string;
  /** The version that the suggested install command names. It runs on every supported version of Node. */
  readonly install: string;
  /**
   * Set if Seedbed must use the same copy of the package as the application. The text advises users who cannot change
   * that copy's version.
   */
  readonly sharedAdvice?: string;
  /**
   * True if another optional package imports this package by name, so that an alias cannot provide a second version.
   */
  readonly isPeer?: true;
  /** In a clone of Seedbed, the directory whose lock file has the package. Default: the root. */
  readonly folder?: string;
};

/** The declarations of all systems. A system is listed after every system whose node/ folder it imports. */
export const DECLARATIONS: readonly Declaration[] = [
  etcd,
  membership,
  balancer,
  crdtStore,
  gateway,
  ranges,
  supervisor,
  mysql,
  sql,
  storage,
  lsm,
  blink,
  raft,
  crdt,
  transactions,
  organizer,
  kv,
];
