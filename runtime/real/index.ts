/** `seedbed/host`: the production Host. It loads neither the simulator nor tsx. See docs/libraries/production.md. */
export type {
  Address,
  Codec,
  Connection,
  ConnectionHandlers,
  DatagramSocket,
  Disk,
  File,
  Host,
  PlainData,
  Program,
} from "../../sim/host.ts";
export { DATAGRAM_BYTES_MAX, DiskError, NetError } from "../../sim/host.ts";
export { jsonCodec } from "../../systems/kit/json-codec.ts";
export { type JsonJournal, type JsonJournalOptions, openJournal } from "../../systems/kit/json-journal.ts";
export { type Rpc, type RpcClient, RpcError, type RpcHandlers, type RpcOptions, rpc } from "../../systems/kit/rpc.ts";
export type { DataFormat } from "./directory.ts";
export { StartError, type StartErrorCode } from "./errors.ts";
export { type OpenHost, openHost } from "./host.ts";
export type { Ending } from "./life.ts";
export type { LogLevel, LogRecord } from "./log.ts";
export type { Peer } from "./names.ts";
export type { HostOptions, Port } from "./options.ts";
export { type ProgramOptions, type RunningProgram, runProgram } from "./run-program.ts";
