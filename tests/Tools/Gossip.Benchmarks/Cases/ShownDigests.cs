using Gossip.Actors;
using Gossip.Actors.Protocol;
using Gossip.Actors.Protocol.Wire;
using Gossip.Benchmarks.Cluster;
using Gossip.Benchmarks.Worker;

namespace Gossip.Benchmarks.Cases;

/// <summary>The method clock: both sides show the digests of all their logs.</summary>
internal static class ShownDigests
{
    private static readonly TopicId Topic = TopicId.OfPublic(NodeWorker.Topic);

    /// <summary>CPU to encode and to decode what both sides send.</summary>
    public static (long Bytes, int Messages, double Milliseconds) Measure(Random random, int logs)
    {
        var names = new TopicTokens(new(1), new(2));
        names.Learn(Topic);
        var digests = Enumerable.Range(0, logs).Select(_ => Draw(random))
            .OrderBy(digest => digest.Log).ToArray();
        var start = ThreadTime.Nanoseconds();
        var bytes = 0L;
        foreach (var part in MessageCodec.Split(digests, digest => digest.SizeMax))
        {
            var frame = MessageCodec.Encode(
                new GossipMessage.AntiEntropy(
                    1, true, RoundStep.Digests, default, [new(Topic, default, true, true, part)]),
                names);
            bytes += frame.Length;
            if (MessageCodec.Decode(frame, names, new GossipOptions()) is not DecodeResult.Read)
            {
                throw new BenchmarkException("digests cannot be decoded");
            }
        }

        return (2 * bytes, 2, 2 * (ThreadTime.Nanoseconds() - start) / 1e6);
    }

    private static LogDigest Draw(Random random)
    {
        var key = new byte[Did.KeyBytes];
        random.NextBytes(key);
        key[0] = 2;
        return new(
            new(Did.FromKey(key), (ulong)random.NextInt64(), InvitationId.None),
            new(1, 100, IntervalSet.Empty), Number(random), null, Number(random));
    }

    private static UInt128 Number(Random random) =>
        new((ulong)random.NextInt64(), (ulong)random.NextInt64());
}
