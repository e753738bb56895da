using System.Collections.Immutable;
using System.Runtime.CompilerServices;
using Gossip.Actors.Diagnosis;
using Gossip.Actors.Features.Tracing.Diagnosis;

namespace Gossip.Actors.Features.Tracing;

/// <summary>Finds the entries that this node holds and another lacks.</summary>
internal sealed class MissingEntrySearch(
    EntryInquiry inquiry, CarriedTopics topics, NodeReadModel status)
{
    /// <summary>Logs that the other node is asked about.</summary>
    private const int LogsMax = 1000;

    /// <summary>Logs for which a cause is looked for.</summary>
    private const int MissingMax = 100;

    /// <summary>Questions at the same time: the other node answers 64.</summary>
    private const int AtOnce = 16;

    public async Task<ImmutableArray<MissingEntries>> RunAsync(
        Did to, TopicRef? topic, CancellationToken stop)
    {
        var missing = new List<MissingEntries>();
        var left = LogsMax;
        foreach (var carried in topic is { } one ? [one] : topics.All)
        {
            var shown = status.Latest<StatusView.Topic>(carried.Id);
            LogDigest[] held =
                [.. (shown?.Table.Values ?? []).Where(r => !r.Holdings.Held.IsEmpty).Take(left)];
            left -= held.Length;
            await foreach (var found in FindAsync(to, carried, held, stop).ConfigureAwait(false))
            {
                missing.Add(found);
                if (missing.Count == MissingMax)
                {
                    return [.. missing];
                }
            }
        }

        return [.. missing];
    }

    private async IAsyncEnumerable<MissingEntries> FindAsync(
        Did to, TopicRef topic, LogDigest[] held,
        [EnumeratorCancellation] CancellationToken stop)
    {
        if (held.Length > 0 && await LackingAsync(to, topic, held[0], stop).ConfigureAwait(false)
            is null)
        {
            // Who does not answer about one log does not about others: the cause is the same.
            var same = await DiagnoseAsync(
                to, topic, held[0].Log, held[0].Holdings.Last, stop).ConfigureAwait(false);
            foreach (var log in held)
            {
                yield return new(log.Log, log.Holdings.Held, same);
            }

            yield break;
        }

        foreach (var some in held.Chunk(AtOnce))
        {
            var lacking = await Task.WhenAll(some.Select(async log => (
                log.Log, Slots: await LackingAsync(to, topic, log, stop).ConfigureAwait(false))))
                .ConfigureAwait(false);
            foreach (var (log, told) in lacking)
            {
                // One that does not answer may lack all: the diagnosis says that it is unknown.
                var slots = told ?? some.Single(row => row.Log == log).Holdings.Held;
                if (!slots.IsEmpty
                    && await DiagnoseAsync(to, topic, log, slots[0].First, stop)
                        .ConfigureAwait(false)
                    is { Verdict: not DiagnosisVerdict.Delivered } diagnosis)
                {
                    yield return new(log, slots, diagnosis);
                }
            }
        }
    }

    private Task<EntryDiagnosis> DiagnoseAsync(
        Did to, TopicRef topic, LogId log, long seq, CancellationToken stop) =>
        inquiry.DiagnoseAsync(new Dot(log, seq).Name, to, topic, stop);

    /// <summary>Slots that the other node does not hold; null if it does not tell.</summary>
    private async Task<IntervalSet?> LackingAsync(
        Did to, TopicRef topic, LogDigest row, CancellationToken stop)
    {
        var last = new Dot(row.Log, row.Holdings.Last);
        var trace = await inquiry.AskAsync(topic.Id, null, last, to, stop)
            .ConfigureAwait(false);
        return !trace.IsReport ? null
            : row.Holdings.Held.Except(trace.Log?.Holdings.Covered ?? IntervalSet.Empty);
    }
}
