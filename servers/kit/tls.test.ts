import { expect, test } from "vitest";
import { HelloFilter } from "./tls.ts";

test("only the data after the hello passes, however the stream is cut", () => {
  const stream = Buffer.from('\x16\x03\x03\x00\x07{"a":1}data');
  for (let i = 0; i <= stream.length; i++)
    for (let j = i; j <= stream.length; j++) {
      const filter = new HelloFilter();
      const pieces = [stream.subarray(0, i), stream.subarray(i, j), stream.subarray(j)];
      expect(Buffer.concat(pieces.map((piece) => filter.after(piece))).toString()).toBe("data");
    }
});
