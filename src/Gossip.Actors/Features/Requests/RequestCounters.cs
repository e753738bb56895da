using System.Collections.Concurrent;
using System.Diagnostics.Metrics;

namespace Gossip.Actors.Features.Requests;

/// <summary>Counts the requests of a node by how they have ended. Thread-safe.</summary>
internal sealed class RequestCounters
{
    public const string Replied = "replied";

    private readonly ConcurrentDictionary<string, long> _calls = new() { [Replied] = 0 };
    private readonly ConcurrentDictionary<string, long> _answers = new() { [Replied] = 0 };

    /// <summary>The codes of an application are left out, because their number has no limit.
    /// </summary>
    public void CountCall(Exception? failure) => Count(_calls, failure switch
    {
        null => Replied,
        ResponderException => GossipErrorCodes.ResponderFailed,
        GossipException { Code: var code } => code,
        OperationCanceledException => "canceled",
        _ => "invalid",
    });

    public void CountAnswer(string outcome) => Count(_answers, outcome);

    public void AddTo(Meter meter)
    {
        meter.CreateObservableCounter(
            "gossip.requests.sent", () => Observe(_calls), null,
            "Requests that this node has made, by how they ended.");
        meter.CreateObservableCounter(
            "gossip.requests.answered", () => Observe(_answers), null,
            "Requests that the responders of this node have received, by their answer.");
    }

    private static void Count(ConcurrentDictionary<string, long> counts, string outcome) =>
        counts.AddOrUpdate(outcome, 1, static (_, count) => count + 1);

    private static IEnumerable<Measurement<long>> Observe(
        ConcurrentDictionary<string, long> counts) =>
        from count in counts
        let outcome = new KeyValuePair<string, object?>("outcome", count.Key)
        select new Measurement<long>(count.Value, outcome);
}
