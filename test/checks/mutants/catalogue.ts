import { ANSWER_MUTANTS } from "./answer-mutants.ts";
import { AUDIT_MUTANTS } from "./audit-mutants.ts";
import { BACKUP_MUTANTS } from "./backup-mutants.ts";
import { CREDENTIAL_MUTANTS } from "./credential-mutants.ts";
import { ETCD_API_MUTANTS } from "./etcd-api-mutants.ts";
import { FILE_TRUST_MUTANTS } from "./file-trust-mutants.ts";
import { HTTP_MUTANTS } from "./http-mutants.ts";
import { JOURNAL_MUTANTS } from "./journal-mutants.ts";
import { LEADING_MUTANTS } from "./leading-mutants.ts";
import { LINK_MUTANTS } from "./link-mutants.ts";
import { LIST_MUTANTS } from "./list-mutants.ts";
import { LOCK_MUTANTS } from "./lock-mutants.ts";
import { LOG_MUTANTS } from "./log-mutants.ts";
import { LOOP_MUTANTS } from "./loop-mutants.ts";
import { MEMBERSHIP_MUTANTS } from "./membership-mutants.ts";
import type { Mutant } from "./mutant.ts";
import { OVERLOAD_MUTANTS } from "./overload-mutants.ts";
import { QUORUM_MUTANTS } from "./quorum-mutants.ts";
import { RELAY_MUTANTS } from "./relay-mutants.ts";
import { REPLAY_MUTANTS } from "./replay-mutants.ts";
import { SERVICE_MUTANTS } from "./service-mutants.ts";
import { SHARD_MUTANTS } from "./shard-mutants.ts";
import { SHARED_VOTE_MUTANTS } from "./shared-vote-mutants.ts";
import { STATE_MUTANTS } from "./state-mutants.ts";
import { STORAGE_MUTANTS } from "./storage-mutants.ts";
import { TLS_MUTANTS } from "./tls-mutants.ts";
import { TRANSPORT_SECURITY_MUTANTS } from "./transport-security-mutants.ts";
import { TRUST_MUTANTS } from "./trust-mutants.ts";

/** All mutants, by area. Names are unique. */
export const MUTANTS: readonly Mutant[] = [
  ...QUORUM_MUTANTS,
  ...SHARED_VOTE_MUTANTS,
  ...MEMBERSHIP_MUTANTS,
  ...LOG_MUTANTS,
  ...LEADING_MUTANTS,
  ...STATE_MUTANTS,
  ...REPLAY_MUTANTS,
  ...JOURNAL_MUTANTS,
  ...STORAGE_MUTANTS,
  ...BACKUP_MUTANTS,
  ...FILE_TRUST_MUTANTS,
  ...AUDIT_MUTANTS,
  ...ANSWER_MUTANTS,
  ...HTTP_MUTANTS,
  ...ETCD_API_MUTANTS,
  ...CREDENTIAL_MUTANTS,
  ...RELAY_MUTANTS,
  ...LIST_MUTANTS,
  ...LOCK_MUTANTS,
  ...LINK_MUTANTS,
  ...TLS_MUTANTS,
  ...TRANSPORT_SECURITY_MUTANTS,
  ...LOOP_MUTANTS,
  ...OVERLOAD_MUTANTS,
  ...SERVICE_MUTANTS,
  ...SHARD_MUTANTS,
  ...TRUST_MUTANTS,
];
