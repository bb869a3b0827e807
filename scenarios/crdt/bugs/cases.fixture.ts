/** The witness of each bug of the CRDT family, and what it breaks. */
import { witnessAck1 } from "./acknowledgements.fixture.ts";
import { witnessCtx1, witnessCtx2, witnessCtx3 } from "./contexts.fixture.ts";
import { witnessDecl1 } from "./declined.fixture.ts";
import { witnessDur1, witnessDur2, witnessDur3 } from "./disks.fixture.ts";
import * as documents from "./documents.fixture.ts";
import { witnessDecode1, witnessPub25, witnessRcrdt7, witnessRcrdt8 } from "./lists.fixture.ts";
import {
  witnessPub22,
  witnessRcrdt1,
  witnessRcrdt2,
  witnessRcrdt3,
  witnessRcrdt4,
  witnessRcrdt5,
  witnessRcrdt6,
} from "./merges.fixture.ts";
import { witnessRelay1, witnessTrim2 } from "./partitions.fixture.ts";
import { witnessPub23, witnessPub24 } from "./replicas.fixture.ts";
import { witnessNested, witnessOnlyCopy, witnessRestored } from "./restarts.fixture.ts";
import { witnessReq1 } from "./requests.fixture.ts";
import { witnessTrim1, witnessTrim3 } from "./trimming.fixture.ts";
import type { Case } from "../../witness.fixture.ts";
import { witnessCaller } from "./callers.fixture.ts";

export const CASES: { readonly [id: string]: Case } = {
  "PUB-22": { witness: witnessPub22, breaks: ["observed-remove"] },
  "PUB-23": { witness: witnessPub23, breaks: ["lost-update"] },
  "PUB-24": { witness: witnessPub24, breaks: ["lost-update"] },
  "PUB-25": { witness: witnessPub25, breaks: ["strong-convergence"] },
  "RCRDT-1": { witness: witnessRcrdt1, breaks: ["observed-remove"] },
  "RCRDT-2": { witness: witnessRcrdt2, breaks: ["observed-remove"] },
  "RCRDT-3": { witness: witnessRcrdt3, breaks: ["observed-remove"] },
  "RCRDT-4": { witness: witnessRcrdt4, breaks: ["observed-remove"] },
  "RCRDT-5": { witness: witnessRcrdt5, breaks: ["observed-remove"] },
  "RCRDT-6": { witness: witnessRcrdt6, breaks: ["observed-remove"] },
  "RCRDT-7": { witness: witnessRcrdt7, breaks: ["intention"] },
  "RCRDT-8": { witness: witnessRcrdt8, breaks: ["lost-update"] },
  "CTX-1": { witness: witnessCtx1, breaks: ["lost-update"] },
  "CTX-2": { witness: witnessCtx2, breaks: ["observed-remove"] },
  "CTX-3": { witness: witnessCtx3, breaks: ["lost-update"] },
  "DECL-1": { witness: witnessDecl1, breaks: ["declined"] },
  "DUR-1": { witness: witnessDur1, breaks: ["acknowledged-durable"] },
  "DUR-2": { witness: witnessDur2, breaks: ["counted-durable"] },
  "DUR-3": { witness: witnessDur3, breaks: ["acknowledged-durable"] },
  "TRIM-1": { witness: witnessTrim1, breaks: ["trimmed-is-final"] },
  "REQ-1": { witness: witnessReq1, breaks: ["request-answered"] },
  "ACK-1": { witness: witnessAck1, breaks: ["acknowledged"] },
  "TRIM-2": { witness: witnessTrim2, breaks: ["trimmed-is-final"] },
  "TRIM-3": { witness: witnessTrim3, breaks: ["trims"] },
  "RELAY-1": { witness: witnessRelay1, breaks: ["relayed"] },
  "DECODE-1": { witness: witnessDecode1, breaks: ["intention"] },
  "DUR-4": { witness: witnessCaller, breaks: ["lost-update"] },
  "DUR-5": { witness: witnessCaller, breaks: ["acknowledged-durable"] },
  "DUR-6": { witness: witnessOnlyCopy, breaks: ["lost-update"] },
  "DUR-7": { witness: witnessRestored, breaks: ["lost-update"] },
  "DUR-8": { witness: witnessNested, breaks: ["lost-update"] },
  "DECODE-2": { witness: witnessCaller, breaks: ["refused"] },
  "DOC-1": { witness: documents.witnessDoc1, breaks: ["patches"] },
  "DOC-2": { witness: documents.witnessDoc2, breaks: ["cursor"] },
  "DOC-3": { witness: documents.witnessDoc3, breaks: ["cursor"] },
  "DOC-4": { witness: documents.witnessDoc4, breaks: ["lost-update"] },
  "DOC-5": { witness: documents.witnessDoc5, breaks: ["refused"] },
  "DOC-6": { witness: documents.witnessDoc6, breaks: ["strong-convergence"] },
  "DOC-7": { witness: documents.witnessDoc7, breaks: ["undo"] },
  "DOC-8": { witness: documents.witnessDoc8, breaks: ["undo"] },
  "DOC-9": { witness: documents.witnessDoc9, breaks: ["erased"] },
  "DOC-10": { witness: documents.witnessDoc10, breaks: ["undo"] },
  "DOC-11": { witness: documents.witnessDoc11, breaks: ["strong-convergence"] },
  "DOC-12": { witness: documents.witnessDoc12, breaks: ["lost-update"] },
  "DOC-13": { witness: documents.witnessDoc13, breaks: ["erased"] },
  "DOC-14": { witness: documents.witnessDoc14, breaks: ["lost-update"] },
  "DOC-15": { witness: documents.witnessDoc15, breaks: ["undo"] },
  "DOC-16": { witness: documents.witnessDoc16, breaks: ["patches"] },
  "DOC-17": { witness: documents.witnessDoc17, breaks: ["size"] },
};
