export class Failure extends Error {
  /** Shrinking keeps to one `kind`. */
  constructor(kind, message) {
    super(message);
    this.kind = kind;
  }
}
