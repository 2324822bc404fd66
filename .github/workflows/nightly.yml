# Every long check but kube-storage-tests, which needs Kubernetes' sources from Debian unstable,
# and kubeadm, which has run only on hosts with cgroup v1.
name: Long checks
on:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:
permissions:
  contents: read
jobs:
  check:
    runs-on: ubuntu-24.04
    timeout-minutes: 300
    strategy:
      fail-fast: false
      matrix:
        command:
          - PROPERTY_SEED="$DAY" sh -c '.ci/install-programs && npm test -- --all --no-skips'
          - sh -c '.ci/install-programs && npx c8 node scripts/test.mjs --all'
          - npm audit
          - bin/kvlab run --seeds "${DAY}000..${DAY}499"
          - bin/kvlab run --shards --seeds "${DAY}500..${DAY}699"
          - npm run check -- torture --seed "$DAY"
          - npm run check -- torture --shards --seed "$DAY"
          - npm run check -- failover
          - npm run check -- http-locks
          - npm run check -- hardship catch-up
          - npm run check -- hardship datagrams --seed "$DAY"
          - npm run check -- hardship datagrams --plain --seed "$DAY"
          - npm run check -- hardship connections
          - npm run check -- hardship crowd
          - npm run check -- hardship links
          - npm run check -- disk-faults --seed "$DAY"
          - npm run check -- power-cut --seed "$DAY"
          - npm run check -- paths
          - npm run check -- memory
          - npm run check -- memory --groups 4
          - npm run check -- soak --seed "$DAY"
          - npm run check -- rolling --seed "$DAY"
          - sh -c 'git fetch --unshallow && npm run check -- rolling --from previous'
          - npm run check -- transfer --seed "$DAY"
          - npm run check -- reshard --seed "$DAY"
          - npm run check -- backup-month
          - BACKUP_SEEDS=30 npm test -- backup/remote/trial
          - npm run check -- undo
          - npm run check -- undo --kube
          - npm run check -- mutants
          - npm run check -- fuzz
          - npm run check -- engine
          - npm run check -- applications
    steps:
      - uses: actions/checkout@v5
      - uses: actions/setup-node@v5
        with:
          node-version: 26
      - run: npm ci
      - name: Take tonight's seeds from the date
        run: date -u +DAY=%y%m%d | tee -a "$GITHUB_ENV"
      - run: sudo env "PATH=$PATH" ${{ matrix.command }}
  installed:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    strategy:
      fail-fast: false
      matrix:
        check: [systemd, hosts, etcd-sites, containers]
    steps:
      - uses: actions/checkout@v5
      - uses: actions/setup-node@v5
        with:
          node-version: 26
      - run: sudo .ci/install-programs --systems
      - run: npm ci
      - run: sudo env "PATH=$PATH" npm run check -- ${{ matrix.check }}
  first-hour:
    # What is compiled on a newer system may not run on Debian 12.
    runs-on: ubuntu-22.04
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v5
      - uses: actions/setup-node@v5
        with:
          node-version: 26
      - run: sudo apt-get update && sudo apt-get install --yes debootstrap systemd-container
      - run: npm ci
      - run: sudo env "PATH=$PATH" npm run check -- first-hour
  second-day:
    runs-on: ubuntu-22.04
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0
      - uses: actions/setup-node@v5
        with:
          node-version: 26
      - run: sudo apt-get update && sudo apt-get install --yes debootstrap systemd-container ansible-core
      - run: npm ci
      - run: sudo env "PATH=$PATH" npm run check -- second-day
  disaster:
    runs-on: ubuntu-22.04
    timeout-minutes: 45
    steps:
      - uses: actions/checkout@v5
      - uses: actions/setup-node@v5
        with:
          node-version: 26
      # Ubuntu has neither MinIO nor a current rclone.
      - uses: mamba-org/setup-micromamba@v2
        with:
          environment-name: programs
          create-args: -c conda-forge rclone minio-server minio-client
      - run: sudo apt-get update && sudo apt-get install --yes debootstrap systemd-container openssh-server
      - run: npm ci
      - run: sudo env "PATH=$PATH" npm run check -- disaster --rclone debian --rclone "$(command -v rclone)"
        shell: micromamba-shell {0}
  etcd:
    runs-on: ubuntu-24.04
    # These checks expect Debian's packages of etcd and Patroni.
    container:
      image: node:26-bookworm
      options: --privileged --init
    timeout-minutes: 120
    strategy:
      fail-fast: false
      matrix:
        check: [etcd-bad-days, etcd-compare, etcd-go-tests, etcd-metrics, etcd-move, etcd-programs, mistakes]
    steps:
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0
      # The chart's checks build the previous release, and the container's user does not own the checkout.
      - run: git config --global --add safe.directory "$PWD"
      - uses: mamba-org/setup-micromamba@v2
        with:
          environment-name: programs
          create-args: -c conda-forge kubernetes-server=1.34 kubernetes-client=1.34 kubernetes-helm traefik
      - run: .ci/install-programs --long
      - run: npm ci
      - run: npm run check -- ${{ matrix.check }}
        shell: micromamba-shell {0}
