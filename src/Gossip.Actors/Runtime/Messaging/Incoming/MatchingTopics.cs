using System.Diagnostics;
using Gossip.Actors.Protocol;
using Microsoft.Extensions.Logging;

namespace Gossip.Actors.Runtime;

/// <summary>
/// Runs one reader for each topic that matches, from the time it is joined until it is left. A
/// reader that fails is reported and started again, and does not affect the others.
/// </summary>
internal sealed partial class MatchingTopics(
    NodeContext node, CarriedTopics topics, ReaderWatch watch, Func<TopicName, bool> matches)
{
    /// <summary>An idle reader shows that it has recovered only by not failing again.</summary>
    private static readonly TimeSpan RecoveryTime = TimeSpan.FromSeconds(5);

    /// <summary>A topic also begins to match the owner <c>hub</c> when its policy changes.
    /// </summary>
    private static readonly TimeSpan MatchInterval = TimeSpan.FromSeconds(5);

    /// <summary>Reads one topic. It is called again if it throws, but not if it returns.</summary>
    public delegate Task Reader(CancellationToken stop);

    /// <summary>The topics that matched when this object was created.</summary>
    public IReadOnlySet<JoinedTopic> Initial { get; } =
        topics.Joined.Where(topic => matches(topic.Name)).ToHashSet();

    /// <summary>
    /// Completes when it is canceled or the node has stopped, and all readers have ended. The
    /// readers of the present topics have been called when this method returns its task.
    /// </summary>
    /// <param name="title">Names the readers in the log and in the health check.</param>
    /// <param name="createReader">Is called once for each topic.</param>
    /// <param name="stop">Ends all readers.</param>
    public async Task RunAsync(
        string title, Func<JoinedTopic, Reader> createReader, CancellationToken stop)
    {
        // The readers must not continue the trace of whoever started them.
        Activity.Current = null;
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(stop, node.Stopping);
        var readers = new Dictionary<JoinedTopic, Task>();
        while (!ended.IsCancellationRequested)
        {
            var joined = topics.NextJoin;
            foreach (var topic in topics.Joined)
            {
                if (!readers.ContainsKey(topic) && matches(topic.Name))
                {
                    readers[topic] = ReadAsync(title, topic, createReader(topic), ended.Token);
                }
            }

            await joined.WaitAsync(MatchInterval, node.Time, ended.Token)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            foreach (var (topic, reader) in readers)
            {
                if (topic.Left.IsCancellationRequested && reader.IsCompleted)
                {
                    readers.Remove(topic);
                }
            }
        }

        await Task.WhenAll(readers.Values).ConfigureAwait(false);
    }

    [LoggerMessage(1010, LogLevel.Warning, "{Fault}")]
    private static partial void LogFailed(ILogger logger, string fault);

    [LoggerMessage(1011, LogLevel.Information, "{Reader} is reading topic '{Topic}' again.")]
    private static partial void LogRecovered(ILogger logger, string reader, TopicName topic);

    private async Task ReadAsync(
        string title, JoinedTopic topic, Reader read, CancellationToken stop)
    {
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(stop, topic.Left);
        using var failure = watch.TrackFailure();
        var backoff = new RestartBackoff();
        while (!ended.IsCancellationRequested)
        {
            var began = node.Time.GetTimestamp();
            try
            {
                var reading = read(ended.Token);
                if (failure.Text is not null && await SurvivesAsync(reading).ConfigureAwait(false))
                {
                    failure.Text = null;
                    LogRecovered(node.Logger, title, topic.Name);
                }

                await reading.ConfigureAwait(false);
                return;
            }
            catch (Exception e) when (ended.IsCancellationRequested
                || topic.Left.IsCancellationRequested
                || e is GossipException { Code: GossipErrorCodes.Stopped })
            {
                return;
            }
#pragma warning disable CA1031 // Not swallowed: it is reported, and the reader starts again.
            catch (Exception e)
#pragma warning restore CA1031
            {
                var reason = (e as UnreadableMessageException)?.ReasonForLog ?? e.Message;
                var fault = $"{title} cannot read topic '{topic.Name}', and keeps trying. {reason}";
                if (failure.Text is null)
                {
                    LogFailed(node.Logger, fault);
                }

                failure.Text = fault;
            }

            await Task.Delay(backoff.After(node.Time.GetElapsedTime(began)), node.Time, ended.Token)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private async Task<bool> SurvivesAsync(Task reading)
    {
        await reading.WaitAsync(RecoveryTime, node.Time)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return !reading.IsCompleted;
    }
}
