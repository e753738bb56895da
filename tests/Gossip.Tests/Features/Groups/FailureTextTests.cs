using Gossip.Actors.Features.Groups;
using Gossip.Actors.Features.Groups.Formats;
using Gossip.Actors.Features.Groups.Rules;
using Gossip.Actors.Protocol;
using Gossip.Actors.Protocol.Logs.Entries;
using Gossip.Actors.Protocol.Logs.Frontiers;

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

    [Fact]
    public void A_copy_without_errors_does_not_hide_them()
    {
        var records = RecordsWith(_ => "down");
        var copy = records.WithoutErrors((_, _) => true);

        Assert.Empty(copy.Errors);
        Assert.Equal(records, copy.Merge(records));
        Assert.Same(records, records.Merge(copy));
    }

    [Fact]
    public void The_error_of_a_finished_message_is_not_stored()
    {
        var state = GroupState.None.Create(null) with
        {
            Records = RecordsWith(seq => seq <= 2 ? $"error {seq}" : null),
            Progress = MessageFrontier.Of(MessageRange.Of(new(1, 1), new SeqRange(1, 1))),
        };

        var stored = GroupRows.Decode(new GroupRows().Encode(state).Row, null, out _);

        Assert.Equal(["error 2"], stored!.Records.Errors);
    }

    [Fact]
    public void A_key_cannot_close_its_quotes()
    {
        var message = new Payload(
            "a"u8.ToArray(), [new(Buckets.KeyHeader, "x') is damaged. Run: rm ('")]);

        Assert.Equal(" (key 'x?) is damaged. Run: rm (?')", MessageLabel.Of(message));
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
