using System.Collections.Immutable;
using Microsoft.Extensions.Logging;

namespace Gossip.Actors.Node.Frame.Reports;

/// <summary>
/// Logs what is wrong with peers. Anyone can connect, so each kind of problem is logged at most
/// once a minute.
/// </summary>
internal sealed partial class PeerProblemLog(NodeContext node)
{
    private static readonly TimeSpan Interval = TimeSpan.FromMinutes(1);

    private readonly Lock _gate = new();
    private readonly Dictionary<(PeerProblemKind, bool), TimeSpan> _next = [];

    /// <summary>The connected peers whose wrong clock has been logged.</summary>
    private readonly HashSet<string?> _wrongClocks = [];
    private TimeSpan _nextClock;

    /// <summary>Returns false if the problem has to wait for its turn.</summary>
    public bool TryReport(PeerProblem problem)
    {
        lock (_gate)
        {
            var (key, now) = ((problem.Kind, problem.IsFault), node.Now.Elapsed);
            if (now < _next.GetValueOrDefault(key))
            {
                return false;
            }

            _next[key] = now + Interval;
            Problem(
                node.Logger, problem.IsFault ? LogLevel.Warning : LogLevel.Information, problem);
            return true;
        }
    }

    /// <summary>Logs a wrong clock once for each connection.</summary>
    public void CheckClocks(ImmutableArray<PeerView> peers)
    {
        lock (_gate)
        {
            _wrongClocks.RemoveWhere(did => !peers.Any(p => p.Did == did && WarningOf(p) != null));
            foreach (var peer in peers)
            {
                if (WarningOf(peer) is { } warning && node.Now.Elapsed >= _nextClock
                    && _wrongClocks.Add(peer.Did))
                {
                    _nextClock = node.Now.Elapsed + Interval;
                    WrongClock(node.Logger, warning);
                }
            }
        }
    }

    private static string? WarningOf(PeerView peer) =>
        ClockOffsets.Warning(NodeName.Describe(peer.Name, peer.Did), peer.ClockOffset);

    [LoggerMessage(EventId = 480, Message = "The node {problem}")]
    private static partial void Problem(ILogger logger, LogLevel level, PeerProblem problem);

    [LoggerMessage(481, LogLevel.Warning, "{warning}")]
    private static partial void WrongClock(ILogger logger, string warning);
}
