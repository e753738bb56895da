using Gossip.Actors.Features.Latest;
using Microsoft.Extensions.Logging;

namespace Gossip.Actors.Features.Growth;

/// <summary>
/// Advises on a shared database that has grown large in topics without any retention. It is no
/// problem, because keeping everything is the default, and the node works.
/// </summary>
internal sealed partial class UnlimitedGrowth(
    NodeContext node, StoreAccess storage, CarriedTopics topics, LatestTopics latest)
{
    private const string JobName = "seat-growth";

    private const double GiB = 1 << 30;

    /// <summary>The largest topics show the cause, and there can be thousands.</summary>
    private const int NamesMax = 5;

    private bool _isLogged;

    /// <summary>Its first delay lets libraries declare the limits of their topics.</summary>
    private Job Job => new(JobName, "The node cannot measure its topics", LogOnceAsync)
    {
        FirstDelay = TimeSpan.FromMinutes(1),
        Interval = TimeSpan.FromHours(1),

        // The renewal reports a database that cannot be used.
        IsExpected = e => e is GossipException,
    };

    public static UnlimitedGrowth Add(NodeFrame frame, LatestTopics latest)
    {
        var growth = new UnlimitedGrowth(frame.Node, frame.Storage, frame.Topics, latest);
        if (frame.Node.Options.HasSeat)
        {
            frame.StartJobAt(StartStage.Peers, growth.Job);
        }

        return growth;
    }

    /// <summary>Returns null if there is nothing to advise.</summary>
    /// <exception cref="GossipException">store-…, stopped.</exception>
    public async Task<string?> FindAdviceAsync(CancellationToken stop)
    {
        if (!node.Options.HasSeat || node.Options.Retention.BytesMax > 0)
        {
            return null;
        }

        var sizes = await storage.AskAsync(_ => storage.Features.Database!.ReadSizesAsync(stop))
            .ConfigureAwait(false);
        var unlimited = sizes.Where(size => IsUnlimited(size.Topic))
            .OrderByDescending(size => size.Bytes).ToList();
        var total = unlimited.Sum(size => size.Bytes);
        if (total <= GiB)
        {
            return null;
        }

        var names = unlimited.Take(NamesMax)
            .Select(size => $"'{topics.NameOf(size.Topic)}' ({size.Bytes >> 20} MiB)");
        var others = unlimited.Count > NamesMax ? $" and {unlimited.Count - NamesMax} more" : "";
        var amount = FormattableString.Invariant($"{total / GiB:0.0} GiB");
        return topics.MakeReadable(
            $"The database holds {amount} in topics for which this application has no retention: "
            + $"{string.Join(", ", names)}{others}. To delete old messages, set "
            + "retention.keep (Gossip:Retention:Keep) on all instances, for example to 30 d. "
            + "Before that, list the topics that must keep everything, such as those with entities "
            + "or kv keys, in retention.protected (Gossip:Retention:Protected).");
    }

    [LoggerMessage(1620, LogLevel.Warning, "{advice}")]
    private static partial void LogAdvice(ILogger logger, string advice);

    /// <summary>A protected topic grows on purpose, and latest values are compacted.</summary>
    private bool IsUnlimited(TopicId topic) =>
        topics.LimitsOf(topic) is { IsProtected: false, Effective.IsBounded: false }
        && latest.Find(topic) is null;

    private async Task LogOnceAsync(CancellationToken stop)
    {
        if (!_isLogged && await FindAdviceAsync(stop).ConfigureAwait(false) is { } advice)
        {
            _isLogged = true;
            LogAdvice(node.Logger, advice);
        }
    }
}
