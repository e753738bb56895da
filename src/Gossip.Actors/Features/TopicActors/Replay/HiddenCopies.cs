using System.Collections.Immutable;
using Gossip.Actors.Protocol.Wire.Proto;

namespace Gossip.Actors.Features.TopicActors.Replay;

/// <summary>
/// The messages that a topic actor does not get, because they are copies of earlier ones. The node
/// may judge a message differently later, for example after the first copy was deleted. So each
/// copy is stored as an event of the actor, and a replay follows those events. Thread-safe.
/// </summary>
internal sealed class HiddenCopies
{
    /// <summary>So many add about 250 kB to a snapshot.</summary>
    private const int FewMax = 10_000;

    private long _lastPosition;
    private volatile ImmutableDictionary<MessagePosition, ActorEvent> _all =
        ImmutableDictionary<MessagePosition, ActorEvent>.Empty;

    /// <summary>Adds a stored event. Only the actor's feed calls this.</summary>
    public void Add(ActorEvent copy)
    {
        _all = _all.SetItem(new((long)copy.Position, (int)copy.Index), copy);
        _lastPosition = Math.Max(_lastPosition, (long)copy.Position);
    }

    /// <summary>
    /// Whether a snapshot at a position should wait. In a long replay, each one would repeat all
    /// the copies that are still to come.
    /// </summary>
    public bool BurdenSnapshotAt(long position) => _all.Count > FewMax && _lastPosition > position;

    /// <summary>Returns the events that a replay from a snapshot needs.</summary>
    public IEnumerable<ActorEvent> After(long position) =>
        _all.Where(copy => copy.Key.Position > position).Select(copy => copy.Value);

    /// <summary>A replay from before a snapshot reads all events again.</summary>
    public void ForgetThrough(long position) =>
        _all = _all.RemoveRange(_all.Keys.Where(copy => copy.Position <= position));

    /// <summary>Lists the hidden messages of an entry.</summary>
    public IEnumerable<MessagePosition> In(DeliveredEntry entry, long takenBack) => _all.IsEmpty
        ? []
        : from index in Enumerable.Range(0, entry.Entry.PayloadCount)
          where Find(entry, index)?.TakenBack == (ulong)takenBack
          select new MessagePosition(entry.Position, index);

    /// <summary>Returns the events that must be stored before the actor gets a page.</summary>
    /// <param name="page">The page.</param>
    /// <param name="selection">Hides copies as it does for other readers.</param>
    /// <param name="handled">The position up to which the actor has had all other messages.</param>
    /// <exception cref="GossipException">store-…, stopped.</exception>
    public async Task<ImmutableArray<ActorEvent>> FindNewAsync(
        TopicActorSource.Page page, MessageSelection selection, long handled)
    {
        var found = ImmutableArray.CreateBuilder<ActorEvent>();
        foreach (var entry in page.Entries.Where(entry => IdentifiedMessage.MayBeIn(entry.Entry)))
        {
            IncomingEntry? selected = null;
            for (var i = 0; i < entry.Entry.PayloadCount; i++)
            {
                // A withdrawal may have taken the first copy, so the second is judged again.
                var isOpen = Find(entry, i) is { } copy
                    ? copy.TakenBack != (ulong)page.TakenBack
                    : entry.Position > handled;
                if (isOpen && !(selected ??=
                    await selection.SelectAsync(entry, default).ConfigureAwait(false)).Includes(i))
                {
                    found.Add(new()
                    {
                        Position = (ulong)entry.Position,
                        Index = (uint)i,
                        CopyIn = entry.Entry.Id.Hash.A,
                        TakenBack = (ulong)page.TakenBack,
                    });
                }
            }
        }

        return found.DrainToImmutable();
    }

    /// <summary>A restored store may have given the position to another entry.</summary>
    private ActorEvent? Find(DeliveredEntry entry, int index) =>
        _all.GetValueOrDefault(new MessagePosition(entry.Position, index)) is { } copy
        && copy.CopyIn == entry.Entry.Id.Hash.A
            ? copy
            : null;
}
