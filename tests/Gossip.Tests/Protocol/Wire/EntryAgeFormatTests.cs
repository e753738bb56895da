using System.Collections.Immutable;
using Google.Protobuf;
using Gossip.Actors.Protocol;
using Gossip.Actors.Protocol.Deletion;
using Gossip.Actors.Protocol.Wire;
using Proto = Gossip.Actors.Protocol.Wire.Proto;

namespace Gossip.Tests.Wire;

[Row("E3")]
public sealed class EntryAgeFormatTests
{
    private readonly ImmutableArray<Entry> _entries = [.. new TestLog(new("news"), 1).Range(1, 3)];

    [Fact]
    public void Neighbors_share_the_younger_age_and_one_run()
    {
        EntryAge[] exact = [new(9000, 12_000), new(5999, 5999), new(5000, 5000)];
        var ages = new Dictionary<Dot, EntryAge>();
        EntryAge.AddRounded(ages, _entries.Select(entry => entry.Dot).Zip(exact));
        var message = new Proto.PullResponse();

        EntryAgeFormat.Write(new(default, 1, _entries, [], []) { Ages = ages }, message);

        Assert.Equal(2, message.Ages.Count);
        var read = EntryAgeFormat.Read(message.ToByteArray(), _entries)!;
        Assert.Equal([exact[0], exact[2], exact[2]], _entries.Select(entry => read[entry.Dot]));
    }

    [Theory]
    [InlineData(2)]
    [InlineData(4)]
    [InlineData(uint.MaxValue)]
    public void Ages_that_do_not_match_the_entries_are_ignored(uint count) =>
        Assert.Null(Read(new() { Count = count, AgeMs = 5 }));

    [Fact]
    public void An_absurd_age_cannot_overflow() => Assert.Equal(
        new(EntryAge.Max, EntryAge.Max),
        Read(new() { Count = 3, AgeMs = ulong.MaxValue, OlderForOrderMs = ulong.MaxValue })!
            .Values.First());

    private Dictionary<Dot, EntryAge>? Read(Proto.AgeRun run) =>
        EntryAgeFormat.Read(new Proto.PullResponse { Ages = { run } }.ToByteArray(), _entries);
}
