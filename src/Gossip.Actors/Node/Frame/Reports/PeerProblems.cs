using System.Collections.Immutable;
using Microsoft.Extensions.Logging;

namespace Gossip.Actors.Node.Frame.Reports;

/// <summary>
/// Remembers why connections with peers have failed lately, for the status and for diagnosis. A
/// problem is forgotten when a later connection does not have it, or when it does not recur.
/// </summary>
internal sealed class PeerProblems(GossipTimeoutOptions times, TimeProvider time)
{
    /// <summary>
    /// Anyone can connect, so the oldest incoming ones give way. A cluster has far fewer.
    /// </summary>
    private const int CountMax = 256;

    /// <summary>One stalled connection is any outage; a second one shows a pattern.</summary>
    private const int StallsMin = 2;

    /// <summary>Three times the longest default wait between two dials.</summary>
    private static readonly TimeSpan LifetimeMin = TimeSpan.FromSeconds(90);

    private readonly Lock _gate = new();
    private readonly Dictionary<(Did Peer, PeerProblemKind Kind), Sighting> _seen = [];

    private TimeSpan Lifetime =>
        times.IdleTimeout * 10 > LifetimeMin ? times.IdleTimeout * 10 : LifetimeMin;

    /// <summary>Records a problem, and returns whether it is certain and not logged yet.</summary>
    public bool Note(PeerProblem problem)
    {
        lock (_gate)
        {
            var key = (problem.Peer, problem.Kind);
            var count = 1;
            var isLogged = false;

            // A peer that keeps crashing has another process each time, and has not stalled.
            if (_seen.TryGetValue(key, out var last) && Age(last) < Lifetime
                && last.Problem.Detail == problem.Detail)
            {
                isLogged = last.IsLogged && (last.Problem.IsFault || !problem.IsFault);

                // The two sessions of one connection end together, and count once.
                count = last.Count + (Age(last) > times.IdleTimeout / 2 ? 1 : 0);
                problem = problem.IsIncoming && !last.Problem.IsIncoming
                    ? problem with { Address = last.Problem.Address, IsIncoming = false }
                    : problem;
                problem = last.Problem.IsExpected ? problem with { IsExpected = true } : problem;
            }

            Clear(problem.Peer, other => problem.IsAboutSecret && other.IsAboutSecret);
            _seen[key] = last = new(problem, time.GetTimestamp(), count, isLogged);
            if (_seen.Count > CountMax)
            {
                _seen.Remove(_seen.MinBy(
                    seen => (RankOf(seen.Value), seen.Value.At)).Key);
            }

            return last.IsCertain && !isLogged;
        }
    }

    /// <summary>Keeps a problem from being logged again for as long as it lasts.</summary>
    public void MarkLogged(PeerProblem problem)
    {
        lock (_gate)
        {
            var key = (problem.Peer, problem.Kind);
            if (_seen.TryGetValue(key, out var seen))
            {
                _seen[key] = seen with { IsLogged = true };
            }
        }
    }

    /// <summary>Records that a greeting found nothing wrong with the peer's secret.</summary>
    public void ClearSecret(Did peer) => Clear(peer, problem => problem.IsAboutSecret);

    /// <summary>Records that a session with the peer has begun.</summary>
    public void ClearRefusals(Did peer) => Clear(
        peer, problem => problem.Kind is PeerProblemKind.WrongNetwork
            or PeerProblemKind.BarredByPeer or PeerProblemKind.Outdated);

    /// <summary>Records that the peer was removed or replaced.</summary>
    public void ClearAll(Did peer) => Clear(peer, _ => true);

    /// <summary>The current problems: first those of dialled peers, then the newest.</summary>
    public ImmutableArray<PeerProblem> Current(ImmutableArray<PeerView> peers)
    {
        var connected = peers.Where(p => p.IsConnected).Select(p => p.Did).ToHashSet();
        lock (_gate)
        {
            return
            [
                .. from seen in _seen.Values
                   let isConnected = connected.Contains($"{seen.Problem.Peer}")
                   where seen.IsCertain
                       && (Age(seen) < Lifetime || (!seen.Problem.IsRefusal && isConnected))

                   // A refusal can be recorded after the peer was invited and has dialed again.
                   where !(isConnected && seen.Problem.Kind == PeerProblemKind.NotInvited)
                   orderby seen.Problem.IsIncoming, seen.At descending
                   select seen.Problem,
            ];
        }
    }

    /// <summary>Leaves out strangers, because anyone could otherwise degrade the node.</summary>
    public IEnumerable<NodeProblem> FindOutdated() =>
        from seen in Current([])
        where seen is { Kind: PeerProblemKind.Outdated, IsExpected: true }
        let name = NodeName.Describe(seen.Detail is "" ? null : seen.Detail, $"{seen.Peer}")
        let place = seen.Address is "" ? "" : $" at {seen.Address}"
        select new NodeProblem(
            NodeProblemCodes.PeerOutdated, $"The node {name}{place} {PeerProblem.OutdatedCause}",
            Handshake.UpgradeAdvice)
        {
            Subject = $"{seen.Peer}",
            StartLevel = LogLevel.None,
        };

    /// <summary>The sightings with the lowest rank are the first to give way.</summary>
    private int RankOf(Sighting seen) => Age(seen) >= Lifetime ? 0
        : seen.Problem.IsExpected ? 2
        : seen.Problem.IsIncoming ? 0
        : 1;

    private void Clear(Did peer, Func<PeerProblem, bool> isSolved)
    {
        lock (_gate)
        {
            foreach (var kind in Enum.GetValues<PeerProblemKind>())
            {
                if (_seen.TryGetValue((peer, kind), out var seen) && isSolved(seen.Problem))
                {
                    _seen.Remove((peer, kind));
                }
            }
        }
    }

    private TimeSpan Age(Sighting seen) => time.GetElapsedTime(seen.At);

    private sealed record Sighting(PeerProblem Problem, long At, int Count, bool IsLogged)
    {
        public bool IsCertain => Problem.Kind != PeerProblemKind.Stalled || Count >= StallsMin;
    }
}
