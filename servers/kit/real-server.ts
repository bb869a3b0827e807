/** What the real servers have in common: how a scenario uses one, and how runs share its processes. */
import { crc32 } from "node:zlib";
import type { Host, Program } from "../../sim/host.ts";
import { eventHooks } from "../../runtime/engine/event-hooks.ts";
import { current, runAs } from "../../runtime/guards/kit.ts";
import type { Installed } from "../../runtime/packages/installed.ts";
import { REPLY_OF, UNDECIDED, type Undecided, WITHOUT_DISK } from "../../runtime/engine/undecided.ts";
import { ServerError } from "./channel.ts";

/** One kind of real server. */
export type RealServer = {
  /** Throws UsageError, with the command that installs it, if there is none. */
  readonly require: () => Installed;
  /** It changes with all that an image depends on. */
  readonly imageName: () => string;
  /** `image`: the data that a run starts with. Throws UsageError for an invalid flag, or without the server. */
  readonly program: (argv: readonly string[], image?: string) => Program;
  /** Saves the data of a host in the present run to a new directory. The host cannot be used after that. */
  readonly saveImage: (hostName: string, image: string) => void;
};

/** A private server. `stop` ends its use by a run; it throws ServerError if no other run can use it. */
export type Instance = { readonly installed: Installed; stop(): void };

/** One boot of a simulated host. `release` rolls back its open transactions, as a crash does. */
export type Boot = { release(): void };

/** The private servers of one kind in this process. A host keeps its server for a whole run. */
export class Instances<I extends Instance> {
  /** Those that no run uses now. */
  readonly #spare: I[] = [];
  /** The latest boot of each host of the present run. */
  readonly #boots: Map<string, { readonly instance: I; readonly boot: Boot }> = new Map();

  /**
   * Call it inside `LockStep.act`. The first boot of a host takes a spare server or `create`s one, and `start`s it. A
   * later one releases the boot before it.
   */
  boot<B extends Boot>(
    { hostName, installed, afterRun }: LockStep,
    steps: { create(): I; start(instance: I): void; boot(instance: I): B },
  ): B {
    const earlier = this.#boots.get(hostName);
    const at = this.#spare.findIndex((each) => each.installed === installed);
    const instance = earlier?.instance ?? (at < 0 ? steps.create() : this.#spare.splice(at, 1)[0]!);
    const boot = steps.boot(instance);
    this.#boots.set(hostName, { instance, boot });
    if (earlier !== undefined) earlier.boot.release();
    else {
      afterRun.push(() => this.#finish(hostName));
      steps.start(instance);
    }
    return boot;
  }

  /** The server of a host in the present run, without open transactions. */
  released(hostName: string): I {
    const latest = this.#boots.get(hostName);
    if (latest === undefined) throw new ServerError(`${hostName} has not started`, "");
    latest.boot.release();
    return latest.instance;
  }

  #finish(hostName: string): void {
    const { instance } = this.#boots.get(hostName)!;
    this.#boots.delete(hostName);
    try {
      instance.stop();
      this.#spare.unshift(instance);
    } catch (error) {
      // Its keeper is gone, and has cleaned up. The next run gets a new one.
      if (!(error instanceof ServerError)) throw error;
    }
  }
}

/** Ties one boot of a simulated host to a real server, which works while virtual time stands still. */
export class LockStep {
  readonly hostName: string;
  readonly installed: Installed;
  readonly afterRun: (() => void)[] = eventHooks().afterRun;
  readonly #host: Host;
  readonly #title: string;
  readonly #note: (word: number) => void = current()!.note!;
  #isBroken = false;

  /** Call it when the host boots. `title` is its kind's; in lower case it is the property of a run that it cannot serve. */
  constructor(host: Host, title: string, installed: Installed) {
    this.hostName = host.name;
    this.installed = installed;
    this.#host = host;
    this.#title = title;
    host.identify(title, installed.version);
    host.observe(WITHOUT_DISK, () => title.toLowerCase());
  }

  /** Does something with the real server. If that cannot serve the run, the run stops and is unknown. */
  act(work: () => void): void {
    if (this.#isBroken) return;
    try {
      runAs(null, work);
    } catch (error) {
      this.#isBroken = true;
      const remedy =
        error instanceof ServerError ? error.remedy : "This is a bug in Seedbed, or the machine has failed.";
      const cause = (error as Error).message;
      this.#host.observe(UNDECIDED, (): Undecided => ({ property: this.#title.toLowerCase(), cause, remedy }));
    }
  }

  /** Mixes a reply into the digest. */
  noteReply(bytes: Uint8Array, statement: () => string): void {
    const checksum = crc32(bytes);
    this.#note(checksum);
    // Where two executions differ, this is the first record that does.
    this.#host.log(REPLY_OF + this.#title, () => ({ checksum, statement: statement() }));
  }
}
