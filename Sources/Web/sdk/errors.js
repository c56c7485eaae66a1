/** An error from the server, with all of its fields, or from the client itself. */
export class MartletError extends Error {
  /** Minifying renames the class. @override */
  static get name() {
    return "MartletError";
  }
  /** @type {number | undefined} */
  status;
  /** @type {number | undefined} */
  retry_after_ms;
  /** With `signed_out`: somebody removed the device, so its keys are deleted. @type {boolean | undefined} */
  removed;

  /** @param {{ code: string, message: string, status?: number, removed?: boolean }} error */
  constructor(error) {
    super(error.message);
    this.name = "MartletError";
    this.code = error.code;
    Object.assign(this, error);
  }
}

/** @param {string} code @param {string} message */
export const failure = (code, message) => new MartletError({ code, message });

const TRANSIENT_CODES = ["unavailable", "overloaded", "draining", "rate_limited", "unknown"];

/** Whether a request that failed with this code can succeed later. @param {string} code */
export const isTransient = (code) => TRANSIENT_CODES.includes(code);

/** Whether the server rejected the request itself, so that a retry is pointless. @param {unknown} error */
export const isRejection = (error) => error instanceof MartletError && Number(error.status) < 429;
