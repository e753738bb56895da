using System.Text.Json;
using Gossip.Actors;
using Gossip.Actors.Storage.Sqlite;
using Gossip.Host.Contracts;
using Gossip.Tests;
using Microsoft.Extensions.Logging.Abstractions;

namespace Gossip.Host.Tests.Commands;

/// <summary>A data directory is saved, made anew and compacted by command.</summary>
[Slow]
public sealed class StoreCommandTests
{
    [Fact]
    public async Task A_backup_is_written_restored_compacted_and_repaired()
    {
        var folder = Directory.CreateTempSubdirectory("gossip-test-");
        try
        {
            string Path(string name) => System.IO.Path.Combine(folder.FullName, name);
            await using (await GossipNode.StartAsync(
                new()
                {
                    Network = "test",
                    DataDirectory = Path("node"),
                    Listen = null,
                    Topics = [new("news")],
                },
                NullLoggerFactory.Instance, TimeProvider.System, default))
            {
                await ExpectFileAsync("backup.zip", "backup", Path("backup.zip"), Path("node"));
                var (code, _, error) = await InProcess.RunAsync(
                    "store", "compact", "--data", Path("node"));
                Assert.Equal(ExitCode.Failed, code);
                Assert.Contains("Another node is running", error, StringComparison.Ordinal);
            }

            await ExpectFileAsync("gossip.db", "restore", Path("backup.zip"), Path("new"));
            await ExpectFileAsync("gossip.db", "compact", null, Path("new"));

            ClearTable(Path("new/gossip.db"), "subscriptions");
            foreach (var (command, code, says) in new[]
            {
                ("verify", 1, "store repair"), ("repair", 1, "rows of subscriptions"),
                ("repair --force", 0, "gossip.db.damaged"),
                ("verify", 0, "all intact"), ("stats", 0, "news +0"),
            })
            {
                var run = await InProcess.RunAsync(
                    ["store", .. command.Split(' '), "--data", Path("new")]);
                Assert.Matches($"(?s)^{code} .*{says}", $"{run.Code} {run.Output}{run.Error}");
            }
        }
        finally
        {
            folder.Delete(recursive: true);
        }
    }

    private static void ClearTable(string file, string table)
    {
        var bytes = File.ReadAllBytes(file);
        using (var session = SqliteSession.OpenReader(file))
        {
            var page = session.Scalar("SELECT rootpage FROM sqlite_schema WHERE name = ?1", table);
            Array.Clear(bytes, ((int)(long)page! - 1) * 4096, 4096);
        }

        File.WriteAllBytes(file, bytes);
    }

    private static async Task ExpectFileAsync(
        string name, string command, string? file, string directory)
    {
        var (code, output, error) = await InProcess.RunAsync(
        [
            "store", command, .. file is null ? Array.Empty<string>() : [file],
            "--data", directory, "--json",
        ]);
        Assert.True(code == ExitCode.Done, error);
        using var written = JsonDocument.Parse(output);
        Assert.EndsWith($"/{name}", written.RootElement.GetProperty("file").GetString());
        Assert.True(written.RootElement.GetProperty("bytes").GetInt64() > 0);
    }
}
