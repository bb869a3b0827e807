/**
 * Finds out whether a GET leaves memory behind. The size of the heap depends on collector and compiler, so no seed could
 * replay this as a property of a run: it is measured once, without faults, in a process that does nothing else.
 */
import { setImmediate } from "node:timers/promises";
import * as v8 from "node:v8";
import * as vm from "node:vm";
import type { Control } from "../../sim/control.ts";
import type { Address, Host } from "../../sim/host.ts";
import type { Retention } from "./looked.ts";

const WARM_UP_REQUESTS = 100;
/**
 * A leak grows in every round. A cache of up to 2,100 entries is full before the last one, and tables that have grown to
 * hold one round need no more for another of its size.
 */
const ROUNDS = [400, 800, 800, 800];
/** For each request; less than the smallest object with a text in it. */
const LEAK_BYTES_MIN = 24;
/** What expires is gone by then, as connections and timers must be (rest.ts). */
const REST_US = 400_000_000;
const PATIENCE_US = 5_000_000;
/** Processor time for all paths: a handler may compute for long. */
const BUDGET_MS = 80_000;
/** On a busy machine, the measurement must still end before cli/try/probe-process.ts kills this process. */
const UPTIME_MS_MAX = 240_000;
/** A round that keeps more needs no confirmation, and the next ones might exhaust the heap. */
const ROUND_BYTES_MAX = 100_000_000;
/** After a collection, V8 sometimes reports up to 250 KB too much. The least of several readings counts. */
const COLLECTIONS = 4;
const CLIENT = "m1";

/** Turns the compilers of this process off for good: their code would pass for growth. */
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
      // What grows with time alone is not the fault of a request.
      const idleGrowth = await this.#growthBy(0);
      // Simulated files lie in the same heap.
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

  /** Sends requests, then lets the service rest. False when it has crashed, refused, or taken too long. */
  async #request(count: number): Promise<boolean> {
    const control = this.#control;
    const machine = control.host(this.#service.host);
    const boot = machine.incarnationNumber;
    this.#left = count;
    control.boot(CLIENT);
    while (this.#left > 0 && this.#hasTime) if ((await control.run(control.nowUs + PATIENCE_US)) !== "paused") break;
    control.kill(CLIENT);
    if (this.#left > 0) return false;
    for (let restedUs = 0; restedUs < REST_US; restedUs += PATIENCE_US)
      if (!this.#hasTime || (await control.run(control.nowUs + PATIENCE_US)) === "events-max") return false;
    return machine.incarnationNumber === boot;
  }

  get #hasTime(): boolean {
    const { user, system } = process.cpuUsage(this.#usedBefore);
    return (user + system) / 1000 < BUDGET_MS && performance.now() < UPTIME_MS_MAX;
  }

  /** Without the output of the service, which the simulation keeps. */
  async #usedBytes(): Promise<number> {
    this.#control.world.prints.length = 0;
    // Native objects go in one collection, and what they held in the next.
    let bytes = Number.POSITIVE_INFINITY;
    for (let i = 0; i < COLLECTIONS; i++) {
      await setImmediate().then(() => this.#collect());
      const { heapUsed, arrayBuffers } = process.memoryUsage();
      bytes = Math.min(bytes, heapUsed + arrayBuffers);
    }
    return bytes;
  }
}

/** On a connection of its own, so that what is kept for a connection counts too. True for a status below 400. */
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
