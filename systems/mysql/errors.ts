/**
 * Why a manager's call failed:
 * - `refused`: the request was rejected, and nothing has changed.
 * - `stalled`: the operation is stored, but cannot continue yet.
 * - `superseded`: another manager has taken over the operation or ended it.
 * - `corrupt`: the stored topology cannot be read.
 */
export type ManagerErrorCode = "refused" | "stalled" | "superseded" | "corrupt";

export class ManagerError extends Error {
  override readonly name = "ManagerError";
  readonly code: ManagerErrorCode;

  constructor(code: ManagerErrorCode, message: string) {
    super(message);
    this.code = code;
  }
}

export function refuse(message: string): never {
  throw new ManagerError("refused", message);
}

export function stall(message: string): never {
  throw new ManagerError("stalled", message);
}
