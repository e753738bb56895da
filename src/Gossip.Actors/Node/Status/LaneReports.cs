using System.Collections.Concurrent;
using System.Collections.Immutable;

namespace Gossip.Actors.Node.Status;

/// <summary>
/// Asks topics how their entries travel, each at most once a second whoever wants to know: a topic
/// that counts its lanes replicates nothing meanwhile.
/// </summary>
internal sealed class LaneReports(MachineCalls calls, TimeProvider time)
{
    private static readonly TimeSpan AgeMax = TimeSpan.FromSeconds(1);

    private readonly ConcurrentDictionary<
        TopicId, (long At, Task<ImmutableArray<LaneView>> Lanes)> _reports = new();

    public Task<ImmutableArray<LaneView>> OfAsync(TopicId topic)
    {
        lock (_reports)
        {
            if (!_reports.TryGetValue(topic, out var report) || report.Lanes.IsFaulted
                || time.GetElapsedTime(report.At) > AgeMax)
            {
                report = (time.GetTimestamp(), calls.CallAsync<ImmutableArray<LaneView>>(
                    new MachineId.Topic(topic), call => new Signal.ListLanes(topic, call)));
                _reports[topic] = report;
            }

            return report.Lanes;
        }
    }
}
