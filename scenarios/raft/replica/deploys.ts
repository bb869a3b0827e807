/**
 * Deploys and rolls back releases of the KV store that runs on `startReplica`, and checks the library's response.
 *
 * In a run with versions, release N declares version N - 1 of the state machine. Some runs also submit probes: commands
 * that change no key of the store, and for which `apply` may throw. A probe has the same outcome on all members, so none
 * may report a divergence.
 */
import type { Eventually } from "../../../run/scenario.ts";
import type { Host } from "../../../sim/host.ts";
import { Random } from "../../../sim/random.ts";
import {
  type ApplyContext,
  ReplicaError,
  type ReplicaOptions,
  type ReplicaStatus,
  type VersionOptions,
} from "../../../systems/raft/index.ts";
import type { ReplicaContext } from "../settings.ts";
import type { Ledger } from "./ledger.ts";

/** The fields that the releases add to the store's state. */
type Additions = {
  /**
   * The version to which the state has been migrated. It is in a nested object, because real migrations mostly change
   * nested data.
   */
  schema: { version: number };
};
/**
 * The state machine of one release of the store. If the release declares no version, `apply` gets no third argument.
 */
export type Definition<State, Command, Result> = Pick<
  ReplicaOptions<State, Command, Result>,
  "initial" | "stateCodec"
> &
  Partial<Pick<VersionOptions<State, Command, Result>, "version" | "upgrade">> & {
    readonly apply: (state: State, command: Command, context?: ApplyContext) => Result;
  };

/** A test command, for which `apply` throws if `probe` is true. */
type Probe = { readonly probe: boolean };
type Submitter = { status(): ReplicaStatus; submit(command: never): Promise<unknown> };

const NEWEST = 3;
const DEPLOY_PER_MILLION = 250_000;
const ROLLBACK_PER_MILLION = 50_000;
const PROBE_PER_MILLION = 100_000;
const WITHIN_US = 20_000_000;

export class Releases {
  readonly #ledger: Ledger;
  readonly #hasVersions: boolean;
  readonly #hasProbes: boolean;
  /** The release that each host runs at its next start. */
  readonly #installed: Map<string, number> = new Map();
  /** The highest version that each host has ever declared. */
  readonly #highest: Map<string, number> = new Map();
  /** The release with which each host last started. */
  readonly #running: Map<string, number> = new Map();
  readonly #first: number;
  /** The highest version that an operator has seen the group at. */
  #groupVersion = 0;

  constructor(ledger: Ledger, settings: ReplicaContext["settings"]) {
    const random = new Random(String(settings.transferDraw), "releases");
    this.#ledger = ledger;
    this.#hasVersions = settings["hasVersions"] === true;
    this.#hasProbes = settings["hasProbes"] === true;
    this.#first = this.#hasVersions ? random.between(1, 2) : 1;
  }

