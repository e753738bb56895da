using System.Collections.Immutable;
using Gossip.Actors.Protocol;
using Gossip.Actors.Storage;

namespace Gossip.Actors.Runtime;

/// <summary>Asks the database what the other seats have committed. Thread-safe.</summary>
/// <remarks>
/// One statement compares all seats that were known before it. It also lists the seats, and is
/// repeated if they have changed. A seat whose tables cannot be read is left out and asked alone.
/// </remarks>
internal sealed class SeatQuestions
{
    /// <summary>An attempt on a locked seat holds up the questions for a tenth of a second.
    /// </summary>
    private static readonly TimeSpan RetryInterval = TimeSpan.FromMilliseconds(500);

    private readonly NodeContext _node;
    private readonly SeatLease _lease;
    private readonly NodeFacts _facts;
    private readonly SharedQuestion<SeatAnswer> _question;
    private readonly Dictionary<long, (SeatFailure Failure, TimeSpan TriedAt)> _failing = [];
    private ImmutableArray<long>? _seats;

    public SeatQuestions(NodeContext node, SeatLease lease, NodeFacts facts) =>
        (_node, _lease, _facts, _question) = (node, lease, facts, new(AskAsync));

    private ISeatReader Reader => _lease.Registry.Reader;

    /// <summary>Compares a topic with all other seats, at a moment after this call.</summary>
    /// <exception cref="StoreException">The database cannot be used.</exception>
    public Task<SeatAnswer> AskAsync(TopicId topic) => _question.AskAsync(topic);

    /// <summary>Returns whether a topic's scope lets its messages come from a seat.</summary>
    /// <exception cref="StoreException">The seat cannot be read.</exception>
    public async ValueTask<bool> IsInScopeAsync(long seat, TopicRef topic)
    {
        if (_node.Options.ScopeOf(topic.Name) != TopicScope.Region)
        {
            return true;
        }

        var region = await Reader.ReadAsync(seat, SeatQueries.ReadRegion, _node.Stopping)
            .ConfigureAwait(false);
        return region is null ? IsVacant(seat) : _node.Self.IsInRegion(region);
    }

    /// <summary>
    /// A seat that release 0.5.0 has left has no stored region. It counts while it is vacant,
    /// because it is then read with the reader's region.
    /// </summary>
    private bool IsVacant(long id) =>
        _facts.Seats?.List.Find(id) is { } seat && _facts.IsVacant(seat.Did);

    private async Task<SeatAnswer> AskAsync(IReadOnlyCollection<TopicId> topics)
    {
        try
        {
            while (true)
            {
                var seats = _seats ?? [.. _lease.List.FindReadable(_lease.Own).Select(s => s.Id)];
                var found = await CompareAllAsync(seats, topics).ConfigureAwait(false);
                _seats = found.Readable;
                if (seats.SequenceEqual(found.Readable))
                {
                    var failures = _failing.Values.Select(seat => seat.Failure);
                    return new(found, [.. failures]);
                }
            }
        }
        catch (StoreException)
        {
            // The time without the database does not count against any seat.
            _failing.Clear();
            throw;
        }
    }

    private async Task<SeatComparison> CompareAllAsync(
        ImmutableArray<long> seats, IReadOnlyCollection<TopicId> topics)
    {
        var together = seats.RemoveAll(_failing.ContainsKey);
        SeatComparison found;
        try
        {
            found = await CompareAsync(together, topics).ConfigureAwait(false);
        }
        catch (StoreException) when (!together.IsEmpty)
        {
            // If this fails too, the cause is no other seat.
            together = [];
            found = await CompareAsync(together, topics).ConfigureAwait(false);
        }

        foreach (var deleted in _failing.Keys.Except(found.Readable).ToList())
        {
            _failing.Remove(deleted);
        }

        foreach (var seat in seats.Intersect(found.Readable).Except(together))
        {
            if (await TryCompareAloneAsync(seat, topics).ConfigureAwait(false) is { } alone)
            {
                found = alone with { Leads = found.Leads.AddRange(alone.Leads) };
            }
        }

        return found;
    }

    private async Task<SeatComparison?> TryCompareAloneAsync(
        long seat, IReadOnlyCollection<TopicId> topics)
    {
        var hasFailed = _failing.TryGetValue(seat, out var last);
        if (hasFailed && _node.Now.Elapsed - last.TriedAt < RetryInterval)
        {
            return null;
        }

        try
        {
            var found = await CompareAsync([seat], topics).ConfigureAwait(false);
            _failing.Remove(seat);
            return found;
        }
        catch (StoreException e)
        {
            var now = _node.Now.Elapsed;
            _failing[seat] = (SeatFailure.Of(seat, e, hasFailed ? last.Failure.Since : now), now);
            return null;
        }
    }

    private Task<SeatComparison> CompareAsync(
        ImmutableArray<long> seats, IReadOnlyCollection<TopicId> topics) =>
        Reader.CompareAsync(_lease.Own, seats, topics, CancellationToken.None);
}

/// <summary>What the seats have in the topics of one question.</summary>
/// <param name="Found">The comparison with the seats that could be read.</param>
/// <param name="Failures">The other seats.</param>
internal sealed record SeatAnswer(SeatComparison Found, ImmutableArray<SeatFailure> Failures)
{
    public ILookup<TopicId, SeatLead> Leads { get; } = Found.Leads.ToLookup(lead => lead.Topic);

    public SeatFailure? LatestFailure => Failures.MaxBy(failure => failure.Since);
}

/// <summary>Says why a node cannot catch up with a seat.</summary>
/// <param name="Seat">The seat.</param>
/// <param name="Reason">One or more sentences.</param>
/// <param name="Since">When it began, by the node's monotonic clock.</param>
internal sealed record SeatFailure(long Seat, string Reason, TimeSpan Since)
{
    /// <summary>Whether a read has failed. Otherwise, entries are waiting in this node.</summary>
    public bool IsOfTables { get; private init; }

    /// <summary>The store's own advice is about the whole database, so it is left out.</summary>
    public static SeatFailure Of(long seat, StoreException error, TimeSpan since)
    {
        var cause = (error.InnerException ?? error).Message.Split('\n')[0].TrimEnd('.');
        return new(seat, $"Its tables cannot be read ({cause}).", since) { IsOfTables = true };
    }
}
