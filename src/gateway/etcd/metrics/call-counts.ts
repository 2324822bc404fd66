import type { MetricEntry } from "../../../core/base/metrics.ts";
import { Durations } from "../../../core/base/time-buckets.ts";
import { GRPC_CODES, type GrpcCode } from "../../../system/etcd-protocol/errors.ts";
import { METHODS } from "../../../system/etcd-protocol/messages.generated.ts";
import type { Method } from "../../../system/etcd-protocol/schema.ts";
import { histogram, type Labels, type Metric, scalar } from "../../http-api/monitoring/exposition.ts";

const GRPC_TYPES = { none: "unary", responses: "server_stream", both: "bidi_stream" };
/** These block by design, so their durations would falsely trigger the slow-request alert. */
const WAITING = new Set(["Lock", "Campaign"]);
/** etcd counts these methods as proposals. */
const WRITING = new Set(["Put", "DeleteRange", "Txn", "Compact", "LeaseGrant", "LeaseRevoke"]);
/** These codes mean that a write received no response from the cluster. */
const UNANSWERED: readonly GrpcCode[] = ["Unavailable", "DeadlineExceeded", "Canceled"];
/** Callers end their streams by canceling them. */
const FAILURES = GRPC_CODES.filter((code) => code !== "OK" && code !== "Canceled");

/** Per-method request statistics. */
export class MethodCounts {
  started = 0;
  receivedBytes = 0;
  sentBytes = 0;
  readonly durations = new Durations();
  readonly #ended = new Map<GrpcCode, number>();

  onEnd(code: GrpcCode, elapsedMs: number): void {
    this.#ended.set(code, (this.#ended.get(code) ?? 0) + 1);
    this.durations.add(elapsedMs);
  }

  endedWith(...codes: readonly GrpcCode[]): number {
    return sum(codes, (code) => this.#ended.get(code) ?? 0);
  }
}

/** Request counts since the etcd listener started. */
export class CallCounts {
  /** Initialize every method's series, because Prometheus misses the first increase of a new series. */
  readonly #byMethod = new Map<Method<string>, MethodCounts>(
    METHODS.map((method) => [method, new MethodCounts()]),
  );
  /** Unknown methods share one entry, because clients can send arbitrary names. */
  readonly #unknown = new MethodCounts();

  of(method: Method<string>): MethodCounts {
    return this.#byMethod.get(method) ?? this.#unknown;
  }

  /** Reported in the node's status. */
  get statusMetrics(): readonly MetricEntry[] {
    return [
      ...[...this.#byMethod].map(([{ name }, { started }]) => [`etcd_calls_${name}`, started] as const),
      ["etcd_calls_other", this.#unknown.started] as const,
      ...FAILURES.map(
        (code) => [`etcd_failures_${code}`, this.#total((one) => one.endedWith(code))] as const,
      ),
    ].filter(([, count]) => count > 0);
  }

  get metrics(): readonly Metric[] {
    const all = [...this.#byMethod].map(([method, counts]) => ({
      ...method,
      labels: labelsOf(method),
      counts,
    }));
    const timed = all.filter(
      ({ name, streams, counts }) => streams === "none" && !WAITING.has(name) && counts.started > 0,
    );
    const writes = all.filter(({ name }) => WRITING.has(name)).map(({ counts }) => counts);
    return [
      scalar(
        "grpc_server_started_total",
        "requests started, over gRPC or JSON",
        all.map(({ labels, counts }) => [labels, counts.started]),
      ),
      scalar(
        "grpc_server_handled_total",
        "requests completed, by gRPC status code",
        all.flatMap(({ labels, counts }) =>
          GRPC_CODES.map((code) => [{ grpc_code: code, ...labels }, counts.endedWith(code)] as const),
        ),
      ),
      histogram(
        "grpc_server_handling_seconds",
        "request latency, excluding streams, locks and campaigns",
        timed.map(({ labels, counts }) => [labels, counts.durations]),
      ),
      scalar(
        "etcd_network_client_grpc_received_bytes_total",
        "request bytes received",
        this.#total((one) => one.receivedBytes),
      ),
      scalar(
        "etcd_network_client_grpc_sent_bytes_total",
        "response bytes sent",
        this.#total((one) => one.sentBytes),
      ),
      scalar(
        "etcd_server_proposals_pending",
        "pending writes on this etcd listener",
        sum(writes, (one) => one.started - one.endedWith(...GRPC_CODES)),
      ),
      scalar(
        "etcd_server_proposals_failed_total",
        "writes on this etcd listener that received no response from the cluster",
        sum(writes, (one) => one.endedWith(...UNANSWERED)),
      ),
    ];
  }

  #total(count: (counts: MethodCounts) => number): number {
    return sum([...this.#byMethod.values(), this.#unknown], count);
  }
}

function labelsOf({ path, name, streams }: Method<string>): Labels {
  return {
    grpc_method: name,
    grpc_service: path.slice(1, path.lastIndexOf("/")),
    grpc_type: GRPC_TYPES[streams],
  };
}

function sum<Item>(items: readonly Item[], count: (item: Item) => number): number {
  return items.reduce((total, item) => total + count(item), 0);
}
