/** The CRDT library: state-based, operation-based and delta-state forms of every type. See docs/libraries/crdt.md. */
export * from "./types/bounded-counter.ts";
export { DecodeError } from "../kit/decode-error.ts";
export { type Actor, Clock, type ClockOrder, type Dot } from "./causal/clock.ts";
export * from "./types/counters.ts";
export {
  addToDelta,
  applyValidated,
  copyState,
  type CrdtType,
  decodeOp,
  decodeState,
  encodeOp,
  encodeState,
  equalStates,
  mergeValidated,
  type Trimming,
} from "./crdt.ts";
export type { CursorSide } from "./document/cursor.ts";
export { type ChangeOptions, CrdtDocument, type DocumentOptions } from "./document/document.ts";
export type { DocumentEvent, PatchEvent } from "./document/listeners.ts";
export type { MovePatch, Patch, SplicePatch, ValuePatch } from "./document/patch-list.ts";
export { type EntriesSnapshot, type ItemSnapshot, type SnapshotOf, SnapshotStore } from "./document/snapshot-store.ts";
export type {
  CounterEditor,
  CursorListEditor,
  Editors,
  ListEditor,
  MapEditor,
  SetEditor,
  ValueEditor,
} from "./document/editors.ts";
export type { MovableListEditor, TableEditor } from "./document/editors.ts";
export * from "./json-value-codec.ts";
export { crdtRecord, type RecordFields, type RecordOp, type RecordState, type RecordType } from "./types/record.ts";
export { DotContext } from "./causal/dot-context.ts";
export type { Causal, DotStore } from "./causal/dot-store.ts";
export * from "./types/dvv-set.ts";
export * from "./types/extremum-register.ts";
export { IdentifierList } from "./lists/identifier-list.ts";
export type { IdentifierInsert, IdentifierOp } from "./lists/identifier-run.ts";
export { checkLaws, type Draw, type HistoryUpdate, type LawSubject } from "./laws.ts";
export {
  fugueList,
  fugueText,
  growList,
  type GrowListType,
  identifierList,
  type IdentifierListType,
  identifierText,
  type ListType,
  type OriginListType,
  rgaList,
  rgaText,
} from "./lists/lists.ts";
export { type MovableListType, type MovableOp, movableList } from "./lists/movable-list.ts";
export type { MovableList } from "./lists/movable-state.ts";
export * from "./types/lww-register.ts";
export * from "./types/merkle-register.ts";
export * from "./types/move-tree.ts";
export type { MvOp, MvStore } from "./types/mv-store.ts";
export { type CrdtMap, crdtMap, type MapOp, type MapStore, type MapType } from "./types/or-map.ts";
export { type OrSet, type OrSetOp, type OrSetStore, type OrSetType, orSet } from "./types/or-set.ts";
export { OriginList } from "./lists/origin-list.ts";
export type { DotRange, ListDelete, ListInsert, OriginOp, OriginRule } from "./lists/origin-run.ts";
export { type ReadContext, type Subject, WHOLE } from "./causal/read-context.ts";
export {
  type Counter,
  counter,
  type CounterType,
  disableWinsFlag,
  enableWinsFlag,
  type Flag,
  type FlagType,
  type MvRegister,
  mvRegister,
  type MvRegisterType,
  putOver,
} from "./types/registers.ts";
export * from "./types/sets.ts";
export { type CrdtTable, crdtTable, type TableOp, type TableType } from "./types/table.ts";
export { UndoHistory, type UndoOptions } from "./undo/undo-history.ts";
export {
  booleanCodec,
  bytesCodec,
  integerCodec,
  numberCodec,
  textCodec,
  type ValueCodec,
  type ValueKey,
} from "./value-codec.ts";
export { causalContext, versionVector } from "./causal/version-vector.ts";
export { CrdtError, type Violation, type ViolationCode } from "./violation.ts";
export { KeyedReplica, type KeyedReplicaOptions } from "./replication/keyed-replica.ts";
export type { UpdateId } from "./replication/observation.ts";
export { OpReplica, type OpReplicaOptions } from "./replication/op-replica.ts";
export { Replica, type ReplicaOptions } from "./replication/replica.ts";
export type { ReplicaHost } from "./replication/replica-host.ts";
export type { TrimmingOptions } from "./replication/trimmer.ts";
