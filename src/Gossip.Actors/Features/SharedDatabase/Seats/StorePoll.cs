namespace Gossip.Actors.Features.SharedDatabase.Seats;

/// <summary>
/// Has the topics follow what other instances have written without telling this one, as a job or an
/// instance without a route does. It also finds the <see cref="SharedDecisions"/>.
/// </summary>
internal static class StorePoll
{
    /// <summary>It is one statement for all topics.</summary>
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    /// <param name="frame">The node.</param>
    /// <param name="store">Its store.</param>
    /// <param name="mergeGroups">Merges the stored groups of a topic; null in a viewer.</param>
    public static void AddTo(NodeFrame frame, SharedStore store, Func<TopicId, Task>? mergeGroups)
    {
        string? merged = null;
        frame.Lifecycle.OnStart(StartStage.CatchUp, () => frame.Jobs.Start(new(
            "store-poll", "The node cannot ask the database for new messages", PollAsync)
        {
            FirstDelay = Interval,
            Interval = Interval,
            RetryDelay = Interval,
            ServesViewers = true,
        }));

        void Follow(TopicId topic) => frame.Router.Tell(new Signal.FollowDue(topic));

        async Task PollAsync(CancellationToken stop)
        {
            (await store.FindChangedAsync(stop).ConfigureAwait(false)).ForEach(Follow);
            if (mergeGroups is not null && store.LastDecision is var last && last != merged)
            {
                var topics =
                    await store.AskAsync(SharedDecisions.ReadTopics, stop).ConfigureAwait(false);
                await Task.WhenAll(topics.Select(mergeGroups)).ConfigureAwait(false);
                merged = last;
            }
        }
    }
}
