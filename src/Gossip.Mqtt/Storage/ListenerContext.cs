using Gossip.Actors;
using Gossip.Actors.Packages;
using Gossip.Mqtt.Telemetry;

namespace Gossip.Mqtt.Storage;

/// <summary>What all parts of a listener use.</summary>
internal sealed record ListenerContext(
    GossipNode Node, MqttOptions Options, TimeProvider Time, ListenerReports Reports)
{
    /// <summary>The pause after a failure, which gives a store or a disk time to recover.</summary>
    public static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(1);

    /// <summary>Few clients give up sooner, and a false alarm only delays input briefly.</summary>
    private static readonly TimeSpan PauseMin = TimeSpan.FromSeconds(1.5);

    /// <summary>Identifies this run, so that a restarted node knows its old connections as dead.
    /// </summary>
    public long Id { get; } = NodeRandom.NextInt64();

    /// <summary>The time that the node trusts.</summary>
    public DateTimeOffset Now => Time.GetUtcNow();

    /// <summary>The time by which a session or a message has certainly expired.</summary>
    public DateTimeOffset ExpiredBy => Clocks.Earliest(Node, Time);

    /// <summary>The latest pause of the process, or null.</summary>
    public ProcessPause? LastPause =>
        Options.FindLastPause is { } find ? find() : ProcessPause.FindLast(Node, PauseMin);

    /// <summary>Runs work again and again, with pauses, and reports its failures.</summary>
    public async Task RepeatAsync(
        string name, TimeSpan pause, Func<CancellationToken, Task> work, CancellationToken stop)
    {
        await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        while (!stop.IsCancellationRequested)
        {
            try
            {
                await work(stop).ConfigureAwait(false);
            }
            catch (Exception e)
            {
                if (!stop.IsCancellationRequested)
                {
                    Reports.ReportFailure(name, e);
                }
            }

            await Task.Delay(pause, Time, stop)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }
}
