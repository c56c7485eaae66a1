const BRAND = Symbol.for("MartletError");

/** An error from the server, with all of its fields, or from the client itself. */
export class MartletError extends Error {
  /** Minifying renames the class. @override */
  static get name() {
    return "MartletError";
  }
  /** Each bundle has a copy of this class, and all count as one. @override @param {unknown} value */
  static [Symbol.hasInstance](value) {
    return this === MartletError ? BRAND in Object(value) : super[Symbol.hasInstance](value);
  }
  get [BRAND]() {
    return true;
  }
  /** @type {number | undefined} */
  status;
  /** @type {number | undefined} */
  retry_after_ms;
  /** With `signed_out`: somebody removed the device, so its keys are deleted. @type {boolean | undefined} */
  removed;
  /** The cluster that has responded. @type {string | undefined} */
  cluster_id;

  /** @param {{ code: string, message: string, status?: number, removed?: boolean, cluster_id?: string }} error */
  constructor(error) {
    super(error.message);
    this.name = "MartletError";
    this.code = error.code;
    Object.assign(this, error);
  }
}

/** @param {string} code @param {string} message @param {object} [fields] */
export const failure = (code, message, fields) => new MartletError({ code, message, ...fields });

const TRANSIENT_CODES = ["unavailable", "overloaded", "draining", "rate_limited", "unknown"];

/** Whether a request that failed with this code can succeed later. @param {string} code */
export const isTransient = (code) => TRANSIENT_CODES.includes(code);

/** Whether the node may have failed to reach a leader, so that another node could do better. @param {string} code */
export const isNodeFailure = (code) => code === "unavailable" || code === "unknown";

/** The same as `isTransient`, for work that also needs the key store and a token. @param {{ code: string }} error */
export const canRetry = ({ code }) => isTransient(code) || code === "storage_failed" || code === "token_unavailable";

/** Whether the server rejected the request itself, so that a retry is pointless. @param {unknown} error */
export const isRejection = (error) => Number(/** @type {MartletError | undefined} */ (error)?.status) < 429;

/** Whether a node that does not know this device's tokens has responded. @param {unknown} error */
export const isOtherCluster = (error) => Object(error).reason === "other_cluster";

/** K14: whether it is too large for a proxy. That says nothing about the account or its chats. @param {{ code?: string }} error */
export const isForeign = ({ code }) => code === "refused";
