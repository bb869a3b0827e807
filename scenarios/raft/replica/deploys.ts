/**
 * Deploys and rolls back releases of the KV store that runs on `startReplica`, and checks the library's response.
 *
 * In a run with versions, release N declares version N - 1 of the state machine. Some runs also submit probes: commands
 * for which `apply` throws on some members only, as after a code change without a new version. Members then really
 * diverge, and must report it. A probe changes no key of the store, so the clients' history stays linearizable.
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
import type { Ledger } from "./ledger.ts";

/** The fields that the releases add to the store's state. */
type Additions = {
  /**
   * The version to which the state has been migrated. It is in a nested object, because real migrations mostly change
   * nested data.
   */
  schema: { version: number };
  /**
   * The ids of the probes for which `apply` threw on the way to this state, separated by spaces. A probe is a test
   * command that throws on some members only.
   */
  thrown?: string;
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

const NEWEST = 3;
const DEPLOY_PER_MILLION = 250_000;
const ROLLBACK_PER_MILLION = 50_000;
const PROBE_PER_MILLION = 100_000;
const OLD_CODE_PER_MILLION = 400_000;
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
  /**
   * For each probe (a test command that throws on some members only), whether it threw on the first member that applied
   * it.
   */
  readonly #outcomes: Map<number, boolean> = new Map();
  readonly #first: number;
  /** The highest version that an operator has seen the group at. */
  #groupVersion = 0;
  #probeCount = 0;
  #hasDiverged = false;

  constructor(ledger: Ledger, seed: string) {
    const random = new Random(seed, "releases");
    this.#ledger = ledger;
    this.#hasVersions = random.chance(500_000);
    this.#hasProbes = random.chance(500_000);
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
    const throwsForProbes = this.#hasProbes && random.chance(OLD_CODE_PER_MILLION);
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
        const { probe } = command as { readonly probe?: number };
        if (probe === undefined) return store.apply(state, command);
        return this.#probe(state as Additions, probe, throwsForProbes) as Result;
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

  #probe(state: Additions, id: number, throws: boolean): undefined {
    if (!this.#outcomes.has(id)) this.#outcomes.set(id, throws);
    this.#hasDiverged ||= this.#outcomes.get(id) !== throws;
    if (!throws) return;
    state.thrown = `${state.thrown ?? ""} ${id}`;
    throw new RangeError("This code does not know probes.");
  }

  #drawRelease(host: Host, random: Random): void {
    const release = this.#installed.get(host.name) ?? this.#first;
    if (!this.#hasVersions || release !== (this.#running.get(host.name) ?? release)) return;
    if (release > 1 && random.chance(ROLLBACK_PER_MILLION)) this.#installed.set(host.name, release - 1);
    else if (release < NEWEST && random.chance(DEPLOY_PER_MILLION)) this.#installed.set(host.name, release + 1);
  }

  /**
   * Runs one step of a host's simulated operator, which may install another release, or submit a command that throws on
   * some members only. Returns true if the replica must be restarted.
   */
  takeTurn(
    host: Host,
    replica: { status(): ReplicaStatus; submit(command: never): Promise<unknown> },
    random: Random,
  ): boolean {
    const { role, version, divergence } = replica.status();
    const falseAlarm = (): string => `every command had one outcome everywhere, but the status says: ${divergence}`;
    host.always(divergence === null || this.#hasDiverged, "replica-no-false-alarm", falseAlarm);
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
    if (this.#hasProbes && random.chance(PROBE_PER_MILLION))
      replica.submit({ probe: ++this.#probeCount } as never).catch((error: unknown) => {
        if (!(error instanceof ReplicaError || error instanceof RangeError)) throw error;
      });
    this.#drawRelease(host, random);
    return (this.#installed.get(host.name) ?? release) !== release;
  }

  /**
   * Returns two liveness conditions: the group moves to the highest version that all voters support, and members whose
   * states have diverged report that.
   */
  conditions(): Eventually[] {
    return [
      { name: "replica-moves-to-version", withinUs: WITHIN_US, pending: () => this.#missingMove() },
      { name: "replica-reports-divergence", withinUs: WITHIN_US, pending: () => this.#missingAlarm() },
    ];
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

  #missingAlarm(): string | null {
    const ledger = this.#ledger;
    const serving = ledger.staying.filter(({ id, name }) => ledger.isServing(name) && ledger.ids.get(name) === id);
    const histories = serving.map(({ name }) =>
      ledger.running.get(name)!.replica.readLocal((state) => (state as Additions).thrown ?? ""),
    );
    const silent = serving.find(({ name }) => ledger.statusOf(name)!.divergence === null);
    if (new Set(histories).size <= 1 || silent === undefined) return null;
    return `the members have thrown for different probes (${histories.join(" /")}), but ${silent.name} reports nothing`;
  }
}
