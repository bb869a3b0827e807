/** One state machine in both of Raft's forms, in memory and on disk. Its state is all commands, one after the other. */
import type { Host } from "../../sim/host.ts";
import { concatenate } from "../../systems/kit/bytes.ts";
import { crc32 } from "../../systems/kit/checksum.ts";
import { makeFolder, orExit, readFile, replaceFile } from "../../systems/kit/files.ts";
import type { DurableMachine } from "../../systems/raft/durable-machine.ts";
import type { StateMachine } from "../../systems/raft/state-machine.ts";

export type ByteState = { bytes: Uint8Array };

const FILE = { folder: "/byte-machine", name: "state" };
const IMAGE_PIECE_BYTES = 100;
const IMAGE_WRITE_US = 5_000;

/** Every member must have the same state after each entry, however it has got the earlier ones. */
export function inMemory(host: Host, state: ByteState): StateMachine {
  return {
    apply({ index, data }) {
      state.bytes = concatenate([state.bytes, data]);
      host.agree?.(`bytes after entry ${index}`, crc32(state.bytes));
      return state.bytes.length;
    },
    snapshot: () => [state.bytes],
    restore: (chunks) => void (state.bytes = concatenate(chunks)),
  };
}

/** The machine's only file has the length of the position, the position, and the state. */
export function onDisk(host: Host, state: ByteState): DurableMachine {
  let stored = state.bytes;
  const save = (position: Uint8Array, bytes = state.bytes): Promise<void> => {
    stored = bytes;
    return orExit(host, () => replaceFile(host, FILE, [Uint8Array.of(position.length), position, bytes]));
  };
  return {
    apply: inMemory(host, state).apply,
    async open() {
      await makeFolder(host, FILE.folder);
      // An earlier process may have ended between the rename of a `save` and its sync.
      await host.disk.syncDir(FILE.folder);
      const file = (await readFile(host, `${FILE.folder}/${FILE.name}`)) ?? Uint8Array.of(0);
      stored = state.bytes = file.slice(1 + file[0]!);
      return file[0] === 0 ? null : file.slice(1, 1 + file[0]!);
    },
    clear: () => save(new Uint8Array(0), (state.bytes = new Uint8Array(0))),
    save,
    openImage: (image = stored) => ({
      async *read() {
        for (let at = 0; at < image.length; at += IMAGE_PIECE_BYTES) yield image.slice(at, at + IMAGE_PIECE_BYTES);
      },
      close: () => undefined,
    }),
    receive: (parts: Uint8Array[] = []) => ({
      write: (bytes) => host.timers.sleep(IMAGE_WRITE_US).then(() => void parts.push(bytes)),
      install: (position) => save(position, (state.bytes = concatenate(parts))),
      discard: async () => undefined,
    }),
  };
}
