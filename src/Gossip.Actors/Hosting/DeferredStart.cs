using Microsoft.Extensions.Logging;

namespace Gossip.Actors.Hosting;

/// <summary>
/// Starts a registered consumer when its topic has arrived from the hub. The host does not wait for
/// that, because a new site must start while it is offline.
/// </summary>
internal static partial class DeferredStart
{
    public static Task RunAsync(
        GossipNode node, string topic, Func<CancellationToken, Task> start, CancellationToken stop)
    {
        var arrival = node.WaitForTopicAsync(topic, node.Stopping);
        if (arrival.IsCompleted)
        {
            return start(stop);
        }

        _ = StartLaterAsync();
        return Task.CompletedTask;

        async Task StartLaterAsync()
        {
            try
            {
                await arrival.ConfigureAwait(false);
                await start(node.Stopping).ConfigureAwait(false);
            }
            catch (Exception e)
            {
                if (e is not (OperationCanceledException
                    or GossipException { Code: GossipErrorCodes.Stopped }))
                {
                    ConsumerNotStarted(node.Logger, e, topic);
                    node.FleetWatch.StartFault =
                        $"A consumer of '{topic}' could not be started: {e.Message}";
                }
            }
        }
    }

    [LoggerMessage(993, LogLevel.Error, "A consumer of '{topic}' could not be started.")]
    private static partial void ConsumerNotStarted(ILogger logger, Exception error, string topic);
}
