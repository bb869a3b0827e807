/** The witness of each bug of the Raft family, and what it breaks. */
import { witnessKv2, witnessPub09 } from "./kv-sessions.fixture.ts";
import { witnessPub01 } from "./pub-01.fixture.ts";
import { witnessPub02 } from "./pub-02.fixture.ts";
import { witnessPub03 } from "./pub-03.fixture.ts";
import { witnessPub04 } from "./pub-04.fixture.ts";
import { witnessPub05 } from "./pub-05.fixture.ts";
import { witnessPub06 } from "./pub-06.fixture.ts";
import { witnessPub07 } from "./pub-07.fixture.ts";
import { witnessPub10 } from "./pub-10.fixture.ts";
import { witnessPub11 } from "./pub-11.fixture.ts";
import { witnessPub12 } from "./pub-12.fixture.ts";
import { witnessRaft1 } from "./raft-1.fixture.ts";
import { witnessRaft2 } from "./raft-2.fixture.ts";
import { witnessRaft3 } from "./raft-3.fixture.ts";
import { witnessRaft4 } from "./raft-4.fixture.ts";
import { witnessRaft5 } from "./raft-5.fixture.ts";
import { witnessRaft6, witnessRaft7 } from "./raft-transfers.fixture.ts";
import { witnessRaft8 } from "./raft-8.fixture.ts";
import { witnessRaft9 } from "./raft-9.fixture.ts";
import { witnessRaft15 } from "./raft-15.fixture.ts";
import { witnessRaft29 } from "./raft-29.fixture.ts";
import { witnessRaft18 } from "./raft-18.fixture.ts";
import { witnessRaft16, witnessRaft17 } from "./raft-catch-up.fixture.ts";
import {
  witnessPub08,
  witnessRaft10,
  witnessRaft11,
  witnessRaft12,
  witnessRaft13,
  witnessRaft14,
} from "./raft-groups.fixture.ts";
import {
  witnessRaft19,
  witnessRaft20,
  witnessRaft21,
  witnessRaft22,
  witnessRaft23,
  witnessRaft24,
  witnessRaft25,
  witnessRaft26,
  witnessRaft27,
  witnessRaft28,
} from "./replica-groups.fixture.ts";
import type { Case } from "../../witness.fixture.ts";

export const CASES: { readonly [id: string]: Case } = {
  "PUB-01": { witness: witnessPub01, breaks: ["raft.leader-completeness"] },
  "PUB-02": { witness: witnessPub02, breaks: ["raft.election-safety"] },
  "PUB-03": { witness: witnessPub03, breaks: ["raft.leader-completeness"] },
  "PUB-04": { witness: witnessPub04, breaks: ["stale-read"] },
  "PUB-05": { witness: witnessPub05, breaks: ["raft.election-safety"] },
  "PUB-06": { witness: witnessPub06, breaks: ["raft.commit-quorum", "raft.leader-completeness"] },
  "PUB-07": { witness: witnessPub07, breaks: ["raft.state-machine-safety"] },
  "PUB-08": { witness: witnessPub08, breaks: ["raft.one-change-at-a-time", "raft.leader-completeness"] },
  "PUB-09": { witness: witnessPub09, breaks: ["applied-twice"] },
  "PUB-10": { witness: witnessPub10, breaks: ["leader"] },
  "PUB-11": { witness: witnessPub11, breaks: ["stale-read"] },
  "PUB-12": { witness: witnessPub12, breaks: ["lost-write"] },
  "KV-2": { witness: witnessKv2, breaks: ["applied-twice"] },
  "RAFT-1": { witness: witnessRaft1, breaks: ["raft-applied"] },
  "RAFT-2": { witness: witnessRaft2, breaks: ["raft.needless-cut"] },
  "RAFT-3": { witness: witnessRaft3, breaks: ["raft.acknowledged-durable"] },
  "RAFT-4": { witness: witnessRaft4, breaks: ["keeps-the-leader"] },
  "RAFT-5": { witness: witnessRaft5, breaks: ["raft.needless-cut"] },
  "RAFT-6": { witness: witnessRaft6, breaks: ["hands-over"] },
  "RAFT-7": { witness: witnessRaft7, breaks: ["hands-over"] },
  "RAFT-8": { witness: witnessRaft8, breaks: ["stale-read"] },
  "RAFT-9": { witness: witnessRaft9, breaks: ["raft.log-base", "raft.leader-completeness"] },
  "RAFT-10": { witness: witnessRaft10, breaks: ["raft.configuration"] },
  "RAFT-11": { witness: witnessRaft11, breaks: ["raft.commit-quorum"] },
  "RAFT-12": { witness: witnessRaft12, breaks: ["raft.commit-quorum"] },
  "RAFT-13": { witness: witnessRaft13, breaks: ["raft.durable-state"] },
  "RAFT-14": { witness: witnessRaft14, breaks: ["group-settles"] },
  "RAFT-15": { witness: witnessRaft15, breaks: ["stale-read"] },
  "RAFT-16": { witness: witnessRaft16, breaks: ["raft-applied"] },
  "RAFT-17": { witness: witnessRaft17, breaks: ["raft-applied"] },
  "RAFT-18": { witness: witnessRaft18, breaks: ["uncaught"] },
  "RAFT-19": { witness: witnessRaft19, breaks: ["lacks-roster"] },
  "RAFT-20": { witness: witnessRaft20, breaks: ["reused-id"] },
  "RAFT-21": { witness: witnessRaft21, breaks: ["reused-id"] },
  "RAFT-22": { witness: witnessRaft22, breaks: ["dropped-notice"] },
  "RAFT-23": { witness: witnessRaft23, breaks: ["stolen-notice"] },
  "RAFT-24": { witness: witnessRaft24, breaks: ["listener-in-call"] },
  "RAFT-25": { witness: witnessRaft25, breaks: ["applied-twice"] },
  "RAFT-26": { witness: witnessRaft26, breaks: ["foreign-member"] },
  "RAFT-27": { witness: witnessRaft27, breaks: ["own-first-state"] },
  "RAFT-28": { witness: witnessRaft28, breaks: ["silent-divergence"] },
  "RAFT-29": { witness: witnessRaft29, breaks: ["stalled-by-snapshot"] },
};
