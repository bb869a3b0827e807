/**
 * The commands in the KV store's replicated log, and their encoding. Sizes are in bytes:
 *
 *     all:       kind (1), proposed time (8)
 *     register:  registration (6), client
 *     a write:   session (6), sequence (6), key
 *       put:     value
 *       cas:     has from (1), from, to
 */
import { ByteReader, ByteWriter } from "../kit/bytes.ts";
import { sizeOfText32 } from "../kit/sizes.ts";
import { refuseOperation } from "./operation.ts";

export type Write =
  | { readonly f: "put"; readonly key: string; readonly value: string }
  | { readonly f: "delete"; readonly key: string }
  | { readonly f: "cas"; readonly key: string; readonly value: readonly [from: string | null, to: string] };

export type Command =
  | {
      readonly kind: "register";
      readonly proposedUs: number;
      /**
       * The address of the client, as "host:port". Together with `registration`, which is the same in every retry, it
       * identifies this registration.
       */
      readonly client: string;
      readonly registration: number;
    }
  | {
      readonly kind: "write";
      /**
       * The wall-clock time of the leader that proposed the command. The store's log time follows it, within limits.
       */
      readonly proposedUs: number;
      readonly session: number;
      /** The number of the write within its session, from 1. A retry has the same number as the first attempt. */
      readonly sequence: number;
      readonly write: Write;
    };

const REGISTER = 1;
/** The byte that identifies each kind of write in the log. These values are stored, so they must never change. */
const CODES: { readonly [f in Write["f"]]: number } = { put: 2, delete: 3, cas: 4 };
const WRITES = Object.keys(CODES) as readonly Write["f"][];

export function encodeCommand(command: Command): Uint8Array {
  if (command.kind === "register") {
    const writer = new ByteWriter(15 + sizeOfText32(command.client));
    writer.byte(REGISTER);
    writer.u64(command.proposedUs);
    writer.u48(command.registration);
    writer.text32(command.client);
    return writer.finish();
  }
  const { write } = command;
  const writer = new ByteWriter(21 + sizeOfWrite(write));
  writer.byte(CODES[write.f]);
  writer.u64(command.proposedUs);
  writer.u48(command.session);
  writer.u48(command.sequence);
  writeWrite(writer, write);
  return writer.finish();
}

/** Returns the number of bytes that `writeWrite` writes for this operation. */
export function sizeOfWrite(write: Write): number {
  const key = sizeOfText32(write.key);
  if (write.f === "put") return key + sizeOfText32(write.value);
  if (write.f === "delete") return key;
  if (write.f !== "cas") refuseOperation(write, "sizeOfWrite");
  const [from, to] = write.value;
  return key + 1 + (from === null ? 0 : sizeOfText32(from)) + sizeOfText32(to);
}

export function writeWrite(writer: ByteWriter, write: Write): void {
  writer.text32(write.key);
  if (write.f === "put") writer.text32(write.value);
  if (write.f === "put" || write.f === "delete") return;
  if (write.f !== "cas") refuseOperation(write, "writeWrite");
  const [from, to] = write.value;
  writer.byte(from === null ? 0 : 1);
  if (from !== null) writer.text32(from);
  writer.text32(to);
}

export function readWrite(reader: ByteReader, f: Write["f"]): Write {
  const key = reader.text32();
  if (f === "put") return { f, key, value: reader.text32() };
  if (f === "delete") return { f, key };
  if (f !== "cas") refuseOperation(f, "readWrite");
  const from = reader.flag() ? reader.text32() : null;
  return { f, key, value: [from, reader.text32()] };
}

/** Decodes a command of the log. Throws DecodeError for invalid bytes. */
export function decodeCommand(bytes: Uint8Array): Command {
  const reader = new ByteReader(bytes);
  const code = reader.byte();
  const proposedUs = reader.u64();
  if (code === REGISTER) {
    const registration = reader.u48();
    const client = reader.text32();
    reader.end();
    return { kind: "register", proposedUs, client, registration };
  }
  const f = WRITES.find((each) => CODES[each] === code) ?? reader.fail(`command ${code} is unknown.`);
  const session = reader.u48();
  const sequence = reader.u48();
  const write = readWrite(reader, f);
  reader.end();
  return { kind: "write", proposedUs, session, sequence, write };
}
