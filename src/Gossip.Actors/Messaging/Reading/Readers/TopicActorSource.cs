using System.Collections.Immutable;
using Akka.Event;
using Proto = Gossip.Actors.Protocol.Wire.Proto;

namespace Gossip.Actors.Messaging.Reading.Readers;

/// <summary>
/// Reads pages for a topic actor's feed. The actor selects their messages itself, by
/// <see cref="ReadPolicy.TopicActor"/>, because it may also ask for whole entries.
/// </summary>
internal sealed class TopicActorSource(
    StoreAccess storage, DeliveryWatermarks watermarks, NodeFacts facts, ReaderWatch watch,
    TopicId topic)
{
    private readonly TopicReader _reader = new(storage, watermarks, topic)
    {
        PageEntries = 256,
        PageBytes = 256 * 1024,
        Watch = watch,
    };

    /// <inheritdoc cref="TopicActor.NeedsWholePast"/>
    public bool NeedsWholePast { get; set; }

    /// <summary>The last position that can be read.</summary>
    public long Newest => watermarks.Of(topic);

    public ImmutableArray<LogClosure> Closures => facts.ClosuresOf(topic);

    /// <exception cref="PastLostException">Retention removed the next entries.</exception>
    public async Task<Page> ReadAsync(long position, DeliveryHistory known, long knownDisturbances)
    {
        var (entries, _, moved, disturbances, history) = await _reader
            .ReadPageAsync(position, knownDisturbances, default)
            .ConfigureAwait(false);
        var takenBack = (history ?? known).TakenBack;

        // Missing positions belong to entries that a closed log lost, or that retention removed.
        if (NeedsWholePast && !entries.IsEmpty && entries[^1].Position > position + entries.Length
            && (await _reader.HistoryAsync(default).ConfigureAwait(false)).ForgottenTo
                > Math.Max(position, known.ForgottenTo))
        {
            throw new PastLostException(
                "Retention deleted entries before the actor received them.");
        }

        return new(entries, moved, disturbances, takenBack);
    }

    /// <param name="Entries">The next entries.</param>
    /// <param name="Moved">Completes when there may be more.</param>
    /// <param name="Disturbances">Number of disturbances, read before the entries.</param>
    /// <param name="TakenBack">The value in the history, read before the entries.</param>
    public sealed record Page(
        ImmutableArray<DeliveredEntry> Entries, Task Moved, long Disturbances, long TakenBack)
        : IDeadLetterSuppression
    {
        /// <summary>The events about copies that must be stored before the actor gets it.</summary>
        public ImmutableArray<Proto.ActorEvent> NewCopies { get; init; } = [];
    }
}
