/** Builds a scenario in which each node edits documents, journals their events and relays them to its peers. */
import { CORE_STORMS } from "../../run/definition/storm-settings.ts";
import { running } from "../../run/minority.ts";
import { listenTo, watchMonitors } from "../../run/monitors.ts";
import { type Client, type Scenario, scenario } from "../../run/scenario.ts";
import { extended } from "../../run/scenario-extension.ts";
import type { SettingsSpec } from "../../run/settings.ts";
import type { Host } from "../../sim/host.ts";
import { Random } from "../../sim/random.ts";
import { CORE_DISK_POINTS, feature, HEALING_ALL, has, outsiders } from "../features.ts";
import { floorsOf } from "../floors.ts";
import { type Lowerings, lowering } from "../knobs.ts";
import { DOCUMENT_KNOBS } from "./knobs.ts";
import { documentSentences } from "./observation.ts";
import { listed } from "./index.ts";

export type NodeOptions = {
  readonly nodes: readonly string[];
  readonly logBytesMax: number;
  readonly isAwkward: boolean;
  /** True if the family has the setting `startsLarge`, and the run has drawn it. */
  readonly startsLarge: boolean;
  /** A seed for random choices on which all nodes of a run must agree. */
  readonly choiceSeed: number;
  /** Returns a random stream of this boot that, unlike `host.random`, is the same in a rerun with other timing. */
  streamOf(name: string): Random;
};

/** A node's client. `summary` returns a string that is equal on nodes that have converged. */
export type DocumentNode = Client & { summary(): string };

type Family = {
  start(host: Host, options: NodeOptions): Promise<DocumentNode>;
  /** The names of the operations. Repeat a name to make it likelier. Default: only "edit". */
  readonly calls?: readonly string[];
  /** True if `summary`, a node's document as a string, contains the edits of the client operation `id`. */
  isKept?(summary: string, id: number): boolean;
  monitors?(): Parameters<typeof watchMonitors>[3];
  /** Further settings, and replacements for the common ones. */
  readonly settings?: SettingsSpec;
  readonly goals?: Scenario["goals"];
  readonly knobs?: Lowerings;
};
type Records = { "document.view": () => string; "document.stored": number };

export function documentScenario(name: string, family: Family): Scenario {
  const { start, calls = ["edit"], isKept, monitors } = family;
  const definition = extended(
    {
      ...listed(name),
      // The "edit-badly" operations are invalid on purpose, so it is expected that none of them succeeds.
      acceptedGaps: calls.includes("edit-badly") ? ["operations: edit-badly", "errors: edit-badly"] : [],
      settings: {
        nodes: { kind: "choice", of: [3, 3, 3, 3, 3, 5], about: "number of nodes" },
        chaosUs: {
          kind: "integer",
          min: 1_000_000,
          max: 5_000_000,
          isLogarithmic: true,
          about: "length of the chaos phase, in simulated microseconds",
        },
        editsPerNode: { kind: "choice", of: [4, 4, 6, 8, 16], inOlderRepros: 16, about: "operations of each node" },
        storm: CORE_STORMS,
        healing: HEALING_ALL,
        hasOutsiders: outsiders(300_000),
        logBytesMax: { kind: "choice", of: [0, 500, 65_536], about: "bytes of recent updates that are kept" },
        hasAwkwardListeners: feature(400_000, "listeners throw, edit, receive and replace each other"),
        choiceSeed: { kind: "integer", min: 0, max: 999_999, about: "decides edits and listeners' acts" },
        ...(family.settings as object),
      },
      goals: family.goals ?? [],
      nodesAreClients: true,
      node: () => () => {},
      client: (host, { nodes, settings }) => {
        const { logBytesMax, choiceSeed, hasAwkwardListeners: isAwkward } = settings;
        const startsLarge = has("startsLarge")(settings);
        const streamOf = (stream: string): Random =>
          new Random(String(choiceSeed), `${host.name}#${host.boot.incarnation}/${stream}`);
        const started = start(host, { nodes, logBytesMax, isAwkward, startsLarge, choiceSeed, streamOf }).then(
          (node) => {
            host.observe("document.view", () => () => node.summary());
            return node;
          },
        );
        return { invoke: async (operation) => (await started).invoke(operation) };
      },
      operations: (random, { nodes, settings: { editsPerNode, chaosUs } }) =>
        Array.from({ length: (editsPerNode + 1) * nodes.length }, (_, id) => {
          const own = { process: id % nodes.length, value: id };
          // A node's last operation is due after the chaos phase, so it runs only if crashes have ended too many others.
          if (id >= editsPerNode * nodes.length) return { ...own, afterUs: 2 * chaosUs, f: "edit" };
          return { ...own, afterUs: random.pick([0, random.below(chaosUs >> 2)]), f: random.pick(calls) };
        }),
      faults: {
        kinds: ["partition", "loss", "duplicate", "reorder", "corrupt", "pause", "kill", "power-loss"],
        storms: true,
        points: { disk: CORE_DISK_POINTS },
        episodes: ({ hasOutsiders }) =>
          hasOutsiders ? { abandoned: { transfers: ["changes"], perMillion: 700_000 } } : {},
      },
      watch: (control, { nodes }, options) => {
        const views = new Map<string, () => string>();
        const stored: { readonly id: number; readonly host: string }[] = [];
        listenTo<Records>(control, {
          "document.view": (view, { host }) => void views.set(host, view),
          "document.stored": (id, { host }) => void stored.push({ id, host }),
          "host.down": (host) => void views.delete(host),
        });
        const pending = (): string | null => {
          const survivors = running(control, nodes);
          const [first, ...others] = survivors.map((node) => views.get(node)?.());
          if (first === undefined || others.some((view) => view !== first)) return "the nodes have different documents";
          const lost = stored.find(({ id, host }) => survivors.includes(host) && isKept?.(first, id) === false);
          return lost === undefined ? null : `the acknowledged update ${lost.id} is lost`;
        };
        const eventually = [{ name: "crdt-converged", withinUs: 5_000_000, pending }];
        const watched = watchMonitors(control, [], options, monitors?.() ?? []);
        return { silently: eventually, eventually, monitors: watched.monitors };
      },
      sentences: documentSentences,
      floors: floorsOf(3),
    },
    [lowering({ ...DOCUMENT_KNOBS, ...family.knobs }, "documents above the size limits of their caches")],
  );
  return scenario(definition);
}
