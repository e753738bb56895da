using Gossip.Actors.Protocol;
using Gossip.Actors.Protocol.AntiEntropy;
using Gossip.Actors.Protocol.Sessions;

namespace Gossip.Tests.Protocol;

public sealed class TopicVersionsTests
{
    private static readonly Link Link = new(1);

    [Fact]
    public void After_any_changes_the_root_is_that_of_a_node_that_began_with_them()
    {
        var random = new Random(1);
        var versions = Versions([]);
        var heads = new long[200];
        for (var i = 0; i < 3000; i++)
        {
            var log = random.Next(heads.Length);
            if (random.Next(4) == 0)
            {
                versions.Withdraw(DigestOf(log, 1).Log);
            }
            else
            {
                versions.Advance(DigestOf(log, heads[log] += random.Next(1, 3)));
            }

            if (random.Next(20) == 0)
            {
                Assert.Equal(RootOf(Versions(versions.Rows.Values)), RootOf(versions));
            }
        }

        Assert.NotEqual(RootOf(Versions(versions.Rows.Values.Skip(1))), RootOf(versions));
    }

    [Fact]
    public void Rounds_share_a_snapshot_until_a_digest_changes_even_if_the_root_stays()
    {
        var digest = DigestOf(1, 2000);
        var versions = Versions([digest]);
        var first = versions.SnapshotFor(Link, isKeyed: true);
        Assert.Same(first, versions.SnapshotFor(Link, isKeyed: true));

        versions.Advance(digest with { Holdings = new(1024, 2000, IntervalSet.Empty) });
        var trimmed = versions.SnapshotFor(Link, isKeyed: true);
        Assert.Equal((first.Root, 1024), (trimmed.Root, trimmed.Table[digest.Log].Holdings.Floor));

        versions.Note(Link, Some.Author(2));
        Assert.True(versions.SnapshotFor(Link, isKeyed: true).IsShared);
        Assert.NotEqual(first.Root, versions.SnapshotFor(Link, isKeyed: false).Root);
    }

    /// <summary>A scan would make a hash of each log, or at least look at it.</summary>
    [Fact]
    [Slow]
    public void After_one_change_in_many_logs_the_root_is_made_of_a_few_hashes()
    {
        var versions = Versions(Enumerable.Range(0, 100_000).Select(log => DigestOf(log, 1)));
        RootOf(versions);
        versions.Advance(DigestOf(7, 2));

        var start = GC.GetAllocatedBytesForCurrentThread();
        RootOf(versions);
        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - start, 0, 10_000);
    }

    /// <summary>What is looked at is what changed, and yet nothing is forgotten.</summary>
    [Fact]
    public void A_peer_that_was_found_equal_lacks_what_came_since()
    {
        var random = new Random(2);
        var versions = Versions(Enumerable.Range(0, 50).Select(log => DigestOf(log, 1)));
        versions.Note(Link, Some.Author(3));
        var peer = versions.Peers[Link];
        Assert.Equal(50, peer.Lag.Behind);
        for (var i = 2; i < 200; i++)
        {
            var held = versions.Rows;
            var changes = random.Next(4);
            for (var log = 0; log < changes; log++)
            {
                versions.Advance(DigestOf(log, i));
            }

            // Heads may have told more, or less, than was compared.
            peer.Claim([DigestOf(random.Next(50), random.Next(1, i))]);
            peer.Learn(new EqualDigests(held, LogRange.All), equalAt: i);
            var lacked = versions.Rows.Values.Sum(mine => mine.Holdings
                .Beyond(held[mine.Log].Holdings).Slots);
            Assert.InRange(peer.Lag.Behind, 0, lacked);
            peer.Learn(new EqualDigests(versions.Rows, LogRange.All), equalAt: i);
            Assert.Equal(0, peer.Lag.Behind);
        }
    }

    private static Hash RootOf(TopicVersions versions) =>
        versions.SnapshotFor(Link, isKeyed: true).Root;

    private static TopicVersions Versions(IEnumerable<LogDigest> digests)
    {
        var name = new TopicName("news");
        var versions = new TopicVersions(TopicId.OfPublic(name), name, Some.Author(1));
        digests.ToList().ForEach(digest => versions.Advance(digest));
        return versions;
    }

    private static LogDigest DigestOf(int log, long head) => new(
        Some.Log(2, (ulong)log), new(1, head, IntervalSet.Empty), (UInt128)head, null,
        (UInt128)head);
}
