using Gossip.Actors.Entities;

namespace Gossip.Actors.Features.Entities.Testing;

/// <summary>A node without keys, disk or network: its entries are handed to others.</summary>
internal sealed class ModelNode<TCommand, TEvent, TState> : IDisposable
    where TCommand : notnull
    where TEvent : notnull
    where TState : notnull
{
    private readonly TopicRef _topic = new(default, TopicName.Of("model", DidOf(0)));
    private readonly HashSet<EntryId> _held = [];
    private long _seq;

    /// <param name="number">Node 0 owns the topic.</param>
    /// <param name="create">Makes the class for this node.</param>
    public ModelNode(int number, Func<Did, ReplicatedEntity<TCommand, TEvent, TState>> create)
    {
        Log = new(DidOf(number), 1, InvitationId.OfOwner(_topic.Id) with { Seq = 1 + number });
        Entities = new(create(Log.Author), _topic);
    }

    public LogId Log { get; }

    public ModelEntities<TCommand, TEvent, TState> Entities { get; }

    /// <summary>In a causal order.</summary>
    public List<Entry> Delivered { get; } = [];

    public static Did DidOf(int number) =>
        Did.FromKey([2, .. Enumerable.Repeat((byte)number, Did.KeyBytes - 1)]);

    /// <summary>Writes an entry, at a time in Unix milliseconds.</summary>
    public void Publish(Payload payload, long time)
    {
        var list = EntryFormat.EncodePayloads([payload]);
        var header = new Header
        {
            Network = "model",
            Topic = _topic.Id,
            Log = Log,
            Seq = ++_seq,
            Prev = EntryId.None,
            Clock = [],
            Time = time,
            PayloadCount = 1,
            PayloadBytes = list.Length,
            PayloadHash = default,
        };
        Receive([new(new(header, EntryId.Of(EntryFormat.Encode(header)), default, default), list)]);
    }

    /// <summary>Publishes a checkpoint of all that is here.</summary>
    public void Checkpoint(long time)
    {
        var pages = Entities.Replica.WriteCheckpoint(Entities.Held, time, int.MaxValue);
        foreach (var payload in pages.SelectMany(page => page))
        {
            Publish(payload, time);
        }
    }

    /// <summary>Delivers the first so many of these entries that are new here.</summary>
    public void Receive(IEnumerable<Entry> entries, int most = int.MaxValue)
    {
        foreach (var entry in entries.Where(entry => _held.Add(entry.Id)).Take(most).ToArray())
        {
            Delivered.Add(entry);
            Entities.Add(new(Delivered.Count, entry));
        }
    }

    public void Dispose() => Entities.Dispose();
}
