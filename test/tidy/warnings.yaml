# Every warning that a command may print, by file below src/ and in the order of the calls: a part of the call's
# arguments, and why the result is right all the same. If it is not, make the command do the right thing, or refuse.

cli/kvadm/commands/access/context.ts:
  commands are refused until you unset: the selection is saved, and no command goes elsewhere
cli/kvadm/commands/backup/backup-changes.ts:
  showUncertainty: it reports a past clock error; the counts are exact
cli/kvadm/commands/backup/backup-run.ts:
  NO_KEEP_RULE: the backup is saved, and nothing is removed
  hintedMessage(error): an extra cycle during a slow upload failed; the requested one is saved
  timed out: the job was interrupted, and the next run continues
  error.message: the backup pauses so that the node keeps its disk, and the cluster monitors its age
  is waiting for the cluster: the backup resumes after the outage
cli/kvadm/commands/backup/backup-uploads.ts:
  the upload is retried: the local backup continues, and the cluster monitors the remote
cli/kvadm/commands/backup/backup.ts:
  have their old access again: --no-without-revoked asks for that
  omitted because they were revoked: a restore must not revive access that was withdrawn
  whose last key is newer: the state at that time has no valid key for them
cli/kvadm/commands/backup/compact-history.ts:
  --force discards: --force asks for that
cli/kvadm/commands/backup/compact.ts:
  loss: --force asks for that
cli/kvadm/commands/backup/snapshot-save.ts:
  text: etcd admits the same clients or fewer, unless --allow-wider-access is given
cli/kvadm/commands/backup/snapshot.ts:
  access.warning: the new admin's key is withheld, or --admin-key install asks for it
cli/kvadm/commands/problems/audit.ts:
  may fall outside this time range: it reports recorded clock uncertainty
cli/kvadm/commands/problems/bundle.ts:
  not included: a bundle gathers what a broken cluster still offers
cli/kvadm/commands/problems/check.ts:
  only the root group was checked: the check fails
  could not verify its pages: the check fails
  ${name} ${text}: the check fails
cli/kvadm/commands/repair/recover.ts:
  had not yet flushed: the data is physically lost, and recovery needs --unsafe
  the snapshot lacks: the data is physically lost, and recovery needs --unsafe
cli/kvadm/commands/setup/cluster-bootstrap.ts:
  staleSecretWarning: the restore has rightly withheld a revoked key
cli/kvadm/commands/setup/config.ts:
  is not a voting member: it reports the cluster's state
cli/kvadm/commands/setup/failover.ts:
  asking it to take over anyway: the exit code says whether the node leads
  can win only if a majority returns: the exit code says whether the node leads
cli/kvadm/commands/setup/import-etcd.ts:
  not copied: the command copies only keys and leases, and verifies them
cli/kvadm/commands/setup/member.ts:
  is valid until the members revoke it: the removal is done, and the members revoke the key themselves
cli/kvadm/commands/setup/migrate.ts:
  aborted.lost: --force asks for that
cli/kvadm/commands/setup/upgrade.ts:
  has not confirmed the upgrade yet: the upgrade is committed, and the member is merely slow
cli/kvadm/commands/state/ok-to-stop.ts:
  FUTILE_WAIT: the answer is right, and waiting would not change it
  warning: the cluster keeps its quorum; only this node serves that API
cli/kvadm/commands/state/status.ts:
  ${evidence}: it reports the machine's state
cli/kvadm/members/addition.ts:
  warning: the member replicates, and opens no port that it should not
cli/kvadm/members/existing-directory.ts:
  if it has moved: nothing is changed, and a supervisor must be able to start the node
cli/kvadm/members/initial-member-files.ts:
  starts with --init: the member is added; the command cannot change that file
  is not writable: the member is added; the command cannot change that file
cli/kvadm/members/joining.ts:
  warning: the member replicates, and opens no port that it should not
cli/kvadm/members/reachability.ts:
  until the other members have moved too: a cluster leaves loopback one member at a time
cli/kvadm/members/replacement.ts:
  message: the wanted membership holds; --if-missing is given, or the audit trail no longer has the old name
cli/kvadm/secrets/admin-files.ts:
  --host omits: the operator has listed the hosts
cli/kvadm/secrets/replaced-file.ts:
  held another secret: the file is written as asked, and the old secret is kept
cli/kvadm/shards/map-edit.ts:
  is a learner: the operator has placed it there

cli/kvcli/commands/bench.ts:
  may use much of the free space: --max-sets asks for that, and the run fits
  the benchmark keys may remain: the measurement is complete
  failed, the first with: errors are part of the measurement
  were never sent: errors are part of the measurement
cli/kvcli/commands/hold-during.ts:
  which the command had left running: ending them keeps the lock exclusive
  will be released when its lease expires: the command has run, and the lock frees itself
cli/kvcli/commands/import.ts:
  message: it prints the warnings of tools/import/importer.ts
cli/kvcli/commands/job-environment.ts:
  guard process was killed: it is replaced, and the command kept running
cli/kvcli/commands/latency.ts:
  was not deleted: the key expires
cli/kvcli/commands/ls.ts:
  matches a local file: the prefix that the shell passed was listed
