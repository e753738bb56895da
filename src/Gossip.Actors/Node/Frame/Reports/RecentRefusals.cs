using System.Collections.Immutable;

namespace Gossip.Actors.Node.Frame.Reports;

/// <summary>
/// The last refusals, for people. A refusal that repeats has one line, and a refused connection is
/// dropped when its peer has been admitted. Thread-safe.
/// </summary>
internal sealed class RecentRefusals
{
    /// <summary>Anyone can cause a refusal, and people read the list.</summary>
    private const int LinesMax = 100;

    private readonly Lock _gate = new();

    /// <summary>The newest is last.</summary>
    private readonly List<Line> _lines = [];

    /// <summary>Keeps a refusal.</summary>
    /// <param name="code">The reason.</param>
    /// <param name="detail">What was refused.</param>
    /// <param name="unadmitted">
    /// The peer, if its whole connection was refused. Its attempts count as one refusal, although
    /// each comes from another port.
    /// </param>
    public void Add(RefusalCode code, string detail, Did? unadmitted)
    {
        lock (_gate)
        {
            var index = _lines.FindLastIndex(line => line.Code == code && line.Peer == unadmitted
                && (unadmitted is not null || line.Detail == detail));
            var count = index < 0 ? 1 : _lines[index].Count + 1;
            if (index >= 0 || _lines.Count == LinesMax)
            {
                _lines.RemoveAt(Math.Max(index, 0));
            }

            _lines.Add(new(code, detail, unadmitted, count));
        }
    }

    public void Forget(Did peer)
    {
        lock (_gate)
        {
            _lines.RemoveAll(line => line.Peer == peer);
        }
    }

    /// <param name="isInvited">Whether a peer would be admitted now, even if it is offline.</param>
    public ImmutableArray<string> Describe(Func<Did, bool> isInvited)
    {
        Line[] lines;
        lock (_gate)
        {
            lines = [.. _lines];
        }

        return
        [
            .. from line in lines
               where !(line is { Code: RefusalCode.NotMember, Peer: { } peer } && isInvited(peer))
               select $"{NodeReadModel.Kebab(line.Code)}: {line.Detail}"
                   + (line.Count > 1 ? $" ({line.Count} times)" : ""),
        ];
    }

    private sealed record Line(RefusalCode Code, string Detail, Did? Peer, long Count);
}
