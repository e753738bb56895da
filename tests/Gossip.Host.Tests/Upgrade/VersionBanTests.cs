using System.IO.Compression;
using Gossip.Actors.Storage;
using Gossip.Actors.Storage.Keys;
using Gossip.Actors.Storage.Sqlite;
using Gossip.Tests;
using Gossip.Tests.Nodes;

namespace Gossip.Host.Tests.Upgrade;

/// <summary>
/// Opens a store that release 228347b wrote. It has banned two peers for their greetings and a
/// third for malformed frames. The operator has also blocked the third.
/// </summary>
[Slow]
public sealed class VersionBanTests
{
    [Theory]
    [InlineData("228347b-bans.db.gz")]
    [InlineData("228347b-bans-migrated.db.gz")] // Release 50a6274 has opened it since.
    public async Task A_store_with_the_bans_of_that_release_opens_and_keeps_them(string recording)
    {
        await using var cluster = new Cluster();
        Unpack(recording, cluster.DirectoryOf("node"));

        var node = await cluster.StartAsync("node", null);
        await Cluster.UntilAsync(
            () => Task.FromResult(!node.Peers().IsEmpty), () => "no peer is listed");

        Assert.Equal(3, node.Peers().Count(peer => peer.Reputation.BannedUntil is not null));
        Assert.Single(node.Peers(), peer => peer.Reputation.Blocked is not null);
    }

    private static void Unpack(string recording, string data)
    {
        var file = Path.Combine(Directory.CreateDirectory(data).FullName, SqliteStore.FileName);
        KeyFile.LoadOrCreate(data).Dispose();
        using (var packed = File.OpenRead(RecordedPeer.PathOf(recording)))
        using (var unpacked = new GZipStream(packed, CompressionMode.Decompress))
        using (var database = File.Create(file))
        {
            unpacked.CopyTo(database);
        }

        // The recorded bans have expired. Extend them, so that none ends during the test.
        var until = TimeProvider.System.GetUtcNow().AddHours(1).ToUnixTimeMilliseconds();
        using var session = SqliteSession.OpenWriter(file);
        session.Execute($"UPDATE exclusions SET until = {until} WHERE until IS NOT NULL");
    }
}
