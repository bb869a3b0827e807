/** The witness of each bug of the membership family, and what it breaks. */
import { witnessHpv1, witnessHpv2, witnessHpv3, witnessPub26, witnessPub27 } from "./overlay.fixture.ts";
import {
  witnessLashup1,
  witnessLashup10,
  witnessLashup11,
  witnessLashup12,
  witnessLashup13,
  witnessLashup14,
  witnessLashup15,
  witnessLashup2,
  witnessLashup3,
  witnessLashup4,
  witnessLashup7,
} from "./layers.fixture.ts";
import { witnessPing1, witnessPing2, witnessSwim1 } from "./detectors.fixture.ts";
import { witnessLeave1, witnessLeave2, witnessLeave3, witnessLeave4, witnessLeave5 } from "./turnover.fixture.ts";
import type { Case } from "../../witness.fixture.ts";

export const CASES: { readonly [id: string]: Case } = {
  "PUB-26": { witness: witnessPub26, breaks: ["accuracy"] },
  "PUB-27": { witness: witnessPub27, breaks: ["symmetry"] },
  "HPV-1": { witness: witnessHpv1, breaks: ["symmetry"] },
  "HPV-2": { witness: witnessHpv2, breaks: ["walk"] },
  "HPV-3": { witness: witnessHpv3, breaks: ["symmetry"] },
  "LASHUP-1": { witness: witnessLashup1, breaks: ["kv-converges"] },
  "LASHUP-2": { witness: witnessLashup2, breaks: ["partition-heals"] },
  "LASHUP-3": { witness: witnessLashup3, breaks: ["kv-durability"] },
  "LASHUP-4": { witness: witnessLashup4, breaks: ["kv-converges"] },
  "LASHUP-7": { witness: witnessLashup7, breaks: ["compare-and-set"] },
  "LASHUP-10": { witness: witnessLashup10, breaks: ["records"] },
  "LASHUP-11": { witness: witnessLashup11, breaks: ["kv-durability"] },
  "LASHUP-12": { witness: witnessLashup12, breaks: ["records"] },
  "LASHUP-13": { witness: witnessLashup13, breaks: ["kv-durability"] },
  "LASHUP-14": { witness: witnessLashup14, breaks: ["records"] },
  "PING-1": { witness: witnessPing1, breaks: ["evidence"] },
  "PING-2": { witness: witnessPing2, breaks: ["accuracy"] },
  "SWIM-1": { witness: witnessSwim1, breaks: ["evidence"] },
  "LASHUP-15": { witness: witnessLashup15, breaks: ["refusal"] },
  "LEAVE-1": { witness: witnessLeave1, breaks: ["leave-confirmed"] },
  "LEAVE-2": { witness: witnessLeave2, breaks: ["accuracy"] },
  "LEAVE-3": { witness: witnessLeave3, breaks: ["left-stays"] },
  "LEAVE-4": { witness: witnessLeave4, breaks: ["tags-advance"] },
  "LEAVE-5": { witness: witnessLeave5, breaks: ["dead-names-expire"] },
};
