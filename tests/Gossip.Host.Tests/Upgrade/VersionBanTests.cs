using System.Collections.Immutable;
using System.IO.Compression;
using Gossip.Actors;
using Gossip.Actors.Protocol;
using Gossip.Actors.Runtime;
using Gossip.Actors.Storage;
using Gossip.Actors.Wire;
using Gossip.Tests;
using Gossip.Tests.Nodes;

namespace Gossip.Host.Tests.Upgrade;

/// <summary>
/// Opens a store that release 228347b wrote. It has banned two peers for their greetings and a
/// third for malformed frames. The operator has also blocked the third, and gave the reason of the
/// first two bans as the reason of the block.
/// </summary>
[Slow]
public sealed class VersionBanTests
{
    [Theory]
    [InlineData("228347b-bans.db.gz")]
    [InlineData("228347b-bans-migrated.db.gz")] // Release 50a6274 has opened it since.
    public async Task Only_the_bans_caused_by_the_version_difference_are_dropped(string recording)
    {
        using var log = new CapturedLog();
        await using var cluster = new Cluster { Logs = log };
        var data = cluster.DirectoryOf("node");
        Unpack(recording, data);

        var node = await cluster.StartAsync("node", null);
        await Cluster.UntilAsync(
            () => Task.FromResult(!node.Peers().IsEmpty), () => "no peer is listed");
        var barred = Assert.Single(node.Peers());
        await cluster.StopAsync(node);

        Assert.NotNull(barred.Reputation.BannedUntil);
        Assert.NotNull(barred.Reputation.Blocked);
        Assert.Equal(
            [(barred.Did, DenylistKind.Ban), (barred.Did, DenylistKind.Block)],
            (await ReadDenylistAsync(data)).Select(entry => ((string?)$"{entry.Did}", entry.Kind)));
        Assert.Equal(2, log.LinesWith("Information: The ban of did:key:").Distinct().Count());
        Assert.Empty(log.LinesWith($"The ban of {barred.Did}"));
    }

    [Fact]
    public async Task A_ban_that_this_build_imposes_for_two_messages_in_a_frame_is_kept()
    {
        byte[] ping = MessageCodec.Encode(new GossipMessage.Ping(1), null);
        var refused = Assert.IsType<DecodeResult.Refused>(
            MessageCodec.Decode((byte[])[.. ping, .. ping], null, new GossipLimitOptions()));
        var reason = new PeerReason(Misconduct.ProtocolAbuse, 0, refused.Refusal.Detail);
        using var log = new CapturedLog();
        using var peer = new RecordedPeer();
        var ban = new DenylistEntry(peer.Did, DenylistKind.Ban, $"{reason}", 0, 1);
        await using var store = new MemoryStore();
        await store.WriteExclusionAsync(ban, default);

        Assert.Equal(ban, Assert.Single(await FirstReleaseBans.DropAsync(store, log, default)));
    }

    private static void Unpack(string recording, string data)
    {
        var file = Path.Combine(Directory.CreateDirectory(data).FullName, SqliteStore.FileName);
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

    private static async Task<ImmutableArray<DenylistEntry>> ReadDenylistAsync(string data)
    {
        await using var store = await SqliteStore.OpenAsync(data, default);
        return await store.ExclusionsAsync(default);
    }
}
