name: CI

on:
  push:
    branches: [main]
  pull_request:
  schedule:
    - cron: "17 2 * * 6"
  workflow_dispatch:

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.event_name }}-${{ github.ref }}
  cancel-in-progress: true

env:
  DOTNET_CLI_TELEMETRY_OPTOUT: 1
  DOTNET_NOLOGO: 1

jobs:
  gate:
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    # The gate installs Debian's packages, mounts disks and makes network namespaces. An init removes the processes that tests have killed.
    container:
      image: node:26-bookworm
      options: --privileged --init
    steps:
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0
          persist-credentials: false
      - uses: actions/setup-dotnet@v5
        with:
          global-json-file: global.json
      - uses: mamba-org/setup-micromamba@v2
        with:
          init-shell: none
      - name: Let root use the checkout of the runner
        run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - run: .ci/run

  # Each Saturday, and on request. The part 'kubernetes' needs cgroup v1, which these runners lack.
  long:
    if: github.event_name == 'schedule' || github.event_name == 'workflow_dispatch'
    strategy:
      fail-fast: false
      matrix:
        part: [tests, sweeps, upgrades, failover, faults, busy, akka, dns, nginx, wine, qemu, sites, conformance, museum]
    runs-on: ubuntu-24.04
    timeout-minutes: 360
    container:
      image: node:26-bookworm
      options: --privileged --init
    steps:
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0
          persist-credentials: false
      - uses: actions/setup-dotnet@v5
        with:
          global-json-file: global.json
      - uses: mamba-org/setup-micromamba@v2
        with:
          init-shell: none
      - name: Let root use the checkout of the runner
        run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - run: .ci/long ${{ matrix.part }}

  test:
    strategy:
      fail-fast: false
      matrix:
        os: [windows-2025, macos-15, ubuntu-24.04-arm]
    runs-on: ${{ matrix.os }}
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0
          persist-credentials: false
      - uses: actions/setup-dotnet@v5
        with:
          global-json-file: global.json
      # With CI=true, a test that lacks Linux, root or a tool would fail instead of skipping itself.
      - run: dotnet test --environment CI=false
        env:
          ACTORS_GATE_TESTS: 1
