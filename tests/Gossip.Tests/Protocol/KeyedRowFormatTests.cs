using Gossip.Actors.Protocol;
using Gossip.Actors.Protocol.AntiEntropy;
using Gossip.Actors.Protocol.AntiEntropy.Sets;
using MessageSamples = Gossip.Tests.Wire.Samples;

namespace Gossip.Tests.Protocol;

public sealed class KeyedRowFormatTests
{
    private static readonly RoundKey Key = new(7);

    [Fact]
    public void Digests_come_back_with_tags_in_place_of_ids()
    {
        for (var seed = 0; seed < 300; seed++)
        {
            var samples = new MessageSamples(seed);
            LogDigest[] digests = [.. Enumerable.Range(0, 5).Select(_ => samples.Row())];
            int?[] numbers = [0, 3, null, 4, null];

            var read = Read(Write(digests, numbers), digests, numbers)!;
            Assert.Equal(digests.Select(d => d.Log), read.Select(d => d.Log));
            Assert.Equal(digests.Select(d => d.Holdings), read.Select(d => d.Holdings));
            Assert.Equal(digests.Select(d => d.ClosedAt), read.Select(d => d.ClosedAt));
            foreach (var (whole, tagged) in digests.Zip(read))
            {
                Assert.True(tagged.IsSameAs(whole) && tagged.HasHeadId(whole.HeadIdPrefix));
                Assert.False(tagged.HasHeadId(whole.HeadIdPrefix + 1));
                Assert.False(tagged.IsSameAs(whole with
                {
                    HeadIdPrefix = whole.HeadIdPrefix + 1,
                    Digest = whole.Digest + 1,
                }));
            }
        }
    }

    [Fact]
    public void Whatever_the_bytes_are_they_are_read_or_refused()
    {
        var random = new Random(1);
        var refused = 0;
        for (var i = 0; i < 20_000; i++)
        {
            var samples = new MessageSamples(i % 50);
            LogDigest[] digests = [.. Enumerable.Range(0, 4).Select(_ => samples.Row())];
            int?[] numbers = [0, 1, 3, null];
            var bytes = Write(digests, numbers);
            for (var changes = random.Next(1, 4); changes > 0; changes--)
            {
                bytes[random.Next(bytes.Length)] = (byte)random.Next(256);
            }

            refused += Read(bytes, digests, numbers) is null ? 1 : 0;
        }

        Assert.InRange(refused, 1, 20_000);
    }

    private static byte[] Write(LogDigest[] digests, int?[] numbers)
    {
        var writer = new MessageWriter(0);
        KeyedRowFormat.Write(writer, numbers.Zip(digests), Key);
        return writer.Message.ToArray();
    }

    private static List<LogDigest>? Read(byte[] bytes, LogDigest[] digests, int?[] numbers)
    {
        var reader = new MessageReader(bytes);
        reader.Byte();
        var rowsLeft = 100;
        return KeyedRowFormat.Read(
            ref reader,
            number => Array.IndexOf(numbers, number) is >= 0 and var i ? digests[i].Log : null,
            Key,
            ref rowsLeft);
    }
}
