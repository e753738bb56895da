using System.Buffers.Binary;
using System.Collections.Immutable;
using Gossip.Actors.Protocol;
using Gossip.Actors.Protocol.AntiEntropy;

namespace Gossip.Tests.Protocol;

/// <summary>The hash that both ends of a round compare when it closes.</summary>
public sealed class FrontierTests
{
    private static readonly TopicId Topic = TopicId.OfPublic(new TopicName("news"));
    private static readonly LogId Invited = new(Some.Author(2), 7, new InvitationId(3, Some.Id(9)));

    private static readonly LogDigest[] Ours =
    [
        RowOf(Some.Log(1), 10, 0xAA, null, new SeqRange(12, 14)),
        RowOf(Invited, 5, 0xBB, 9),
    ];

    private static readonly LogDigest[] Theirs =
    [
        RowOf(Some.Log(1), 11, 0xCC, null, new SeqRange(20, 20)),
        RowOf(Invited, 5, 0xBB, 8),
        RowOf(Some.Log(3), 1, 0xDD, null),
    ];

    /// <summary>A node of another version, or in another language, must find this too.</summary>
    [Fact]
    public void The_hash_is_over_defined_bytes()
    {
        byte[] bytes =
        [
            .. "gossip/frontier/2"u8,
            .. Log(Some.Log(1)), .. Number(0), .. Number(0), .. Number(0xCC), .. Number(2),
            .. Number(1), .. Number(14), .. Number(20), .. Number(20),
            .. Log(Invited), .. Number(8), .. Number(0), .. Number(0xBB), .. Number(1),
            .. Number(1), .. Number(5),
            .. Log(Some.Log(3)), .. Number(0), .. Number(0), .. Number(0xDD), .. Number(1),
            .. Number(1), .. Number(1),
        ];
        var frontier = FrontierOf(Ours, Theirs);
        Assert.Equal(Hash.OfBytes(bytes), frontier);
        Assert.Equal(
            "9c6f0013274c01c627d90a5cc66f00da51c0a1c6341465f8c9510c11cefc9761",
            frontier.ToString());
    }

    [Fact]
    public void Both_ends_find_the_same() =>
        Assert.Equal(FrontierOf(Ours, Theirs), FrontierOf(Theirs, Ours));

    private static Hash FrontierOf(LogDigest[] mine, LogDigest[] theirs)
    {
        var topic = new TopicRound(
            new(
                Topic, new("news"), default, mine.ToImmutableSortedDictionary(r => r.Log, r => r),
                IsShared: true),
            key: null);
        var (room, rowsLeft) = (1L << 20, 100);
        Assert.Single(topic.Show(after: null, ref room));
        Assert.True(topic.Take(
            new(Topic, default, true, true, [.. theirs]), ref rowsLeft, ref room));
        return topic.FrontierRoot();
    }

    private static LogDigest RowOf(
        LogId log, long head, UInt128 headId, long? closedAt, params SeqRange[] islands) =>
        new(log, new(1, head, IntervalSet.Of(islands)), headId, closedAt, 0);

    private static byte[] Log(LogId log)
    {
        var bytes = new byte[LogId.Bytes];
        log.Write(bytes);
        return bytes;
    }

    private static byte[] Number(long value)
    {
        var bytes = new byte[8];
        BinaryPrimitives.WriteInt64BigEndian(bytes, value);
        return bytes;
    }
}
