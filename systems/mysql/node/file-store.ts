/** Stores the topology in a directory, as one file that is replaced atomically under a lock. */
import { createHash } from "node:crypto";
import fs from "node:fs";
import path from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { syncDirectory } from "../../../runtime/real/directory.ts";
import { codeOf, messageOf, StartError } from "../../../runtime/real/errors.ts";
import { type Lock, lock, requireUnlocked } from "../../../runtime/real/lock.ts";
import type { TopologyStore } from "../driver.ts";

const FORMAT = 1;
const LOCK_WAIT_MS = 10_000;

type Stored = Awaited<ReturnType<TopologyStore["read"]>>;

/**
 * Returns a TopologyStore in `directory`, which the first swap creates. Its calls reject with a StartError whose code
 * is `damaged`, `newer`, `locked` or `disk`.
 */
export function fileStore(directory: string): TopologyStore {
  const file = path.resolve(directory, "topology");
  return {
    read: () => guarded(file, async () => readStored(file)),
    swap: (version, bytes) =>
      guarded(file, () =>
        whileLocked(path.dirname(file), (held) => {
          if ((readStored(file)?.version ?? 0) !== version) return false;
          replaceFile(file, Buffer.concat([Buffer.from(headerOf(version + 1, bytes)), bytes]), held);
          return true;
        }),
      ),
  };
}

/**
 * Returns a `publish` function for the manager that writes the routing configuration to `file` as JSON. It never
 * overwrites a later version. `directory` is the topology store's directory, whose lock serializes the writers.
 */
export function routingFile(file: string, directory: string): (routing: { readonly version: number }) => Promise<void> {
  return (routing) =>
    guarded(file, () =>
      whileLocked(path.resolve(directory), (held) => {
        if (versionIn(file) <= routing.version) replaceFile(file, `${JSON.stringify(routing, null, 2)}\n`, held);
      }),
    );
}

/**
 * Returns the version in a routing file, or 0 if it is missing. Throws for any other content, so that it is not
 * overwritten.
 */
export function versionIn(file: string): number {
  if (!fs.existsSync(file)) return 0;
  try {
    const { version, shards } = JSON.parse(fs.readFileSync(file, "utf8").replace(/^\uFEFF/, ""));
    if (Number.isSafeInteger(version) && Array.isArray(shards)) return version;
  } catch (error) {
    if (codeOf(error) !== undefined) throw new StartError("disk", `${file} cannot be used: ${messageOf(error)}`);
  }
  throw new StartError("foreign", `${file} is not a routing configuration. Remove it, or name another file.`);
}

function headerOf(version: number, bytes: Uint8Array): string {
  const checksum = createHash("sha256").update(`${version}\n`).update(bytes).digest("hex").slice(0, 16);
  return `seedbed-topology ${FORMAT} ${version} ${checksum}\n`;
}

function readStored(file: string): Stored {
  let content: Buffer;
  try {
    content = fs.readFileSync(file);
  } catch (error) {
    if (codeOf(error) === "ENOENT") return null;
    throw error;
  }
  // Sync the directory, because the file's writer may have been killed before it made the rename durable.
  syncDirectory(path.dirname(file));
  const bytes = content.subarray(content.indexOf("\n") + 1);
  const header = content.toString("latin1", 0, content.length - bytes.length);
  const [, format = 0, version = 0] = header.split(" ").map(Number);
  if (format > FORMAT) throw new StartError("newer", `${file} was written by a newer version of Seedbed.`);
  if (header !== headerOf(version, bytes))
    throw new StartError("damaged", `${file} is damaged: its checksum is wrong.`);
  return { version, bytes };
}

function replaceFile(file: string, content: string | Uint8Array, held: Lock): void {
  const temporary = `${file}.tmp`;
  held.check();
  try {
    fs.writeFileSync(temporary, content, { flush: true });
    held.check();
    fs.renameSync(temporary, file);
  } finally {
    fs.rmSync(temporary, { force: true });
  }
  syncDirectory(path.dirname(file));
  held.check();
}

async function whileLocked<T>(directory: string, work: (held: Lock) => T): Promise<T> {
  const created = fs.mkdirSync(directory, { recursive: true, mode: 0o700 });
  for (let made = directory; created !== undefined && made.length >= created.length; made = path.dirname(made))
    syncDirectory(path.dirname(made));
  const real = fs.realpathSync(directory);
  for (const endMs = performance.now() + LOCK_WAIT_MS; ; await sleep(Math.random() * 50)) {
    let held: Lock;
    try {
      held = lock(real, await requireUnlocked(real));
    } catch (error) {
      if (codeOf(error) === "locked" && performance.now() < endMs) continue;
      throw error;
    }
    try {
      return work(held);
    } finally {
      held.release();
    }
  }
}

async function guarded<T>(file: string, work: () => Promise<T>): Promise<T> {
  try {
    return await work();
  } catch (error) {
    throw error instanceof StartError ? error : new StartError("disk", `${file} cannot be used: ${messageOf(error)}`);
  }
}
