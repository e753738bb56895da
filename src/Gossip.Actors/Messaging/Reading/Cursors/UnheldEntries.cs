using Microsoft.Extensions.Logging;

namespace Gossip.Actors.Messaging.Reading.Cursors;

/// <summary>
/// Warns if a cursor names entries that no connected member holds. If their author writes to the
/// same slots again, the reader can miss those messages. Thread-safe.
/// </summary>
internal sealed partial class UnheldEntries(
    NodeContext node, NodeJobs jobs, NodeFacts facts, TopicConditions conditions,
    MachineCalls calls)
{
    /// <summary>Cursors come from clients, so the sets that are kept of them need a limit.
    /// </summary>
    private const int StepsMax = 4096;

    private readonly Lock _gate = new();

    /// <summary>The entries for which a job waits before it looks for them.</summary>
    private readonly Dictionary<TopicId, MessageFrontier> _waiting = [];

    /// <summary>A reader's later cursors name the same entries, which need no second warning.
    /// </summary>
    private readonly Dictionary<TopicId, MessageFrontier> _reported = [];

    /// <summary>Checks a cursor in the background, because the node is usually just behind.
    /// </summary>
    public void Check(TopicRef topic, MessageFrontier seen)
    {
        var ahead = FindAhead(topic.Id, seen);
        if (ahead.IsEmpty)
        {
            return;
        }

        lock (_gate)
        {
            var hasJob = _waiting.ContainsKey(topic.Id);
            Add(_waiting, topic.Id, ahead);
            if (hasJob)
            {
                return;
            }
        }

        jobs.Start(new(
            "cursor-check", $"The node cannot check the cursors of topic '{topic.Name}'",
            stop => SearchAsync(topic, stop))
        {
            Topic = topic.Name.Value,
            Area = ProblemArea.Topic,
            FirstDelay = node.Options.Times.CatchUpTimeout,
            EndsOn = e => e is GossipException { Code: GossipErrorCodes.TopicUnknown },
        });
    }

    private static void Add(
        Dictionary<TopicId, MessageFrontier> sets, TopicId topic, MessageFrontier entries)
    {
        var all = sets.GetValueOrDefault(topic, MessageFrontier.Empty).Union(entries);
        sets[topic] = all.StepCount <= StepsMax ? all : entries;
    }

    private async Task SearchAsync(TopicRef topic, CancellationToken stop)
    {
        MessageFrontier named;
        lock (_gate)
        {
            _waiting.Remove(topic.Id, out var waiting);
            named = FindAhead(topic.Id, waiting ?? MessageFrontier.Empty);
        }

        if (named.IsEmpty)
        {
            return;
        }

        await calls.SyncAsync(peer: null, method: null, stop).ConfigureAwait(false);

        // After this time, the topic's condition shows if a member has anything that is missing.
        await Task.Delay(TopicFitness.BehindAfter, node.Time, stop).ConfigureAwait(false);
        var report = await conditions.WaitWhileReceivingAsync(topic.Id, stop).ConfigureAwait(false);

        // With any other cause, the entries may exist, and the topic has a problem of its own.
        if (report.Cause is FitnessCause.None or FitnessCause.NoAnswer)
        {
            Report(topic, named);
        }
    }

    private void Report(TopicRef topic, MessageFrontier named)
    {
        lock (_gate)
        {
            if (FindAhead(topic.Id, named) is { IsEmpty: false } unheld)
            {
                Add(_reported, topic.Id, unheld);
                LogUnheldEntries(node.Logger, topic.Name, unheld.CountEntries());
            }
        }
    }

    /// <summary>Leaves out the entries that were deleted, withdrawn or already reported.</summary>
    private MessageFrontier FindAhead(TopicId topic, MessageFrontier seen)
    {
        var (logs, delivery) = (facts.LogsOf(topic), facts.DeliveryOf(topic));
        var ahead = seen.Beyond(logs.PastOf(delivery)).Beyond(logs.MissingIn(delivery).All);
        if (ahead.IsEmpty)
        {
            return ahead;
        }

        var forked = (delivery?.Closures ?? []).Where(closure => !closure.Proof.IsEnd);
        var revoked = (delivery?.Revoked ?? []).Select(dot => dot.Log);
        var withdrawn = forked.Select(closure => closure.Log).Concat(revoked).Select(logs.KeyOf);
        lock (_gate)
        {
            return ahead.WithoutLogsOf(MessageFrontier.OfLogs(withdrawn))
                .Beyond(_reported.GetValueOrDefault(topic, MessageFrontier.Empty));
        }
    }

    [LoggerMessage(812, LogLevel.Warning,
        "A reader of topic '{topic}' has resumed at a cursor with {entries} entries that this node "
        + "lacks and no connected member holds. Their holders are offline, have lost their disks "
        + "or were rolled back. After a rollback with a wrong clock, the reader can miss new "
        + "messages. In that case, start it at a time before the rollback.")]
    private static partial void LogUnheldEntries(ILogger logger, TopicName topic, long entries);
}
