using Akka;
using Akka.Persistence.Query;
using Akka.Streams;
using Akka.Streams.Dsl;

namespace Gossip.Actors.Api.Adapters.Outbox;

/// <summary>
/// Asks the read journal of an idle outbox whether it has an unread event. A live query that hangs
/// looks like one without events, so only a query that ends can tell the two apart.
/// </summary>
internal sealed class JournalProbe(
    Func<Source<EventEnvelope, NotUsed>> unread, OutboxWatch watch, IMaterializer streams,
    TimeProvider time)
{
    /// <summary>
    /// The time between queries, and the limit for each. It is shorter than the time after which a
    /// reader is stuck, so a single query that fails raises no alarm.
    /// </summary>
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(30);

    private long _idleSince = time.GetTimestamp();

    public void Postpone() => _idleSince = time.GetTimestamp();

    /// <summary>Does not wait for the answer, so that it never delays an event.</summary>
    public void StartIfDue()
    {
        if (time.GetElapsedTime(_idleSince) >= Interval)
        {
            Postpone();
            _ = QueryAsync();
        }
    }

    /// <summary>It also returns true if the journal does not answer.</summary>
    public async Task<bool> HasUnreadAsync()
    {
        var first = FindFirstAsync();
        await ((Task)first).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return !first.IsCompletedSuccessfully || await first.ConfigureAwait(false) is not null;
    }

    /// <summary>It is asynchronous because a materializer that has stopped throws.</summary>
    private async Task<EventEnvelope?> FindFirstAsync() => await unread()
        .CompletionTimeout(Interval).RunWith(Sink.FirstOrDefault<EventEnvelope>(), streams)
        .ConfigureAwait(false);

    private async Task QueryAsync()
    {
        watch.MayMissEvents = true;
        if (!await HasUnreadAsync().ConfigureAwait(false))
        {
            watch.MayMissEvents = false;
        }
    }
}
