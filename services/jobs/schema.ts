/** Validates the `jobs` of a scenario. */
import { z } from "zod";

const text = z.string().min(1);

export const JOBS: z.ZodType = z.array(
  z
    .strictObject({
      name: text,
      on: text,
      flow: text,
      after: z.int().min(0),
      clock: z
        .string()
        .refine(
          (given) => /^\d{1,5}[smh]$/.test(given) || z.iso.datetime().safeParse(given).success,
          'expected a duration such as "25h", or a time such as "2031-01-01T10:00:00Z"',
        ),
      gap: text,
      isHarmless: z.boolean(),
    })
    .partial()
    .required({ name: true }),
);
