using Gossip.Actors.Protocol;
using Gossip.Actors.Wire;

namespace Gossip.Tests.Groups;

/// <summary>The errors of failing messages keep a group's status small.</summary>
[Row("G58")]
public sealed class FailureTextTests
{
    [Fact]
    public void An_error_is_cut_between_characters_and_is_valid_text()
    {
        var faces = string.Concat(Enumerable.Repeat("😀", 99));

        Assert.Equal($"a{faces}", FailureText.Shorten($"a{faces}😀"));
        Assert.Equal("a\ufffd", FailureText.Shorten("a\ud83d"));
        Assert.Null(FailureText.Shorten(""));
    }

    [Theory]
    [InlineData(1, 100, 1)]
    [InlineData(6400, 5, 5 * Buckets.Count)]
    public void Equal_errors_travel_once_and_different_ones_up_to_a_limit(
        int kinds, int keptInBucket, int texts)
    {
        var records = RecordsWith(number => $"{number % kinds}".PadRight(FailureText.BytesMax));
        var bytes = BucketRecordsFormat.EncodeAttempts(records);

        Assert.Equal(
            records, BucketRecordsFormat.Decode(BucketRecordsFormat.Encode(records), bytes));
        Assert.All(records.All, record => Assert.Equal(
            keptInBucket, record.Attempts.TakeWhile(each => each.Error is not null).Count()));
        Assert.InRange(
            bytes.Length - BucketRecordsFormat.EncodeAttempts(RecordsWith(_ => null)).Length,
            texts * FailureText.BytesMax, (texts * FailureText.BytesMax) + 7000);
    }

    [Fact]
    public void An_error_beyond_the_limit_is_malformed()
    {
        var records = RecordsWith(_ => new('x', FailureText.BytesMax + 1));

        Assert.Throws<FormatException>(() => BucketRecordsFormat.Decode(
            BucketRecordsFormat.Encode(records), BucketRecordsFormat.EncodeAttempts(records)));
    }

    private static BucketRecords RecordsWith(Func<int, string?> errorOf) => new(
    [
        .. Enumerable.Range(1, 100 * Buckets.Count).Chunk(100).Select(part => new BucketRecord(1)
        {
            Attempts =
            [
                .. FailureText.Limit(part.Select(seq =>
                    new MessageAttempts(new(1, 1), new(seq, 0), 1, default)
                    {
                        Error = errorOf(seq),
                    })),
            ],
        }),
    ]);
}
