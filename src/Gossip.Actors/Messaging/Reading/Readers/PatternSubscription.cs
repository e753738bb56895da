using System.Runtime.CompilerServices;

namespace Gossip.Actors.Messaging.Reading.Readers;

/// <summary>
/// One enumeration of a pattern: an ordinary subscription for each topic. The topics that have
/// messages deliver one each in turn.
/// </summary>
internal sealed class PatternSubscription<T>(
    MatchingTopics topics, IncomingPipeline incoming, SubscribeOptions options,
    Func<TopicName, SubscribeOptions, IAsyncEnumerable<Message<T>>> subscribe)
    where T : notnull
{
    /// <summary>Each topic with a backlog holds one page, so 1,000 of them hold 64 MiB.</summary>
    private const int PageBytes = 64 * 1024;

    private readonly TurnQueue<Message<T>> _turns = new();
    private readonly ReaderKind _kind =
        options.Name is null ? ReaderKind.Reader : ReaderKind.Subscription;

    public async IAsyncEnumerable<Message<T>> ReadAsync(
        [EnumeratorCancellation] CancellationToken stop)
    {
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(stop);
        using var progress = new ReaderProgress(_kind);
        var reading = ReadTopicsAsync(progress, ended.Token);
        try
        {
            while (await _turns.NextAsync(stop).ConfigureAwait(false) is { } turn)
            {
                yield return turn.Item;
                progress.CountStep();
                turn.Dispose();
            }

            stop.ThrowIfCancellationRequested();
        }
        finally
        {
            await ended.CancelAsync().ConfigureAwait(false);
            await reading.ConfigureAwait(false);
        }
    }

    private async Task ReadTopicsAsync(ReaderProgress merged, CancellationToken stop)
    {
        var title = options.Name is { } name ? $"Subscription '{name}'" : "A reader of a pattern";
        await topics.RunAsync(title, options.Name, topic => CreateReader(topic, merged), stop)
            .ConfigureAwait(false);
        _turns.Complete();
    }

    private MatchingTopics.Reader CreateReader(JoinedTopic topic, ReaderProgress merged)
    {
        var start = topics.Initial.Contains(topic) ? options.Start : StartAt.Beginning;
        Message<T>? last = null;

        // The job starts a moment later, and must not miss what the caller publishes meanwhile.
        var finding = start is StartAt.Next or StartAt.BeforeEnd
            ? incoming.FindStartAsync(topic.Name, start, topic.Left)
            : null;
        return async stop =>
        {
            if (Interlocked.Exchange(ref finding, null) is { } first)
            {
                start = new StartAt.AtOffset((await first.ConfigureAwait(false)).Offset);
            }

            using var progress = new ReaderProgress(_kind, options.Name)
            {
                Cancellation = stop,
                MergedInto = merged,
            };

            // After a failure, a reader without a name must neither repeat nor skip messages.
            var resumed = options with
            {
                Start = last is null ? start : StartAt.After(last.Cursor),
                OnUnreadable = options.ActionAtUnreadable,
                OnStarted = found => start = start is StartAt.AtTime ? start : found,
                Progress = progress,
                PageBytes = PageBytes,
                TopicLeft = topic.Left,
            };
            try
            {
                await foreach (var message in
                    subscribe(topic.Name, resumed).WithCancellation(stop).ConfigureAwait(false))
                {
                    await _turns.OfferAsync(message, stop, topic.Left).ConfigureAwait(false);
                    last = message;
                }
            }
            catch (UnreadableMessageException e)
                when (options.OnUnreadable == UnreadableAction.Throw)
            {
                _turns.Complete(e);
            }
        };
    }
}
