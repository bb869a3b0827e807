import { expect, test } from "vitest";
import { checksumOf } from "./checksums.ts";

test.each([
  ["crc32", "cbf43926"],
  ["crc32c", "e3069283"],
  ["crc64nvme", "ae8b14860a799888"],
])("%s has the check value of its specification", (algorithm, expected) => {
  expect(Buffer.from(checksumOf(algorithm, Buffer.from("123456789")), "base64").toString("hex")).toBe(expected);
});
