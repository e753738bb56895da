using Gossip.Actors.Api.Packages;
using JobBody = System.Func<System.Threading.CancellationToken, System.Threading.Tasks.Task>;

namespace Gossip.Mqtt.Context;

/// <summary>Describes the kinds of job that a listener has.</summary>
internal static class MqttJob
{
    /// <summary>The pause after a failure, which gives a store or a disk time to recover.</summary>
    private static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(1);

    /// <summary>A job that runs once a day must not remain a problem for that long.</summary>
    private static readonly TimeSpan RetryDelayMax = TimeSpan.FromMinutes(1);

    /// <summary>Work that waits for input shows its recovery only by not failing again.</summary>
    private static readonly TimeSpan QuietTime = TimeSpan.FromSeconds(10);

    /// <summary>Failures that are further apart are separate problems.</summary>
    private static readonly TimeSpan FailureGapMax = TimeSpan.FromMinutes(1);

    /// <inheritdoc cref="PackageJobs.Start"/>
    public delegate Task Starter(PackageJob job, CancellationToken stop);

    /// <summary>Describes work that ends when it has succeeded.</summary>
    public static PackageJob Once(string name, string work, JobBody run) =>
        new($"mqtt-{name}", work, run) { RetryDelay = RetryDelay };

    /// <summary>Describes work that waits for its input, and begins again if it ends.</summary>
    public static PackageJob Continuous(string name, string work, JobBody run) =>
        Once(name, work, run) with { Interval = RetryDelay, HasLongPasses = true };

    /// <summary>Describes a pass that runs at once, and again after each interval.</summary>
    public static PackageJob Every(TimeSpan interval, string name, string work, JobBody pass) =>
        Once(name, work, pass) with
        {
            Interval = interval,
            RetryDelay = interval < RetryDelayMax ? interval : RetryDelayMax,
        };

    public static PackageJob Every(TimeSpan interval, string name, string work, Action pass) =>
        Every(interval, name, work, _ =>
        {
            pass();
            return Task.CompletedTask;
        });

    /// <summary>
    /// Lets a continuous job recover once its next failure is overdue. A lasting failure can take
    /// a while to repeat, for example if the store times out.
    /// </summary>
    public static PackageJob AddRecovery(PackageJob job, TimeProvider time)
    {
        long? failedAt = null;
        var gap = TimeSpan.Zero;
        return job with { Run = RunAsync, HasRecovered = () => SinceFailure() >= gap + QuietTime };

        TimeSpan SinceFailure() => failedAt is { } at ? time.GetElapsedTime(at) : TimeSpan.MaxValue;

        async Task RunAsync(CancellationToken stop)
        {
            try
            {
                await job.Run(stop).ConfigureAwait(false);
            }
            catch (Exception)
            {
                gap = SinceFailure() <= FailureGapMax ? SinceFailure() : TimeSpan.Zero;
                failedAt = time.GetTimestamp();
                throw;
            }
        }
    }
}