cli/kvcli/commands/watch.ts:
  changes are delayed: no change is lost
  waiting for revision: the watch begins at the revision that was asked for
cli/kvcli/config/follower.ts:
  a change is ignored: the service keeps the last valid state, and gets the next one
  still trying: nothing is delivered until there is a valid state
  trying again in: the job is repeated until it succeeds
cli/kvcli/data/import-source.ts:
  further warnings are not shown: it prints the warnings of tools/import
cli/kvcli/kube/restore.ts:
  run, warning: the objects are restored as they were; Kubernetes may need another step
  is omitted: Kubernetes recreates the object, or the command fails
  warning: the manifests show the objects as they were; Kubernetes may need another step
  there is nothing to restore: it explains the empty output
cli/kvcli/past/period-history.ts:
  are missing: every listed change is true, and the output names the period that no source has
cli/shared/capture/coverage.ts:
  is missing: a node did not answer, and the result lists it
cli/shared/program/job.ts:
  withHint: it prints the warnings of jobs, which are listed one by one
client/live/live.ts:
  message: the application keeps the last valid value, and has no handler for the reason
system/io/open-system.ts:
  KvdWarning: it prints the warnings of client/live/live.ts
tools/backup/recovery/best-path.ts:
  reason: another source reaches the same slot
tools/backup/remote/remote-backup.ts:
  cannot read: a restore is refused if these generations may be newer than its choice
tools/backup/remote/restore-check.ts:
  instead of its predecessor: a restored cluster continues its backup, and nothing is removed for it
tools/backup/remote/uploader.ts:
  old generations stay: the upload has succeeded
  would not return this cluster's data: it reports other files on the remote, as the status and an alert do
  could not check that the remote is restorable: the upload has succeeded
  so it was not uploaded: an older generation is physically damaged; the newest one is uploaded
tools/backup/restore/eras.ts:
  was once set back: only one generation's clock showed that time; an ambiguous time is refused
  was down around: no write has that time, so the state before it is restored
tools/backup/remote/generation-upload.ts:
  uploaded again: the remote is repaired
tools/backup/restore/history-choice.ts:
  has several histories: it uses the successor of the others; rivals are refused
tools/backup/restore/reduced-principals.ts:
  message: --no-without-revoked asks for that
tools/backup/restore/replayed-state.ts:
  is from before the upgrade to 0.4.0: such a backup holds no more
tools/backup/restore/restore-plan.ts:
  an earlier full backup is used instead: its changes lead to the same state
  no changes follow the full backup: the backup holds no more
  follows a gap: the latest state was asked for
  the restored keys do not depend on it: the damaged record is later than the restore point
tools/backup/restore/tallies.ts:
  unrelated or diverged histories: every change is counted
tools/backup/run/cycles.ts:
  generations of other jobs: they are kept
  error.message: a full backup is postponed, and incremental backups continue
tools/backup/run/disk-room.ts:
  ${allowed}: the last restorable generation is kept despite --keep-size
  early, because: --keep-size asks for that, or the node needs the disk; the newest generation stays
tools/backup/run/full-backup.ts:
  the backup has a gap: the cluster no longer has these changes, and a full backup follows
tools/backup/snapshot/snapshot-fetch.ts:
  asking another member: its snapshot is as recent
  no quorum: --allow-stale asks for that

tools/import/csv-entries.ts:
  is skipped as a title: a row of one cell above the header has no value
  of only spaces: the header is padded with spaces too
  is not imported: the header says which columns are the key and the value
tools/import/document-entries.ts:
  is null, so it gets no key: a null is no value
tools/import/entries.ts:
  warning: it passes on the warnings of the first pass over the input
  is duplicated: a shell, dotenv and Java use the last value too
tools/import/importer.ts:
  a dry run detects duplicates only: nothing is written
tools/import/records.ts:
  has no place for: the key and its value are exact

tools/kube/past/apply.ts:
  obstacle: the restore is reported as incomplete, and fails
tools/kube/past/object-restore.ts:
  no changes to: nothing is changed

tools/migration/deployment/dry-run.ts:
  etcd is not running here: such a dry run does not count as passed
  text: --ignore accepts that difference
tools/migration/deployment/etcd-record.ts:
  its flags must come from its files: without the record, a later run is refused
  kvd uses the data in: --ignore asks for that, or a dry run has passed and no later start of etcd left a trace
tools/migration/deployment/questions.ts:
  etcd rejected every test client: kvd rejected them too
tools/migration/deployment/rollback-dry-run.ts:
  were not compared: the data is verified, and wider access is refused without that comparison
tools/migration/deployment/serving.ts:
  the keys were not compared: the file's hash was checked, and the cluster has served and compacted since
tools/migration/deployment/to-etcd.ts:
  no response from: this machine has rolled back, and keeps the file for the others
  difference: --force accepts that difference
  text: etcd admits the same clients as kvd, or fewer
tools/migration/deployment/to-kvd.ts:
  the dry run was aborted: the migration still needs a dry run that has passed
  no configuration of: the migration still needs a dry run that has passed
tools/migration/snapshot/etcd-store.ts:
  a lease that is not in the file: they never expire in etcd either
  a permission with an empty key: it grants nothing in etcd either
