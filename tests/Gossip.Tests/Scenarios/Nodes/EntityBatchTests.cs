using Gossip.Actors;
using Gossip.Actors.Entities;

namespace Gossip.Tests.Nodes;

/// <summary>Commands of one entity that wait together.</summary>
[Row("G16")]
[Slow]
public sealed class EntityBatchTests
{
    [Fact]
    public async Task They_share_an_entry_and_each_is_answered_as_if_it_were_alone()
    {
        var replies = await AskAsync(new(), ("a", 1), ("b", 2), ("c", 9), ("d", 0), ("e", 3),
            ("b", 2), ("f", 4));

        Assert.Equal<object>(
            [1, 3, "command-refused", 3, 6, 3, 10],
            replies.Select(reply => (reply.Value as Sold)?.Count ?? reply.Value));
        Assert.Equal(replies[1].Position!.Value with { Payload = 1 }, replies[4].Position);
    }

    [Fact]
    public async Task No_id_is_shown_before_its_event_is_signed()
    {
        var replies = await AskAsync(
            new() { KeepsIds = true }, ("a", 1), ("b", 1), ("c", 0), ("d", 1), ("e", 1));

        Assert.All(replies, reply => Assert.Equal(reply.Position, ((Sold)reply.Value).Last));
    }

    [Fact]
    public async Task Nothing_is_answered_from_events_that_were_not_stored()
    {
        var replies = await AskAsync(new() { StopsAt = 2 }, ("a", 1), ("b", 2), ("c", 9), ("d", 0));

        Assert.All(replies[1..], reply => Assert.Equal("stopped", reply.Value));
    }

    /// <summary>The first is decided when all others wait; a failure gives its code.</summary>
    private static async Task<EntityReply[]> AskAsync(
        Tickets entity, params (string Id, int Count)[] commands)
    {
        await using var nodes = new Cluster(new());
        entity.Node = await nodes.StartAsync(
            "ann", o => o with { Times = o.Times with { AcksTimeout = TimeSpan.FromMinutes(2) } });
        var tickets = await entity.Node.AttachEntitiesAsync(Cluster.Topic, entity, default);
        var replies = Array.ConvertAll(commands, async command =>
        {
            try
            {
                return await tickets.AskAsync<EntityReply>(
                    new("17", command.Count) { CommandId = command.Id, WithPosition = true },
                    default);
            }
            catch (GossipException e)
            {
                return new(e.Code, null);
            }
        });
        entity.AllAsked.Set();
        return await Task.WhenAll(replies);
    }

    [EventName("sold")]
    private sealed record Sold(int Count, EventId? Last = null);

    /// <summary>Sells ten tickets.</summary>
    private sealed class Tickets : ReplicatedEntity<int, Sold, Sold>
    {
        public ManualResetEventSlim AllAsked { get; } = new();

        public GossipNode? Node { get; set; }

        public bool KeepsIds { get; init; }

        public int? StopsAt { get; init; }

        protected internal override Sold Empty => new(0);

        protected internal override Decision Decide(Sold state, int command)
        {
            AllAsked.Wait();
            (command == StopsAt ? Node : null)?.BeginStop();
            return command == 0 ? Reply(state)
                : state.Count + command > 10 ? Refuse("Sold out.")
                : Store(new Sold(command));
        }

        protected internal override Sold Apply(Sold state, Sold change, EventContext context) =>
            new(state.Count + change.Count, KeepsIds ? context.Id : null);
    }
}
