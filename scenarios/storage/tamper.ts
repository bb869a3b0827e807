/**
 * Simulates a careless operator: before a store is opened, one of its files may be deleted, or its root file (such as
 * the manifest) replaced with an older copy.
 */
import { DiskError, type Host } from "../../sim/host.ts";
import type { Calls } from "./calls.ts";

export class Tamperer {
  readonly #rootFile: string;
  readonly #perMillion: number;
  /** The directories already tampered with. Each is hit only once, because two accidents could mask each other. */
  readonly #tampered: Set<string> = new Set();

  constructor(rootFile: string, perMillion: number) {
    this.#rootFile = rootFile;
    this.#perMillion = perMillion;
  }

  async beforeOpening(calls: Calls, directory: string): Promise<void> {
    if (this.#perMillion === 0 || this.#tampered.has(directory)) return;
    const { host } = calls;
    const root = `${directory}/${this.#rootFile}`;
    const copy = `${directory}.copy`;
    try {
      const names = await host.disk.list(directory);
      if (!names.includes(this.#rootFile)) return;
      const newestLog = names.findLast((name) => /\.(log|new)$/.test(name));
      // Tamper less often with a store that has no log, because it has little to lose.
      const perMillion = newestLog === undefined ? Math.floor(this.#perMillion / 8) : this.#perMillion;
      if (!host.random.chance(perMillion)) return await copyFile(host, root, copy);
      const hasCopy = (await host.disk.list("/")).includes(copy.slice(1));
      this.#tampered.add(directory);
      calls.publish({ type: "tampered" });
      if (hasCopy && host.random.chance(300_000)) {
        await host.disk.rename(copy, root);
        host.reachable("an older root file is put back");
      } else {
        const name = newestLog !== undefined && host.random.chance(700_000) ? newestLog : host.random.pick(names);
        await host.disk.unlink(`${directory}/${name}`);
        host.reachable("a file of a store is deleted");
      }
      await host.disk.syncDir(directory);
    } catch (error) {
      // Ignore disk errors. Opening the store will hit the same faults, and report them.
      if (!(error instanceof DiskError)) throw error;
    }
  }
}

/** Copies a file durably. A fault may leave a partial copy, which is acceptable as one more kind of damage. */
async function copyFile({ disk }: Host, from: string, to: string): Promise<void> {
  const source = await disk.open(from);
  const bytes = await source.read({ offset: 0, length: await source.size() });
  await source.close();
  const target = await disk.open(to, { create: true });
  await target.truncate(0);
  await target.writeAndSync(0, bytes);
  await target.close();
  await disk.syncDir("/");
}
