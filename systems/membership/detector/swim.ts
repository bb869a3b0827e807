/**
 * Runs SWIM on a host: connects the pure state machine of swim-core.ts to a socket, a timer and the incarnation file.
 *
 * At each boot, the incarnation number is raised and made durable before it is announced. If the file is missing or
 * damaged, the incarnation restarts at 1, and the node refutes any higher suspicion once other nodes report it. If a
 * read still fails after retries (EIO), the file's content is unknown, so the boot fails and the next boot reads again.
 * A write waits while the disk is full. After any other error, the whole file is written again.
 */
import { DiskError, type Host } from "../../../sim/host.ts";
import { makeFolder, readFile, replaceFile } from "../../kit/files.ts";
import { seal, unseal, withVersion } from "../../kit/sealed.ts";
import { UINT } from "../../kit/shape.ts";
import { Alarm } from "../alarm.ts";
import { type Detector, type DetectorCallbacks, observeFact } from "./detector.ts";
import type { SwimOptions } from "./options.ts";
import { SwimCore, type SwimOutput } from "./swim-core.ts";
import { type SwimMessage, swimCodec } from "./swim-message.ts";

const FILE = withVersion(1, UINT);
const NAME = "incarnation";
const RETRY_US = 200_000;

/** Starts the SWIM detector. Resolves once this boot's incarnation number is durable. */
export async function startSwim(host: Host, options: SwimOptions, callbacks: DetectorCallbacks): Promise<Detector> {
  const { port, folder } = options;
  const incarnation = (await load(host, folder)) + 1;
  while (!(await store(host, folder, incarnation))) await host.timers.sleep(RETRY_US);
  const now = (): number => host.clock.monotonicUs();
  const writer = new IncarnationWriter(host, folder, (stored) => core.onStored(stored));
  const output: SwimOutput = {
    send: (to, message) => socket.send({ host: to, port }, message),
    store: (wanted) => writer.store(wanted),
    down: (peer, sinceUs) => {
      host.reachable("swim.suspect-dead");
      callbacks.onDown(peer, "suspect", sinceUs);
    },
    suspect: (peer) => callbacks.onSuspect?.(peer),
    alive: (peer) => {
      host.reachable("swim.suspect-refuted");
      callbacks.onAlive?.(peer);
    },
    fact: (peer, fact) => observeFact(host, peer, fact),
    clusterSize: callbacks.clusterSize,
  };
  const core = new SwimCore({ self: host.name, options, random: host.random, output, incarnation, nowUs: now() });
  const alarm = new Alarm(host, (nowUs) => {
    core.tick(nowUs);
    alarm.set(core.dueUs, nowUs);
  });
  const socket = host.net.open<SwimMessage>({
    port,
    codec: swimCodec,
    // This handler is not declared synchronous, because a refutation writes to the disk.
    onMessage: (message, from) => {
      const nowUs = now();
      core.receive(from.host, message, nowUs);
      if (message.kind === "ping" && !message.isRelayed) callbacks.onProbe(from.host);
      alarm.set(core.dueUs, nowUs);
    },
  });
  return {
    watch: (peer) => {
      const nowUs = now();
      core.watch(peer, nowUs);
      alarm.set(core.dueUs, nowUs);
    },
    unwatch: (peer) => core.unwatch(peer),
    checkNow: (peer) => {
      const nowUs = now();
      core.checkNow(peer, nowUs);
      alarm.set(core.dueUs, nowUs);
    },
    watched: () => core.watched(),
  };
}

/**
 * Writes incarnation numbers to disk one at a time. Of those requested during a write, only the highest is written
 * next.
 */
class IncarnationWriter {
  readonly #host: Host;
  readonly #folder: string;
  readonly #onStored: (incarnation: number | null) => void;
  #wanted = 0;
  #isWriting = false;

  constructor(host: Host, folder: string, onStored: (incarnation: number | null) => void) {
    this.#host = host;
    this.#folder = folder;
    this.#onStored = onStored;
  }

  store(incarnation: number): void {
    this.#wanted = incarnation;
    if (!this.#isWriting) this.#host.spawn("store the incarnation", () => this.#write());
  }

  async #write(): Promise<void> {
    this.#isWriting = true;
    for (let stored = 0; stored < this.#wanted; ) {
      const wanted = this.#wanted;
      const isStored = await store(this.#host, this.#folder, wanted);
      this.#onStored(isStored ? wanted : null);
      if (!isStored) break;
      stored = wanted;
    }
    this.#isWriting = false;
  }
}

/** Writes the incarnation number durably. Resolves to false after a disk error. */
async function store(host: Host, folder: string, incarnation: number): Promise<boolean> {
  const bytes = seal(FILE, incarnation);
  try {
    await makeFolder(host, folder);
    await replaceFile(host, { folder, name: NAME }, bytes);
    return true;
  } catch (error) {
    if (!(error instanceof DiskError)) throw error;
    host.mark("swim.incarnation-not-stored");
    host.observe("membership.incarnation-refused", () => incarnation);
    return false;
  }
}

/**
 * Returns the stored incarnation number, or 0 if the file is missing or damaged. Rejects with DiskError if the read
 * fails.
 */
async function load(host: Host, folder: string): Promise<number> {
  const bytes = await readFile(host, `${folder}/${NAME}`);
  if (bytes === null) return 0;
  try {
    return unseal(FILE, bytes);
  } catch {
    host.mark("swim.incarnation-damaged");
    return 0;
  }
}