  /** Returns the state machine of the release that is installed on the host, as a wrapper around the store's own. */
  definitionFor<State, Command, Result>(
    host: Host,
    store: Definition<State, Command, Result>,
    random: Random,
  ): Definition<State, Command, Result> {
    // A host that has crashed may also come back with another release, as after a failed deploy.
    if (this.#running.has(host.name) && this.#ledger.isUnderFaults()) this.#drawRelease(host, random);
    const release = this.#installed.get(host.name) ?? this.#first;
    const version = release - 1;
    this.#running.set(host.name, release);
    this.#highest.set(host.name, Math.max(version, this.#highest.get(host.name) ?? 0));
    return {
      ...(version > 0 && { version, upgrade: (state, to) => this.#upgrade(host, state as Additions, to) }),
      initial: () => ({ ...store.initial(), schema: { version } }),
      apply: (state, command, context) => {
        const schema = (state as Additions).schema.version;
        const groupVersion = context?.version ?? 0;
        const details = (): string =>
          `code of version ${version} applies a command at version ${groupVersion} to a state of version ${schema}`;
        host.always(schema === groupVersion && schema <= version, "replica-versions", details);
        const { probe } = command as Partial<Probe>;
        if (probe === undefined) return store.apply(state, command);
        if (probe) throw new RangeError("This code does not know probes.");
        return undefined as Result;
      },
    };
  }

  #upgrade(host: Host, { schema }: Additions, to: number): void {
    const { canChange, founders } = this.#ledger;
    // Check only a group with fixed membership. In other groups, the voters may have changed since the leader proposed
    // this version.
    const behind = canChange ? undefined : founders.find((name) => (this.#highest.get(name) ?? 0) < to);
    host.always(behind === undefined, "replica-versions", () => `version ${to} begins, but ${behind} never had it`);
    host.always(schema.version === to - 1, "replica-versions", () => `version ${to} follows version ${schema.version}`);
    host.mark("kv.state-migrated");
    schema.version = to;
  }

  #drawRelease(host: Host, random: Random): void {
    const release = this.#installed.get(host.name) ?? this.#first;
    if (!this.#hasVersions || release !== (this.#running.get(host.name) ?? release)) return;
    if (release > 1 && random.chance(ROLLBACK_PER_MILLION)) this.#installed.set(host.name, release - 1);
    else if (release < NEWEST && random.chance(DEPLOY_PER_MILLION)) this.#installed.set(host.name, release + 1);
  }

  /**
   * Runs one step of a host's simulated operator, which may install another release, or submit a test command that may
   * throw. Returns true if the replica must be restarted.
   */
  takeTurn(host: Host, replica: Submitter, random: Random): boolean {
    const { role, version, divergence } = replica.status();
    const falseAlarm = (): string => `every command had one outcome everywhere, but the status says: ${divergence}`;
    host.always(divergence === null, "replica-no-false-alarm", falseAlarm);
    const release = this.#running.get(host.name)!;
    this.#groupVersion = Math.max(this.#groupVersion, version);
    const hasHalted = role === "refused" && version >= release;
    if (hasHalted) host.mark("kv.old-code-halted");
    // The group refuses to add a host with older code.
    const isTooOld = role === "waiting" && this.#groupVersion >= release;
    if (hasHalted || (isTooOld && (!this.#ledger.isUnderFaults() || random.chance(DEPLOY_PER_MILLION)))) {
      this.#installed.set(host.name, this.#groupVersion + 1);
      return true;
    }
    if (!this.#ledger.isUnderFaults()) return false;
    if (this.#hasProbes && random.chance(PROBE_PER_MILLION)) void submitProbe(replica, random.chance(500_000));
    this.#drawRelease(host, random);
    return (this.#installed.get(host.name) ?? release) !== release;
  }

  /** Returns the liveness condition that the group moves to the highest version that all voters support. */
  conditions(): Eventually[] {
    return [{ name: "replica-moves-to-version", withinUs: WITHIN_US, pending: () => this.#missingMove() }];
  }

  #missingMove(): string | null {
    const ledger = this.#ledger;
    const { roster, configuration } = ledger.newest;
    const voters = roster.seats.filter(({ id }) => [...configuration.voters, ...configuration.outgoing].includes(id));
    const isUp = voters.every(({ id, name }) => ledger.isServing(name) && ledger.ids.get(name) === id);
    if (!this.#hasVersions || !isUp) return null;
    const common = Math.min(...voters.map(({ name }) => this.#running.get(name)! - 1));
    const behind = voters.find(({ name }) => ledger.statusOf(name)!.version < common);
    return behind === undefined ? null : `all voters have version ${common}, but ${behind.name} has not moved to it`;
  }
}

async function submitProbe(replica: Submitter, probe: Probe["probe"]): Promise<void> {
  await replica.submit({ probe } as never).catch((error: unknown) => {
    if (!(error instanceof ReplicaError || error instanceof RangeError)) throw error;
  });
}
