using Gossip.Actors.Features.Entities.History;
using Gossip.Actors.Features.Entities.Running;

namespace Gossip.Tests.Entities;

/// <summary>Does the index say when an entity must be read anew?</summary>
[Row("B15")]
public sealed class EntityIndexTests
{
    [Fact]
    public void A_change_that_was_named_before_it_came_makes_its_entity_be_read_anew()
    {
        using var index = EntityIndex.Open(":memory:");
        Assert.True(index.Add("17", 1, Change(1, 7, 8)));
        index.Save("17", "code", [1]);
        Assert.True(index.Add("18", 2, Change(7)));
        Assert.NotNull(index.FindSnapshot("17", "code"));
        Assert.False(index.Add("17", 2, Change(7) with { Payload = 1 }));
        Assert.Null(index.FindSnapshot("17", "code"));

        // An erased entry still stood somewhere, which those that name it must learn.
        Assert.Equal("17", Assert.Single(index.Erase(8, log: 2, seq: 5)));
        Assert.Equal(new SeenLog(2, 5), index.FindErased(8));
        Assert.Equal(["17", "18"], index.Erase(7, log: 7, seq: 1).Order());

        // Whoever repeats an erasure changes nothing.
        Assert.Empty(index.Erase(8, log: 3, seq: 6));
        Assert.Equal(new SeenLog(2, 5), index.FindErased(8));
    }

    [Fact]
    public void Long_events_are_read_when_they_are_applied()
    {
        using var index = EntityIndex.Open(":memory:");
        var bytes = new byte[EntityChange.EventsKeptMax + 1];
        var change = Change(1) with { Events = bytes };
        index.Add("17", 1, change);
        Assert.Null(Assert.Single(index.Read("17")).Events);
        Assert.Equal(bytes, index.ReadEvents(change.Kept()));
        Assert.NotNull(Change(1).Kept().Events);
    }

    private static EntityChange Change(int log, params UInt128[] seen) => new()
    {
        Entry = (UInt128)log,
        Author = Protocol.Some.Author(log),
        Log = (UInt128)log,
        Seq = 1,
        Payload = 0,
        Time = 1,
        Seen = [.. seen],
        Events = "[]"u8.ToArray(),
    };
}
