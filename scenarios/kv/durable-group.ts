/**
 * Runs a Raft group whose state machines are on disk (systems/raft/durable-machine.ts), as those of the etcd store and
 * the range store are. The KV store's own machine is in memory, so no other run of `kv` sends or installs a stored state.
 */
import { chaosEndUs } from "../../run/timeline.ts";
import type { Host } from "../../sim/host.ts";
import { stoppableHost } from "../../systems/kit/nested-host.ts";
import { startRaftNode } from "../../systems/raft/node.ts";
import { has } from "../features.ts";
import { type ByteState, inMemory, onDisk } from "../raft/byte-machines.ts";
import { hiddenHosts } from "../raft/hidden-host.ts";
import { raftOptions } from "../raft/options.ts";
import type { KvExtension } from "./settings.ts";

const PORT = 7020;
const FOLDER = "/durable-group";
const COMMAND_US = 20_000;
/** A member stops about every 40 commands, and then misses several snapshots. */
const STOP_PER_MILLION = 25_000;
const STOPPED_US_MAX = 400_000;
const WITHIN_US = 20_000_000;

export const durableGroup: KvExtension = {
  isOn: has("hasDrills"),
  start(control, { nodes, settings }) {
    const random = control.random("durable-group");
    const members = nodes.slice(0, 3).map((host, i) => ({ id: i + 1, address: { host, port: PORT } }));
    const limits = { snapshotThresholdEntries: 4, snapshotKeepEntries: 1, chunkBytes: 64 };
    const options = { ...raftOptions(settings), ...limits, hasEagerBacklog: random.chance(500_000) };
    const first = random.chance(500_000) && { firstState: [Uint8Array.of(1)] };
    const states = new Map<string, ByteState>();
    const [formatted, movedToDisk] = [new Set<number>(), new Set<number>([1])];
    const isUnderFaults = (): boolean => control.nowUs < chaosEndUs(settings);
    let longest = 0;
    let hasConverged = false;

    async function operate(host: Host, id: number): Promise<void> {
      for (let incarnation = 1; !hasConverged; incarnation++) {
        const nested = stoppableHost(host, { ...host.boot, incarnation });
        const own = hiddenHosts(nested.host, FOLDER)(!formatted.has(id));
        const state = { bytes: new Uint8Array(0) };
        states.set(host.name, state);
        // Two members begin in memory, and import their snapshot files at a later start.
        if (host.random.chance(500_000)) movedToDisk.add(id);
        const stateMachine = (movedToDisk.has(id) ? onDisk : inMemory)(own, state);
        const onOpened = async (): Promise<void> => void formatted.add(id);
        const init = { id, members, options, stateMachine, directory: FOLDER, onOpened, ...first };
        const node = await startRaftNode(own, init);
        while (isUnderFaults() ? !host.random.chance(STOP_PER_MILLION) : pending() !== null) {
          longest = Math.max(longest, state.bytes.length);
          if (isUnderFaults()) node?.propose(new Uint8Array(8).fill(host.random.below(256)));
          await host.timers.sleep(COMMAND_US);
        }
        await nested.end();
        await host.timers.sleep(host.random.below(STOPPED_US_MAX));
      }
    }

    // No command is proposed after the faults, so a member must catch up without one.
    function pending(): string | null {
      const lengths = members.map(({ address }) => states.get(address.host)?.bytes.length ?? 0);
      const wanted = Math.max(longest, ...lengths);
      hasConverged ||= !isUnderFaults() && lengths.every((each) => each === wanted);
      return hasConverged ? null : `the states have ${lengths.join(", ")} of ${wanted} bytes`;
    }

    return {
      node(host, program, original) {
        const member = members.find(({ address }) => address.host === host.name);
        if (member !== undefined) original.spawn(FOLDER, () => operate(original, member.id));
        return program(host);
      },
      watch: () => ({ eventually: [{ name: "stored-states-converge", withinUs: WITHIN_US, pending }] }),
    };
  },
};
