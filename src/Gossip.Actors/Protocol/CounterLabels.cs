namespace Gossip.Actors.Protocol;

/// <summary>
/// Labels of the counters that count several things apart, for example by method. All are known
/// beforehand: a collector sees each from the start, and no peer can add any.
/// </summary>
internal static class CounterLabels
{
    private const string Roots = "roots";

    private const string Digests = "digests";

    private static readonly string[] Reconciliations =
        [.. Reconcilers.All.Select(method => method.Name)];

    private static readonly string[] Methods = [ReconciliationMethods.Clock, .. Reconciliations];

    private static readonly string[] Parts = [Roots, Digests, .. Reconciliations];

    private static readonly string[] Reasons = [.. Enum.GetValues<GiveUpReason>().Select(Of)];

    /// <summary>The labels of a counter; none if it counts one thing.</summary>
    public static IReadOnlyList<string> Of(Counter counter) => counter switch
    {
        Counter.TopicsCompared or Counter.DifferencesFound or Counter.DifferencesEstimated
            or Counter.DifferencesActual => Methods,
        Counter.TopicsShownWhole => Reasons,
        Counter.RoundBytesSent or Counter.RoundBytesReceived => Parts,
        _ => [],
    };

    public static string Of(GiveUpReason reason) => reason switch
    {
        GiveUpReason.ManyDifferences => "many-differences",
        GiveUpReason.LimitExceeded => "limit-exceeded",
        GiveUpReason.Stalled => "no-progress",
        _ => "malformed",
    };

    /// <summary>
    /// What a message of a round is spent on: digests of logs, a method that finds which to show,
    /// or nothing but roots.
    /// </summary>
    public static string Of(GossipMessage.AntiEntropy said)
    {
        if (said.Topics.Any(topic => topic.HasRows))
        {
            return Digests;
        }

        // A peer may name a method that nobody knows.
        var method = said.Topics.Select(topic => topic.Reconciliation?.Method)
            .FirstOrDefault(name => name is not null);
        return Reconciliations.FirstOrDefault(name => name == method) ?? Roots;
    }
}
