using System.Collections.Immutable;

namespace Gossip.Actors.Protocol.Replication.Mesh;

/// <summary>
/// The link that was first with the last entries of a log, and the last slot that was named
/// before a push had brought it.
/// </summary>
internal readonly record struct LogSource(Link Link, long Missed)
{
    /// <summary>Slower links that push the log too; default: none.</summary>
    public ImmutableArray<Link> Others { private get; init; }

    public ImmutableArray<Link> All => Others.IsDefaultOrEmpty ? [Link] : [Link, .. Others];

    /// <summary>Tells the same as a look at all, without a list of them.</summary>
    public bool AllAre(Func<Link, bool> condition) =>
        condition(Link) && (Others.IsDefaultOrEmpty || Others.All(condition));

    /// <summary>Another link was first; the last of too many is not kept.</summary>
    public LogSource Led(Link link, int max) => link == Link
        ? this
        : new(link, Missed) { Others = [.. All.Remove(link).Take(max - 1)] };
}
