/** The pages of the API reference. A declaration that no page lists follows the first one that uses it. */

export type Page = {
  readonly title: string;
  readonly intro: string;
  /** The exports to describe, by source file. "*" stands for all remaining ones. */
  readonly exports: { readonly [file: string]: string };
};

export const PAGES: { readonly [name: string]: Page } = {
  host: {
    title: "Host",
    intro: "Import these from `seedbed`. docs/simulation/host.md explains how a program uses its host.",
    exports: {
      "sim/host.ts": "Program Host Boot Clock Timers HostRandom Net Disk File *",
      "index.ts":
        "jsonCodec rpc Rpc RpcHandlers RpcClient RpcOptions RpcError openJournal JsonJournalOptions JsonJournal",
    },
  },
  scenarios: {
    title: "Scenarios",
    intro: "Import these from `seedbed`. docs/simulation/scenarios.md explains how they work together.",
    exports: {
      "index.ts":
        "scenario ScenarioDefinition Scenario ScenarioContext Setting PlannedOperation Client Outcome FaultPolicy " +
        "Invariants ClusterState ClientCall " +
        "Floors Limits ResourceBounds Check RunData linearizable satisfies validVerdict invalidVerdict unknownVerdict " +
        "pairOperations Watch watchMonitors Monitor listenTo Random Sentences Specification Upgrade Verdict HistoryEvent Mismatch",
    },
  },
  scripts: {
    title: "Scripts",
    intro: "Import these from `seedbed`. docs/guide/scripts.md has an example.",
    exports: { "index.ts": "scripted cluster builtIn Script" },
  },
  guests: {
    title: "Guests",
    intro: "Import these from `seedbed/guests`. See docs/services/guests.md and docs/simulation/go.md.",
    exports: { "servers/index.ts": "guest guestClient go" },
  },
  workloads: {
    title: "Workloads",
    intro: "Import these from `seedbed/workloads`. docs/simulation/workloads.md describes how to use them.",
    exports: {
      "workloads/index.ts": `Definition Survived Startable keyValue replicas lock election queue pubSub rateLimit membership
        set counter uniqueIds transactions workload WorkloadDefinition Generators GeneratorContext RecordedCall PlainModel
        ModelContext Deadline`,
    },
  },
  production: {
    title: "The production host",
    intro: "Import these from `seedbed/host`. See docs/libraries/production.md.",
    exports: { "runtime/real/index.ts": "runProgram openHost HostOptions" },
  },
  raft: {
    title: "Raft",
    intro: "Import these from `seedbed/raft`. docs/libraries/replication.md has a whole example.",
    exports: { "systems/raft/index.ts": "startReplica ReplicaOptions JoinOptions Replica *" },
  },
  kv: {
    title: "The KV store",
    intro: "Import these from `seedbed/kv`. docs/libraries/kv.md has an example and the limits.",
    exports: { "systems/kv/index.ts": "kvServer KvOptions createKvClient KvClient createKvAdmin KvAdmin *" },
  },
  crdt: {
    title: "CRDTs",
    intro:
      "Import these from `seedbed/crdt`. docs/libraries/crdt.md compares the types. The internals of states, and the " +
      "helpers for implementing a type, are left out.",
    exports: {
      "systems/crdt/index.ts": `CrdtType applyValidated mergeValidated addToDelta encodeState decodeState encodeOp decodeOp
        equalStates copyState gCounter gCounterIncrement gCounterValue pnCounter pnCounterAdd pnCounterValue
        boundedCounter boundedCounterIncrement boundedCounterDecrement boundedCounterTransfer boundedCounterValue
        rightsOf gSet twoPhaseSet orSet lwwRegister mvRegister putOver dvvSet maxRegister minRegister merkleRegister
        enableWinsFlag disableWinsFlag crdtMap counter fugueList fugueText rgaList rgaText identifierList identifierText
        growList moveTree TREE_ROOT TREE_TRASH versionVector causalContext Replica OpReplica KeyedReplica ValueCodec
        textCodec integerCodec numberCodec booleanCodec bytesCodec Clock DotContext ReadContext CrdtError DecodeError
        checkLaws CrdtDocument crdtRecord jsonValueCodec ListEditor CounterEditor ValueEditor SetEditor MapEditor
        CursorListEditor Patch SplicePatch MovePatch ValuePatch crdtTable TableEditor movableList MovableListEditor
        UndoHistory SnapshotStore SnapshotOf ItemSnapshot EntriesSnapshot`,
    },
  },
  membership: {
    title: "Membership",
    intro: "Import these from `seedbed/membership`. docs/libraries/membership.md has an example and the limits.",
    exports: {
      "systems/membership/index.ts": `startMembership productionOptions membershipOptions onSinglePort Member Routes Multicast MembershipKv
        MembershipOptions`,
    },
  },
  balancer: {
    title: "The balancer",
    intro: "Import these from `seedbed/balancer`. docs/libraries/balancer.md has an example and the limits.",
    exports: {
      "systems/balancer/index.ts": "startProxy ProxyParts TcpProxy ProxyOptions PROXY_DEFAULTS startDirectory *",
    },
  },
};

/** These types are internal, or have a page in the manual. A declaration that uses one does not bring it in. */
export const OPAQUE: readonly string[] = `
  Control Service EpisodeReport TraceMapping Observation FaultKind GenerateOptions Profile GoParticipant
  KvTransport ByteWriter ByteReader IdentifierRun OriginRun Level Column Path TreeNode ModeKind ModeParts Mode Contents
  LoadedContents LogEntry MvEntry MapEntry OrSetEntry DeferredRemoves Trimmer RaftNode OriginList IdentifierList OriginOp
  IdentifierOp ListInsert IdentifierInsert DotStore MoveTree MerkleRegister ValuesOf Optional Evidence Progress Invoke
  RateRules EditorOf Fault CommonFields Untimed`.split(/\s+/);
