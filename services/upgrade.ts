/** Locates the old version of an application's programs and setup, with which every run of an upgrade test begins. */
import * as fs from "node:fs";
import { showValue, suggestion } from "../nemesis/issue.ts";
import {
  locateOld,
  type OldProgram,
  requireVersion,
  withAbsoluteVersion,
} from "../runtime/guests/versions/old-version.ts";
import { VersionError } from "../runtime/guests/versions/revision.ts";
import type { Scenario, ScenarioContext } from "../run/scenario.ts";
import {
  type Application,
  type ApplicationUpgrade,
  type Complain,
  fileOf,
  isServer,
  type ProgramHost,
  type SetupStep,
  sqliteHostOf,
  withFile,
} from "./definition.ts";
import { Layout, type Node } from "./layout.ts";
import type { Supervisor } from "./simulated/supervisor.ts";

const SEE = "docs/services/upgrades.md has an example.";

export class Upgrade {
  readonly old: { readonly layout: Layout; readonly setup: readonly SetupStep[] };
  readonly #definition: ApplicationUpgrade;
  /** The old version of each upgraded program, by its key in the application's `hosts`. */
  readonly #programs: Map<string, OldProgram> = new Map();

  /**
   * File names must be absolute. Throws VersionError if the old version, or one of its setup files, cannot be found.
   */
  constructor(definition: ApplicationUpgrade, layout: Layout, setup: readonly SetupStep[]) {
    this.#definition = definition;
    const hosts = Object.entries(layout.hosts).map(([name, host]) => {
      if (!Object.hasOwn(definition.from, name)) return [name, host] as const;
      const old = locateOld(definition.from[name]!, host as ProgramHost);
      this.#programs.set(name, old);
      return [name, { ...host, entry: old.entry, ...(old.root && { root: old.root }) }] as const;
    });
    const { locate } = [...this.#programs.values()][0]!;
    const migrations = (definition.migrations ?? []).map(fileOf);
    const oldSetup = setup.flatMap((step) => {
      const file = fileOf(step);
      if (fs.existsSync(locate(file))) return [withFile(step, locate)];
      if (migrations.includes(file)) return [];
      throw new VersionError(
        `setup: the old version has no ${locate(file)}. List a new step in upgrade.migrations too.`,
      );
    });
    this.old = { layout: new Layout(Object.fromEntries(hosts)), setup: oldSetup };
  }

  /** Returns the migrations to run before this node's new version starts, or undefined if the node is not upgraded. */
  migrationsOf({ group }: Node): readonly SetupStep[] | undefined {
    return this.#programs.has(group) ? (this.#definition.migrations ?? []) : undefined;
  }

  ofScenario(supervisorOf: (context: ScenarioContext) => Supervisor): NonNullable<Scenario["upgrade"]> {
    const nodes = this.old.layout.nodes.filter(({ group }) => this.#programs.has(group));
    return {
      from: (name, context) => {
        const node = nodes.find((each) => each.name === name)!;
        return this.#programs.get(node.group)!.identified(supervisorOf(context).programOf(node));
      },
      nodes: nodes.map(({ name }) => name),
      allowsRollbacks: this.#definition.allowsRollbacks ?? false,
    };
  }
}

export function withAbsoluteUpgrade(
  upgrade: ApplicationUpgrade,
  resolve: (file: string) => string,
): ApplicationUpgrade {
  const from = Object.entries(upgrade.from).map(([name, version]) => [name, withAbsoluteVersion(version, resolve)]);
  const migrations = (upgrade.migrations ?? []).map((step) => withFile(step, resolve));
  return { ...upgrade, from: Object.fromEntries(from), migrations };
}

export function requireUpgrade({ hosts, upgrade, faults = [] }: Application, complain: Complain): void {
  if (upgrade === undefined) {
    if (faults.includes("upgrade")) complain("faults", "upgrade needs an old version in the field upgrade.", SEE);
    return;
  }
  const programs = Object.keys(hosts).filter((name) => !isServer(hosts[name]!));
  if (Object.keys(upgrade.from).length === 0) complain("upgrade.from", "names no program.", SEE);
  for (const [name, version] of Object.entries(upgrade.from)) {
    if (!programs.includes(name))
      complain("upgrade.from", `no program ${showValue(name)}.`, suggestion(name, programs, "Programs"));
    requireVersion(version, `upgrade.from.${name}`);
  }
  const [sqlite] = sqliteHostOf(hosts) ?? [];
  if ((upgrade.migrations ?? []).length > 0 && sqlite !== undefined && !Object.hasOwn(upgrade.from, sqlite))
    complain("upgrade.migrations", `run on ${sqlite}, which has the database but is not in upgrade.from.`, SEE);
}
