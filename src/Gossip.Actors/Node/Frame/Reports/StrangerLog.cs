using Microsoft.Extensions.Logging;

namespace Gossip.Actors.Node.Frame.Reports;

/// <summary>
/// Logs the peers that <c>members-only</c> refuses, each once for as long as it keeps trying.
/// Anyone can connect, so there is at most one warning a minute.
/// </summary>
internal sealed partial class StrangerLog(NodeContext node)
{
    /// <summary>More than a cluster has nodes. Beyond it, a peer may be logged again.</summary>
    private const int PeersMax = 256;

    private static readonly TimeSpan Interval = TimeSpan.FromMinutes(1);

    /// <summary>Far longer than the wait between two dials, so the peer had given up.</summary>
    private static readonly TimeSpan ForgetAfter = TimeSpan.FromHours(1);

    private readonly Lock _gate = new();

    /// <summary>For each peer and cause that was logged, the time of the last refusal.</summary>
    private readonly Dictionary<(Did, PeerProblemKind?), TimeSpan> _logged = [];
    private TimeSpan _next;
    private long _count;

    public void Refused(Did peer, string address, PeerProblem? problem)
    {
        lock (_gate)
        {
            _count++;
            var now = node.Now.Elapsed;
            var key = (peer, problem?.Kind);
            if (_logged.TryGetValue(key, out var last) && now - last < ForgetAfter)
            {
                _logged[key] = now;
            }
            else if (now >= _next)
            {
                _next = now + Interval;
                _logged[key] = now;
                if (_logged.Count > PeersMax)
                {
                    _logged.Remove(_logged.MinBy(logged => logged.Value).Key);
                }

                Warn(
                    node.Logger, peer, address, _count,
                    problem?.Advice ?? "is not listed in members.");
            }
        }
    }

    [LoggerMessage(242, LogLevel.Warning,
        "Refused {peer} at {address}, which is not a cluster member (refusals so far: {count}). "
        + "It {advice}")]
    private static partial void Warn(
        ILogger logger, Did peer, string address, long count, string advice);
}
