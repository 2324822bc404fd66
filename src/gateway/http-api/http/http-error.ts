import type { Outcome } from "../../../core/base/errors.ts";

/** Error details other than the message. */
export interface HttpErrorOptions {
  /** Extension members of the problem document. */
  readonly details?: Readonly<Record<string, unknown>>;
  readonly headers?: Readonly<Record<string, string>>;
  readonly outcome?: Outcome;
  readonly retryable?: boolean;
  readonly cause?: unknown;
}

/** An error raised by the gateway itself. By default, nothing was applied and a retry will not help. */
export class HttpError extends Error {
  override readonly name = "HttpError";
  readonly status: number;
  /** An error code from `base/errors.ts`, or an HTTP-specific one. */
  readonly code: string;
  readonly options: HttpErrorOptions;

  constructor(status: number, code: string, message: string, options: HttpErrorOptions = {}) {
    super(message, { cause: options.cause });
    this.status = status;
    this.code = code;
    this.options = options;
  }
}

/** An error that wraps another, its `cause`. */
export function refusal(status: number, code: string, message: string, options: HttpErrorOptions): HttpError {
  return new HttpError(status, code, message, options);
}

export function badRequest(message: string): HttpError {
  return new HttpError(400, "bad_request", message);
}

export function notFound(message: string, headers: Readonly<Record<string, string>> = {}): HttpError {
  return new HttpError(404, "not_found", message, { headers });
}

/** The error for exceeding a size limit. Both numbers are in bytes. */
export function tooLarge(what: string, actual: number, limit: number): HttpError {
  const message = `the ${what} has ${actual} bytes; the limit is ${limit} bytes`;
  return new HttpError(413, "too_large", message, { details: { limit, actual } });
}

/** For a request that `Lasting.signal` has cut short, or that arrives at a stopping node. */
export function interrupted(): HttpError {
  const message =
    "the node is stopping, or the credential has changed; try again, if necessary on another node";
  return new HttpError(503, "unavailable", message, { retryable: true, headers: { "Retry-After": "1" } });
}
