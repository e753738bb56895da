#!/usr/bin/env bash
# Akka.Persistence 1.5.75: an actor that saves its first snapshot after its first event, and then
# deletes the older ones as usual (up to SequenceNr - 1), has no snapshot any more with the store
# in memory. With the store in files, and with Akka.Persistence.Sql 1.5.73 (SQLite), it keeps it.
#
# The guess was that "up to 0" deletes nothing, since no snapshot has a number so low. The store in
# memory takes 0 as "no limit". A test that runs on it loses state that production keeps.
#
# Seen: memory: count 1, without a snapshot     local and sql: count 1, from its snapshot
set -euo pipefail
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work"
cat > snapshots.csproj <<'XML'
<Project Sdk="Microsoft.NET.Sdk">
  <PropertyGroup>
    <OutputType>Exe</OutputType>
    <TargetFramework>net11.0</TargetFramework>
    <ImplicitUsings>enable</ImplicitUsings>
  </PropertyGroup>
  <ItemGroup>
    <PackageReference Include="Akka.Persistence" Version="[1.5.75]" />
    <PackageReference Include="Akka.Persistence.Sql" Version="[1.5.73]" />
    <PackageReference Include="Microsoft.Data.Sqlite" Version="[10.0.12]" />
  </ItemGroup>
</Project>
XML
cat > Program.cs <<'CS'
using Akka.Actor;
using Akka.Configuration;
using Akka.Persistence;

const string Sql = """
    connection-string = "Data Source=snapshots.db"
    provider-name = "SQLite.MS"
    """;
var stores = new Dictionary<string, string>
{
    ["memory"] = "",
    ["local"] = """
        akka.persistence.snapshot-store.plugin = "akka.persistence.snapshot-store.local"
        akka.persistence.snapshot-store.local.dir = "snapshots"
        """,
    ["sql"] = $$"""
        akka.persistence.journal { plugin = "akka.persistence.journal.sql", sql { {{Sql}} } }
        akka.persistence.snapshot-store { plugin = "akka.persistence.snapshot-store.sql", sql { {{Sql}} } }
        """,
};
foreach (var (name, hocon) in stores)
{
    var config = ConfigurationFactory.ParseString("akka.loglevel = OFF\n" + hocon);
    if (name == "memory")
    {
        config = config.WithFallback("""
            akka.persistence.snapshot-store.plugin = "akka.persistence.snapshot-store.inmem"
            """);
    }

    if (name == "sql")
    {
        config = config.WithFallback(Akka.Persistence.Sql.SqlPersistence.DefaultConfiguration);
    }

    using var system = ActorSystem.Create("s", config);
    var first = new TaskCompletionSource<string>();
    var actor = system.ActorOf(Props.Create(() => new Counter(first)));
    actor.Tell("count");
    await first.Task.WaitAsync(TimeSpan.FromSeconds(60));
    await actor.GracefulStop(TimeSpan.FromSeconds(10));

    var again = new TaskCompletionSource<string>();
    system.ActorOf(Props.Create(() => new Counter(again))).Tell("tell");
    Console.WriteLine($"RESULT {name} {await again.Task.WaitAsync(TimeSpan.FromSeconds(60))}");
}

/// <summary>Saves a snapshot after each event, and deletes all but the newest.</summary>
sealed class Counter : ReceivePersistentActor
{
    private int _count;
    private bool _hadSnapshot;

    public Counter(TaskCompletionSource<string> done)
    {
        Recover<SnapshotOffer>(offer => (_count, _hadSnapshot) = ((int)offer.Snapshot, true));
        Recover<string>(_ => _count++);
        Command<string>(s => s == "count", s => Persist(s, _ => SaveSnapshot(++_count)));
        Command<string>(_ => done.SetResult(
            $"count {_count}, {(_hadSnapshot ? "from its snapshot" : "without a snapshot")}"));
        Command<SaveSnapshotSuccess>(saved => DeleteSnapshots(
            new SnapshotSelectionCriteria(saved.Metadata.SequenceNr - 1)));
        Command<DeleteSnapshotsSuccess>(_ => done.SetResult(""));
        Command<DeleteSnapshotsFailure>(f => done.SetException(f.Cause));
        Command<SaveSnapshotFailure>(f => done.SetException(f.Cause));
    }

    public override string PersistenceId => "counter";
}
CS
dotnet run -v q 2>&1 | tee output
grep -qx "RESULT memory count 1, without a snapshot" output
grep -qx "RESULT local count 1, from its snapshot" output
grep -qx "RESULT sql count 1, from its snapshot" output
