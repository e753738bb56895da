using System.Buffers.Binary;
using Gossip.Actors;
using Gossip.Actors.Storage;

namespace Gossip.Crash;

/// <summary>
/// Counts what it is given, in a state that changes in place. The sum depends on the order: what is
/// missing, repeated or moved changes it.
/// </summary>
internal sealed class TallyActor : TopicActor
{
    private Tally _tally = new();

    public TallyActor()
    {
        State(() => _tally, tally => _tally = tally);
        Receive<string>(_ => Sender.Tell((_tally.Count, _tally.Sum), Self));
    }

    protected override Task OnEntryAsync(DeliveredEntry entry, CancellationToken stop)
    {
        _tally.Add(entry);
        return Task.CompletedTask;
    }

    /// <summary>What an actor must have come to that was given these.</summary>
    public static (long Count, long Sum) Recount(IEnumerable<DeliveredEntry> entries)
    {
        var tally = new Tally();
        foreach (var entry in entries)
        {
            tally.Add(entry);
        }

        return (tally.Count, tally.Sum);
    }

    private sealed class Tally
    {
        public long Count { get; private set; }

        public long Sum { get; private set; }

        public void Add(DeliveredEntry entry)
        {
            foreach (var payload in entry.Payloads)
            {
                Count++;
                Sum = unchecked((Sum * 31)
                    + BinaryPrimitives.ReadInt64LittleEndian(payload.Data.Span));
            }
        }
    }
}
