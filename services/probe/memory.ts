/**
 * Finds out whether a GET request leaks memory. Heap size depends on the garbage collector and the JIT compiler, so no
 * seed could replay this as a property of a run. It is measured once, without faults, in a process that does nothing
 * else.
 */
import { setImmediate } from "node:timers/promises";
import * as v8 from "node:v8";
import * as vm from "node:vm";
import type { Control } from "../../sim/control.ts";
import type { Address, Host } from "../../sim/host.ts";
import type { Retention } from "./probe-result.ts";

const WARM_UP_REQUESTS = 100;
/**
 * The number of requests in each round of measurement. A leak grows in every round. A cache of up to 2,100 entries is
 * full before the last round, and a table that has grown to hold one round needs no more space for another of the same
 * size.
 */
const ROUNDS = [400, 800, 800, 800];
/** Minimum growth per request that counts as a leak. It is less than the smallest object that holds a string. */
const LEAK_BYTES_MIN = 24;
/**
 * Virtual time to wait after each round of requests, so that expiring data, connections and timers are gone (see
 * rest.ts).
 */
const IDLE_US = 400_000_000;
const TIMEOUT_US = 5_000_000;
/** Limit on the CPU time for measuring all paths, because a handler may compute for a long time. */
const BUDGET_MS = 80_000;
/**
 * Limit on this process's uptime, so that even on a busy machine the measurement ends before cli/try/probe-process.ts
 * kills the process.
 */
const UPTIME_MS_MAX = 240_000;
/** If one round leaks more than this, the remaining rounds are skipped, because they might exhaust the heap. */
const ROUND_BYTES_MAX = 100_000_000;
/**
 * Number of garbage collections per measurement. The lowest reading is used, because V8 sometimes reports up to 250 KB
 * too much.
 */
const COLLECTIONS = 4;
const CLIENT = "m1";

/**
 * Measures the memory that a GET of each path leaves behind. Permanently disables this process's JIT compilers, because
 * their generated code would look like a leak.
 */
export async function measureRetention(
  control: Control,
  service: Address,
  paths: readonly string[],
): Promise<Retention[]> {
  for (const flag of ["expose-gc", "no-turbofan", "no-maglev", "no-sparkplug", "no-flush-bytecode"])
    v8.setFlagsFromString(`--${flag}`);
  const probe = new MemoryProbe(control, service);
  const found: Retention[] = [];
  const { uncaught } = control.world.properties;
  for (const path of paths) {
    const before = uncaught.length;
    const bytes = await probe.bytesKeptBy(path);
    found.push({ path, bytes, crash: uncaught[before]?.error.split("\n")[0] ?? null });
  }
  return found;
}

class MemoryProbe {
  readonly #control: Control;
  readonly #service: Address;
  readonly #collect: () => void = vm.runInNewContext("gc");
  readonly #usedBefore: NodeJS.CpuUsage = process.cpuUsage();
  #path = "/";
  #left = 0;

  constructor(control: Control, service: Address) {
    this.#control = control;
    this.#service = service;
    const program = async (host: Host): Promise<void> => {
      for (; this.#left > 0 && (await get(host, service, this.#path)); this.#left--) control.world.pause();
    };
    control.addHost({ name: CLIENT, program, isSupervised: false });
  }

  async bytesKeptBy(path: string): Promise<Retention["bytes"]> {
    this.#path = path;
    if (!(await this.#request(WARM_UP_REQUESTS))) return null;
    const { disk } = this.#control.host(this.#service.host);
    let bytes = 0;
    for (const count of ROUNDS) {
      const diskBytes = disk.usedBytes;
      const growth = await this.#growthBy(count);
      // Measure the growth without requests too, in order to subtract what grows with time alone.
      const idleGrowth = await this.#growthBy(0);
      // Give up if the service wrote files, because simulated files live in the same heap.
      if (growth === null || idleGrowth === null || disk.usedBytes > diskBytes) return null;
      bytes = Math.round((growth - Math.max(0, idleGrowth)) / count);
      if (bytes < LEAK_BYTES_MIN) return 0;
      if (growth > ROUND_BYTES_MAX) break;
    }
    return bytes;
  }

  async #growthBy(requests: number): Promise<number | null> {
    const before = await this.#usedBytes();
    return (await this.#request(requests)) ? (await this.#usedBytes()) - before : null;
  }

  /**
   * Sends `count` requests, then lets the service idle. Returns false if it crashed, rejected a request or took too
   * long.
   */
  async #request(count: number): Promise<boolean> {
    const control = this.#control;
    const machine = control.host(this.#service.host);
    const boot = machine.incarnationNumber;
    this.#left = count;
    control.boot(CLIENT);
    while (this.#left > 0 && this.#hasTime) if ((await control.run(control.nowUs + TIMEOUT_US)) !== "paused") break;
    control.kill(CLIENT);
    if (this.#left > 0) return false;
    for (let restedUs = 0; restedUs < IDLE_US; restedUs += TIMEOUT_US)
      if (!this.#hasTime || (await control.run(control.nowUs + TIMEOUT_US)) === "events-max") return false;
    return machine.incarnationNumber === boot;
  }

  get #hasTime(): boolean {
    const { user, system } = process.cpuUsage(this.#usedBefore);
    return (user + system) / 1000 < BUDGET_MS && performance.now() < UPTIME_MS_MAX;
  }

  /**
   * Returns the heap size after garbage collection. First discards the service's printed output, which the simulation
   * keeps.
   */
  async #usedBytes(): Promise<number> {
    this.#control.world.prints.length = 0;
    // Collect several times: one collection frees native objects, and the next frees what they referenced.
    let bytes = Number.POSITIVE_INFINITY;
    for (let i = 0; i < COLLECTIONS; i++) {
      await setImmediate().then(() => this.#collect());
      const { heapUsed, arrayBuffers } = process.memoryUsage();
      bytes = Math.min(bytes, heapUsed + arrayBuffers);
    }
    return bytes;
  }
}

/** Sends a GET on a new connection, so that leaks per connection count too. Returns true for a status below 400. */
function get(host: Host, service: Address, path: string): Promise<boolean> {
  const request = `GET ${encodeURI(path)} HTTP/1.1\r\nHost: ${service.host}:${service.port}\r\nConnection: close\r\n\r\n`;
  return new Promise((resolve) => {
    let answer = "";
    const connected = host.net.connect(service, (connection) => ({
      onData: (bytes) => {
        answer += Buffer.from(bytes).toString("latin1");
      },
      onEnd: () => connection.end(),
      onClose: () => resolve(/^HTTP\/1\.\d [123]/.test(answer)),
    }));
    connected.then(
      (connection) => connection.write(Buffer.from(request)),
      () => resolve(false),
    );
  });
}
