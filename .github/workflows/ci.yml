name: CI

on:
  push:
    branches: [main]
  pull_request:
  schedule:
    - cron: "17 1 * * *" # Every night
    - cron: "17 2 * * 6" # Saturdays
  workflow_dispatch:

permissions:
  contents: read

jobs:
  # A change gets the gate, and each night gets all checks. Saturdays get each part of .ci/extended,
  # on a machine of its own. A manual start gets both.
  plan:
    runs-on: ubuntu-24.04
    timeout-minutes: 5
    outputs:
      commands: ${{ steps.list.outputs.commands }}
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - id: list
        shell: bash
        env:
          WHEN: ${{ github.event.schedule || github.event_name }}
        run: |
          case $WHEN in
            "17 1 * * *" | workflow_dispatch) commands=(".ci/run --all") ;;
            "17 2 * * 6") commands=() ;;
            *) commands=(.ci/run) ;;
          esac
          if [[ $WHEN == "17 2 * * 6" || $WHEN == workflow_dispatch ]]; then
            parts=$(.ci/extended --list)
            for part in $parts; do commands+=(".ci/extended $part"); done
          fi
          echo "commands=$(jq -cn '$ARGS.positional' --args "${commands[@]}")" >> "$GITHUB_OUTPUT"

  check:
    name: ${{ matrix.command }}
    needs: plan
    strategy:
      fail-fast: false
      matrix:
        command: ${{ fromJSON(needs.plan.outputs.commands) }}
    runs-on: ubuntu-24.04
    timeout-minutes: ${{ matrix.command == '.ci/run' && 90 || 360 }}
    # The tests need Debian's Chromium, and root for network namespaces and loop mounts.
    container:
      image: debian:12
      options: --privileged --init --volume /dev:/dev
    steps:
      - name: Install what the checkout, the SDK and .ci/run need
        run: apt-get update && apt-get install -y --no-install-recommends ca-certificates curl git libicu72 python3
      # Debian has no libmsquic, and the QUIC tests are skipped without it.
      - name: Install libmsquic from Microsoft's repository
        run: |
          curl -fsSL -o /tmp/microsoft.deb https://packages.microsoft.com/config/debian/12/packages-microsoft-prod.deb
          dpkg -i /tmp/microsoft.deb
          apt-get update && apt-get install -y --no-install-recommends libmsquic
          echo REQUIRE_QUIC=true >> "$GITHUB_ENV"
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0 # The history has the last release, and tells which tests have changed.
          persist-credentials: false
      - name: Trust the checkout, which belongs to another user than root
        run: git config --system --add safe.directory '*'
      - uses: actions/setup-dotnet@v5
        with:
          global-json-file: global.json
      - uses: actions/setup-node@v5
        with:
          node-version: 26
      - run: ${{ matrix.command }}
      - if: failure() || cancelled()
        uses: actions/upload-artifact@v4
        with:
          name: logs-${{ strategy.job-index }}
          path: |
            artifacts/*.log
            artifacts/extended
            artifacts/checks

  # Debian has no SQL Server, so only this job tests the EF Core outbox with it.
  sql-server:
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    services:
      sql-server:
        image: mcr.microsoft.com/mssql/server:2022-latest
        env:
          ACCEPT_EULA: "Y"
          MSSQL_SA_PASSWORD: Only-for-this-job-1
        ports: ["1433:1433"]
        options: >-
          --health-cmd "/opt/mssql-tools18/bin/sqlcmd -C -U sa -P Only-for-this-job-1 -Q 'SELECT 1'"
          --health-interval 5s --health-retries 30
    env:
      SQLSERVER_CONNECTION: Server=127.0.0.1;User Id=sa;Password=Only-for-this-job-1;TrustServerCertificate=true
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-dotnet@v5
        with:
          global-json-file: global.json
      - run: >-
          dotnet test tests/Trials/Gossip.EntityFrameworkCore.Providers.Tests -c Release
          --filter FullyQualifiedName~OtherProviderTests

  # The other tests need Linux: its signals, its file identities, network namespaces or a shell.
  systems:
    name: ${{ matrix.os }}
    strategy:
      fail-fast: false
      matrix:
        os: [windows-2025, macos-15]
    runs-on: ${{ matrix.os }}
    timeout-minutes: 40
    defaults:
      run:
        shell: bash
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-dotnet@v5
        with:
          global-json-file: global.json
      - name: Build
        run: dotnet build GossipActors.sln -c Release
      - name: Run the demo
        run: dotnet run --project src/Gossip.Host -c Release --no-build -- demo
      - name: Test the library
        if: ${{ !cancelled() }}
        run: |
          filter=FullyQualifiedName~Gossip.Tests.Platform.
          for tests in Protocol. SetReconciliation. Trust. Wire. Storage.MemoryStoreTests. \
            Storage.SqliteStoreTests. Transport.CertificatesTests.; do
            filter+="|FullyQualifiedName~Gossip.Tests.$tests"
          done
          dotnet test tests/Gossip.Tests -c Release --no-build --filter "$filter"
      - name: Test the command
        if: ${{ !cancelled() }}
        run: >-
          dotnet test tests/Gossip.Host.Tests -c Release --no-build
          --filter FullyQualifiedName~Gossip.Host.Tests.Platform.
      - name: Start and stop a node as a Windows service
        if: ${{ !cancelled() && runner.os == 'Windows' }}
        shell: pwsh
        run: |
          $PSNativeCommandUseErrorActionPreference = $true
          dotnet publish src/Gossip.Host -c Release -r win-x64 --self-contained -p:PublishReadyToRun=false -o C:\gossip
          New-Item -ItemType Directory C:\ProgramData\Gossip
          sc.exe create gossip obj= 'NT SERVICE\gossip' binPath= 'C:\gossip\gossip.exe member --data C:\ProgramData\Gossip\node'
          icacls C:\ProgramData\Gossip /inheritance:r /grant '*S-1-5-18:(OI)(CI)F' '*S-1-5-32-544:(OI)(CI)F' 'NT SERVICE\gossip:(OI)(CI)F'
          Start-Service gossip
          curl.exe --fail --retry 60 --retry-delay 1 --retry-all-errors http://127.0.0.1:7780/readyz
          Stop-Service gossip
          if ((Get-CimInstance Win32_Service -Filter "Name = 'gossip'").ExitCode -ne 0) {
            throw 'The node did not shut down cleanly.'
          }
