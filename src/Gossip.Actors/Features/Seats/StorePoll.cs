using Gossip.Actors.Protocol;
using Gossip.Actors.Storage;

namespace Gossip.Actors.Runtime;

/// <summary>
/// Has the topics follow what other instances have written without telling this one, as a job or an
/// instance without a route does.
/// </summary>
internal static class StorePoll
{
    /// <summary>It is one statement for all topics.</summary>
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    public static void AddTo(NodeFrame frame, SharedStore store)
    {
        store.FoundNews = Follow;
        frame.Lifecycle.OnStart(StartStage.CatchUp, () => frame.Jobs.Start(new(
            "store-poll", "The node cannot ask the database for new messages", PollAsync)
        {
            FirstDelay = Interval,
            Interval = Interval,
            RetryDelay = Interval,
        }));

        void Follow(TopicId topic) => frame.Router.Tell(new Signal.FollowDue(topic));

        async Task PollAsync(CancellationToken stop) =>
            (await store.FindChangedAsync(stop).ConfigureAwait(false)).ForEach(Follow);
    }
}
